/**
 * A file starts with two copies of its key slot, followed by a page for the sync mark. The mark is
 * rewritten often, so it does not share a page with the keys. Files that were created in version 1
 * have no such page.
 */
import { createHmac } from "node:crypto";
import { type File, FileSystemError } from "@quorate/runtime";
import { FRAME_MAGIC } from "./frame.ts";
import { decodeSlot, isSlot, type KeySlot, SLOT_BYTES } from "./key-slots.ts";

export const SYNC_MARK_AT: number = 2 * SLOT_BYTES;
export const HEADER_BYTES: number = SYNC_MARK_AT + 4_096;
const SYNC_MARK_BYTES = 32;
const SYNC_MARK_MAC_AT = 16;
const ZEROS = Buffer.alloc(SYNC_MARK_AT);

/** Written after each sync. It proves that a frame before `durable` is not a torn write. */
export interface SyncMark {
  /** The underlying file is durable up to this offset. */
  readonly durable: number;
  /** Offset of the last index frame before `durable`, or 0. */
  readonly lastIndexAt: number;
}

/** The start of a file, which may or may not be encrypted. */
export class FileHeader {
  readonly #path: string;
  /** Padded with zeros if the file is shorter. */
  readonly #bytes: Buffer;

  private constructor(path: string, bytes: Buffer) {
    this.#path = path;
    this.#bytes = bytes;
  }

  static async read(file: File, path: string): Promise<FileHeader> {
    const bytes = Buffer.alloc(HEADER_BYTES + FRAME_MAGIC.length);
    await file.read(bytes, 0);
    return new FileHeader(path, bytes);
  }

  get slotBytes(): Buffer {
    return this.#bytes.subarray(0, SYNC_MARK_AT);
  }

  get syncMarkBytes(): Buffer {
    return this.#bytes.subarray(SYNC_MARK_AT, SYNC_MARK_AT + SYNC_MARK_BYTES);
  }

  /** Whether the file is empty or has only zeros in place of the slots. */
  get isBlank(): boolean {
    return this.slotBytes.equals(ZEROS);
  }

  /** Also true if the slots are corrupt, or if they are zeroed and a frame follows. */
  get isEncrypted(): boolean {
    if (isSlot(this.#slot(0)) || isSlot(this.#slot(1))) return true;
    const hasFrameAt = (at: number): boolean =>
      FRAME_MAGIC.equals(this.#bytes.subarray(at, at + FRAME_MAGIC.length));
    return this.isBlank && (hasFrameAt(SYNC_MARK_AT) || hasFrameAt(HEADER_BYTES));
  }

  /** Whether a slot has never been written. Version 1 writes the first slot only in a rotation. */
  isSlotBlank(index: number): boolean {
    return this.#slot(index).equals(ZEROS.subarray(0, SLOT_BYTES));
  }

  /** Returns both slots, with `undefined` for one that is blank or corrupt. */
  slots(): readonly (KeySlot | undefined)[] {
    return [0, 1].map((index) => decodeSlot(this.#path, this.#slot(index)));
  }

  /** @throws {FileSystemError} `damaged` if neither slot is intact. */
  newestSlot(): KeySlot {
    const intact = this.slots().filter((slot) => slot !== undefined);
    const [newest] = intact.toSorted((a, b) => b.generation - a.generation);
    if (newest) return newest;
    const message = `${this.#path} is damaged: its key slots are corrupt or missing`;
    throw new FileSystemError("damaged", this.#path, message);
  }

  #slot(index: number): Buffer {
    return this.#bytes.subarray(index * SLOT_BYTES, (index + 1) * SLOT_BYTES);
  }
}

export function encodeSyncMark(key: Uint8Array, { durable, lastIndexAt }: SyncMark): Buffer {
  const bytes = Buffer.alloc(SYNC_MARK_BYTES);
  bytes.writeDoubleBE(durable, 0);
  bytes.writeDoubleBE(lastIndexAt, 8);
  const mac = createHmac("sha256", key).update("sync mark");
  mac.update(bytes.subarray(0, SYNC_MARK_MAC_AT)).digest().copy(bytes, SYNC_MARK_MAC_AT);
  return bytes;
}

/** Returns `undefined` if the mark is not authentic. */
export function decodeSyncMark(key: Uint8Array, bytes: Buffer): SyncMark | undefined {
  const mark = { durable: bytes.readDoubleBE(0), lastIndexAt: bytes.readDoubleBE(8) };
  return encodeSyncMark(key, mark).equals(bytes) ? mark : undefined;
}
