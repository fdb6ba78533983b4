/**
 * Rebuilds the index of a file without modifying the file.
 *
 * The frames end at the first one that is invalid. If the sync mark or a later frame proves that
 * this frame was durable, the file is corrupt. Otherwise it is a torn write, which is ignored along
 * with everything after it.
 */
import { type File, FileSystemError } from "@quorate/runtime";
import { dataKey, type DataKeys } from "./data-keys.ts";
import { decodeSyncMark, type FileHeader, HEADER_BYTES, SYNC_MARK_AT } from "./file-header.ts";
import {
  corruptFrame,
  type Frame,
  FRAME_HEADER_BYTES,
  FRAME_MAGIC,
  frameEnd,
  type FrameHeader,
  type KeysByNumber,
  openFrame,
  parseFrameHeader,
} from "./frame.ts";
import { FrameIndex, INDEX_FRAME_BYTES } from "./frame-index.ts";

/** After a frame shorter than this, the next read covers several headers. */
const SMALL_FRAME_BYTES = 2_048;
const READ_AHEAD_BYTES = 16_384;
const SEARCH_BYTES = 1_048_576;
const SECTOR_BYTES = 512;

/** Everything that is needed to use a file. It stays valid while the stored file is unchanged. */
export interface FileState {
  keys: DataKeys;
  readonly index: FrameIndex;
  /** The underlying file is known to be durable up to this offset. */
  durable: number;
  /** The sync mark as it is stored. Empty if the file has none. */
  syncMarkBytes: Buffer;
  /** Size of the underlying file. It exceeds `index.end` if there is a torn write. */
  storedBytes: number;
}

/** @throws {FileSystemError} `damaged` if durable frames are missing or invalid. */
export async function recoverFile(
  file: File,
  path: string,
  header: FileHeader,
  keys: DataKeys,
): Promise<FileState> {
  const { hasSyncMark } = keys;
  const storedBytes = await file.size();
  const reader = new FrameReader(file, keys.byNumber);
  // In a file without a sync mark, the frames start where the mark's page would be.
  const index = new FrameIndex(hasSyncMark ? HEADER_BYTES : SYNC_MARK_AT, hasSyncMark);
  const syncMarkBytes = Buffer.from(hasSyncMark ? header.syncMarkBytes : []);
  // A power loss can tear the mark. The frames alone are enough to read the file.
  const mark = hasSyncMark ? decodeSyncMark(dataKey(keys, 0), syncMarkBytes) : undefined;
  let durable = mark?.durable ?? 0;

  const expectedBytes = Math.max(durable, index.end);
  if (storedBytes < expectedBytes) {
    const message = `${path} is damaged: it was truncated to ${storedBytes} bytes from at least ${expectedBytes}`;
    throw new FileSystemError("damaged", path, message);
  }
  await applyIndexFrames(reader, path, index, mark?.lastIndexAt ?? 0);
  const frames = await reader.headersFrom(index.end, storedBytes);
  for (const frame of frames) durable = Math.max(durable, frame.durable);
  for (const frame of frames) {
    // A durable frame cannot be torn, so its payload is verified only when it is read.
    if (frame.at >= durable && !(await reader.payload(frame))) break;
    index.apply(frame);
  }

  const { end } = index;
  if (end < durable) throw corruptFrame(path, end);
  if (end < storedBytes) {
    if (await reader.hasProofOfDurability(end, storedBytes)) throw corruptFrame(path, end);
    if (!hasSyncMark && (await reader.isFullyWritten(end))) throw corruptFrame(path, end);
  }
  return { keys, index, durable, syncMarkBytes, storedBytes };
}

/** Follows the chain of index frames backward, and then applies them in the order of the file. */
async function applyIndexFrames(
  reader: FrameReader,
  path: string,
  index: FrameIndex,
  lastIndexAt: number,
): Promise<void> {
  const chain: { frame: Frame; listing: Buffer }[] = [];
  for (let at = lastIndexAt; at > 0;) {
    const frame = await reader.header(at, INDEX_FRAME_BYTES);
    const isLink = frame?.kind === "index" && frame.position < at;
    const listing = isLink ? await reader.payload(frame) : undefined;
    if (!frame || !listing) throw corruptFrame(path, at);
    chain.push({ frame, listing });
    at = frame.position;
  }
  for (const { frame, listing } of chain.toReversed()) {
    index.applyListing(listing);
    if (index.end !== frame.at) throw corruptFrame(path, frame.at);
    index.apply(frame);
  }
}

/** Reads frames through a buffer that holds the result of the last read. */
class FrameReader {
  readonly #file: File;
  readonly #keys: KeysByNumber;
  #bufferAt = 0;
  #buffer: Buffer = Buffer.alloc(0);

  constructor(file: File, keys: KeysByNumber) {
    this.#file = file;
    this.#keys = keys;
  }

  async header(at: number, readAhead = 0): Promise<FrameHeader | undefined> {
    return parseFrameHeader(this.#keys, at, await this.#read(at, FRAME_HEADER_BYTES, readAhead));
  }

  async payload(frame: Frame): Promise<Buffer | undefined> {
    const length = FRAME_HEADER_BYTES + frame.length;
    return openFrame(this.#keys, frame, await this.#read(frame.at, length, READ_AHEAD_BYTES));
  }

  /** Returns consecutive headers, up to the first frame that is invalid or incomplete. */
  async headersFrom(start: number, storedBytes: number): Promise<readonly FrameHeader[]> {
    const frames: FrameHeader[] = [];
    for (let at = start, readAhead = 0; at < storedBytes;) {
      const frame = await this.header(at, readAhead);
      if (!frame || frameEnd(frame) > storedBytes) break;
      frames.push(frame);
      at = frameEnd(frame);
      readAhead = frame.length < SMALL_FRAME_BYTES ? READ_AHEAD_BYTES : 0;
    }
    return frames;
  }

  /** Whether a frame after `offset` was written when the byte at `offset` was already durable. */
  async hasProofOfDurability(offset: number, storedBytes: number): Promise<boolean> {
    for (let start = offset; start < storedBytes; start += SEARCH_BYTES) {
      const length = Math.min(SEARCH_BYTES + FRAME_HEADER_BYTES, storedBytes - start);
      const bytes = await this.#read(start, length);
      for (let at = bytes.indexOf(FRAME_MAGIC); at >= 0; at = bytes.indexOf(FRAME_MAGIC, at + 1)) {
        const frame = parseFrameHeader(this.#keys, start + at, bytes.subarray(at));
        if (frame && frame.durable > offset) return true;
      }
    }
    return false;
  }

  /**
   * Whether every sector of the invalid frame at `at` reached the disk. A torn append ends early
   * or has sectors of zeros. This weaker evidence is used only for files without a sync mark.
   */
  async isFullyWritten(at: number): Promise<boolean> {
    const length = FRAME_HEADER_BYTES + ((await this.header(at))?.length ?? 0);
    const bytes = await this.#read(at, length);
    const wrongMagicBytes = FRAME_MAGIC.filter((byte, index) => bytes[index] !== byte).length;
    if (bytes.length < length || wrongMagicBytes > 1) return false;
    for (let from = 0; from < length;) {
      const to = from + SECTOR_BYTES - ((at + from) % SECTOR_BYTES);
      if (bytes.subarray(from, to).every((byte) => byte === 0)) return false;
      from = to;
    }
    return true;
  }

  /** Returns fewer than `length` bytes at the end of the file. */
  async #read(at: number, length: number, readAhead = 0): Promise<Buffer> {
    if (at < this.#bufferAt || at + length > this.#bufferAt + this.#buffer.length) {
      const buffer = Buffer.allocUnsafe(Math.max(length, readAhead));
      this.#buffer = buffer.subarray(0, await this.#file.read(buffer, at));
      this.#bufferAt = at;
    }
    return this.#buffer.subarray(at - this.#bufferAt, at - this.#bufferAt + length);
  }
}
