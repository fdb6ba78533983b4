import assert from "node:assert/strict";
import { type File, FileSystemError } from "@quorate/runtime";
import { serialQueue } from "@quorate/runtime/internal";
import { POOLED_BYTES, withBuffer } from "./buffer-pool.ts";
import { dataKey, type DataKeys, slotHasKey } from "./data-keys.ts";
import type { Extent } from "./extents.ts";
import {
  decodeSyncMark,
  encodeSyncMark,
  FileHeader,
  HEADER_BYTES,
  SYNC_MARK_AT,
  type SyncMark,
} from "./file-header.ts";
import {
  corruptFrame,
  type Frame,
  FRAME_HEADER_BYTES,
  frameEnd,
  MAX_PAYLOAD_BYTES,
  openFrame,
  sealFrame,
} from "./frame.ts";
import { FrameIndex } from "./frame-index.ts";
import type { FileState } from "./recovery.ts";

/** A longer write is split, which bounds the memory that it needs. */
const MAX_APPEND_BYTES = 32 * MAX_PAYLOAD_BYTES;

/** A frame that has not been encrypted yet. */
interface PlainFrame extends Pick<Frame, "kind" | "position"> {
  readonly payload: Uint8Array;
}

/** Consecutive extents whose frames are adjacent in the underlying file. */
interface Run {
  readonly at: number;
  end: number;
  readonly extents: Extent[];
}

/**
 * A file stored as a log of its writes. No frame overwrites another, so a torn write harms only
 * itself. All handles of a file share one instance.
 */
export class EncryptedFile implements File {
  readonly #file: File;
  readonly #path: string;
  readonly #state: FileState;
  /** Writes run one at a time, so that a completed write never follows a gap in the log. */
  readonly #enqueue = serialQueue();
  /** Whether the tail must be repaired before the next write: after opening, or a failed write. */
  #needsRepair = true;
  #hasWritten = false;
  /** Set by a failed sync, after which nothing more can be proven durable. */
  #syncFailure: { readonly error: unknown } | undefined;
  /** Lets small sequential reads decrypt each frame once. */
  #lastRead: { readonly frame: Frame; readonly payload: Buffer } | undefined;

  constructor(file: File, path: string, state: FileState) {
    this.#file = file;
    this.#path = path;
    this.#state = state;
  }

  /** Writes the header of an empty file. */
  static async create(file: File, path: string, keys: DataKeys): Promise<EncryptedFile> {
    const syncMarkBytes = encodeSyncMark(dataKey(keys, 0), { durable: 0, lastIndexAt: 0 });
    await file.write(Buffer.concat([keys.slotBytes, syncMarkBytes], HEADER_BYTES), 0);
    const index = new FrameIndex(HEADER_BYTES, true);
    const state = { keys, index, durable: 0, syncMarkBytes, storedBytes: HEADER_BYTES };
    return new EncryptedFile(file, path, state);
  }

  /** The state to cache after `close`, or `undefined` if it may not match the disk. */
  get reusableState(): FileState | undefined {
    const { durable, index } = this.#state;
    const isSynced = durable === index.end && !this.#needsRepair;
    return !this.#syncFailure && (isSynced || !this.#hasWritten) ? this.#state : undefined;
  }

  /** Switches to the keys from a rotation, which must be durable. */
  async useKeys(keys: DataKeys): Promise<void> {
    await this.#enqueue(async () => void (this.#state.keys = keys));
  }

  async read(into: Uint8Array, position: number): Promise<number> {
    const { extents, size } = this.#state.index;
    const end = Math.min(size, position + into.length);
    if (end <= position) return 0;
    let filled = position;
    const copy = (extent: Extent, payload: Buffer): void => {
      const from = Math.max(extent.start, position);
      into.fill(0, filled - position, from - position);
      filled = Math.min(extent.end, end);
      const base = extent.frame.position;
      into.set(payload.subarray(from - base, filled - base), from - position);
    };
    let remaining = extents.overlapping(position, end);
    if (this.#lastRead && remaining[0]?.frame === this.#lastRead.frame) {
      copy(remaining[0], this.#lastRead.payload);
      remaining = remaining.slice(1);
    }
    for (const run of runsOf(remaining)) await this.#decrypt(run, copy);
    into.fill(0, filled - position, end - position);
    return end - position;
  }

  write(bytes: Uint8Array, position: number): Promise<void> {
    return this.#enqueue(() => this.#write(bytes, position));
  }

  writeDurably(bytes: Uint8Array, position: number): Promise<void> {
    return this.#enqueue(async () => {
      const { durable, index } = this.#state;
      // Recovery stops at a gap, so a frame is durable only if all earlier frames are.
      if (durable === index.end && bytes.length <= MAX_APPEND_BYTES) {
        await this.#append(dataFrames(bytes, position), "writeDurably");
      } else {
        await this.#write(bytes, position);
        await this.#syncFile();
      }
      await this.#markDurable({ durable: index.end, lastIndexAt: index.lastIndexAt });
    });
  }

  async sync(): Promise<void> {
    const { index } = this.#state;
    if (this.#needsRepair) await this.#enqueue(() => this.#prepareWrite());
    const mark = { durable: index.end, lastIndexAt: index.lastIndexAt };
    await this.#syncFile();
    await this.#enqueue(() => this.#markDurable(mark));
  }

  truncate(size: number): Promise<void> {
    const frame: PlainFrame = { kind: "size", position: size, payload: new Uint8Array() };
    return this.#enqueue(() => this.#append([frame], "write"));
  }

  async size(): Promise<number> {
    return this.#state.index.size;
  }

  async close(): Promise<void> {
    await this.#enqueue(() => this.#file.close());
  }

  #decrypt(run: Run, use: (extent: Extent, payload: Buffer) => void): Promise<void> {
    return withBuffer(run.end - run.at, async (buffer) => {
      const stored = buffer.subarray(0, await this.#file.read(buffer, run.at));
      for (const extent of run.extents) {
        const { frame } = extent;
        const bytes = stored.subarray(frame.at - run.at);
        const payload = openFrame(this.#state.keys.byNumber, frame, bytes);
        if (!payload) throw corruptFrame(this.#path, frame.at);
        this.#lastRead = { frame, payload };
        use(extent, payload);
      }
    });
  }

  async #write(bytes: Uint8Array, position: number): Promise<void> {
    for (let from = 0; from < bytes.length; from += MAX_APPEND_BYTES) {
      const part = bytes.subarray(from, from + MAX_APPEND_BYTES);
      await this.#append(dataFrames(part, position + from), "write");
    }
  }

  async #append(frames: readonly PlainFrame[], method: "write" | "writeDurably"): Promise<void> {
    await this.#prepareWrite();
    const { keys, index, durable } = this.#state;
    const keyNumber = keys.current;
    // A rotation never prunes key 0, or a key that a frame uses.
    if (keyNumber > 0 && !index.keyNumbers.has(keyNumber)) await this.#requireStoredKey(keyNumber);
    const listing = index.dueListing();
    const all: readonly PlainFrame[] = listing
      ? [{ kind: "index", position: index.lastIndexAt, payload: listing }, ...frames]
      : frames;
    const length = all.reduce((sum, { payload }) => sum + FRAME_HEADER_BYTES + payload.length, 0);
    const start = index.end;
    const written: Frame[] = [];
    try {
      await withBuffer(length, (buffer) => {
        let at = start;
        for (const { kind, position, payload } of all) {
          const frame = { at, kind, keyNumber, position, length: payload.length, durable };
          sealFrame(buffer.subarray(at - start), dataKey(keys, keyNumber), frame, payload);
          written.push(frame);
          at = frameEnd(frame);
        }
        this.#state.storedBytes = at;
        return this.#file[method](buffer, start);
      });
    } catch (error) {
      this.#needsRepair = true;
      throw error;
    }
    for (const frame of written) index.apply(frame);
  }

  /** Repairs the tail if necessary. Only writes do this, so reading never modifies a file. */
  async #prepareWrite(): Promise<void> {
    if (this.#syncFailure) throw this.#syncFailure.error;
    this.#hasWritten = true;
    if (!this.#needsRepair) return;
    const { index, durable, storedBytes, keys } = this.#state;
    if (keys.hasSyncMark) await this.#rewriteUnsyncedFrames();
    if (storedBytes > index.end) {
      // Truncating is safe: recovery found no proof that these bytes were ever durable, or the
      // write that added them failed. The sync keeps them from reappearing after new frames.
      assert(index.end >= durable, "durable frames must not be truncated");
      // One byte of the tail stays until the sync has finished. If this process is killed before,
      // the next one still finds a torn tail, and repeats the repair.
      await this.#file.truncate(index.end + 1);
      await this.#syncFile();
      await this.#file.truncate(index.end);
      // Without a sync mark, that byte could make a later torn write look corrupt.
      if (!keys.hasSyncMark) await this.#syncFile();
      this.#state.storedBytes = index.end;
    }
    this.#needsRepair = false;
  }

  /**
   * If a sync failed before the file was reopened, frames can be readable from the page cache
   * although no later sync will write them. Writing them again marks their pages as dirty.
   */
  async #rewriteUnsyncedFrames(): Promise<void> {
    const { index, durable } = this.#state;
    for (let at = Math.max(durable, HEADER_BYTES); at < index.end; at += POOLED_BYTES) {
      await withBuffer(Math.min(POOLED_BYTES, index.end - at), async (buffer) => {
        if ((await this.#file.read(buffer, at)) < buffer.length) throw corruptFrame(this.#path, at);
        await this.#file.write(buffer, at);
      });
    }
  }

  /** Rotations by another `EncryptedFileSystem` may have pruned a key that no frame uses yet. */
  async #requireStoredKey(keyNumber: number): Promise<void> {
    const header = await FileHeader.read(this.#file, this.#path);
    if (slotHasKey(header.newestSlot(), keyNumber)) return;
    const message = `cannot write to ${this.#path}: another EncryptedFileSystem has replaced its keys; reopen the file`;
    throw new FileSystemError("io-error", this.#path, message);
  }

  async #syncFile(): Promise<void> {
    if (this.#syncFailure) throw this.#syncFailure.error;
    try {
      await this.#file.sync();
    } catch (error) {
      this.#syncFailure = { error };
      throw error;
    }
  }

  /** The mark needs no sync of its own: if it is lost, the previous mark is still true. */
  async #markDurable(mark: SyncMark): Promise<void> {
    const state = this.#state;
    if (this.#syncFailure) throw this.#syncFailure.error;
    if (mark.durable < state.durable) return;
    if (mark.durable === state.durable && !this.#isMarkBehind()) return;
    if (state.keys.hasSyncMark) {
      state.syncMarkBytes = encodeSyncMark(dataKey(state.keys, 0), mark);
      await this.#file.write(state.syncMarkBytes, SYNC_MARK_AT);
    }
    state.durable = mark.durable;
  }

  /**
   * Whether the stored mark differs from `durable`. Recovery may have learned that offset from a
   * torn frame's header. The repair removes that frame, so the mark must then record the offset.
   */
  #isMarkBehind(): boolean {
    const { keys, syncMarkBytes, durable } = this.#state;
    return keys.hasSyncMark && decodeSyncMark(dataKey(keys, 0), syncMarkBytes)?.durable !== durable;
  }
}

function dataFrames(bytes: Uint8Array, position: number): readonly PlainFrame[] {
  const frames: PlainFrame[] = [];
  for (let from = 0; from < bytes.length; from += MAX_PAYLOAD_BYTES) {
    const payload = bytes.subarray(from, from + MAX_PAYLOAD_BYTES);
    frames.push({ kind: "data", position: position + from, payload });
  }
  return frames;
}

/** Groups extents so that each group takes one read of the underlying file. */
function runsOf(extents: readonly Extent[]): readonly Run[] {
  const runs: Run[] = [];
  for (const extent of extents) {
    const run = runs.at(-1);
    const end = frameEnd(extent.frame);
    if (run?.end === extent.frame.at && end - run.at <= POOLED_BYTES) {
      run.end = end;
      run.extents.push(extent);
    } else {
      runs.push({ at: extent.frame.at, end, extents: [extent] });
    }
  }
  return runs;
}
