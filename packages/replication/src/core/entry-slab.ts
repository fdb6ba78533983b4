import { setUint32 } from "./byte-writer.ts";
import { LENGTH_BYTES } from "./entries.ts";
import { type EntryKind, NO_PAYLOAD, recordBytesOf, writeRecord } from "./entry.ts";

/** Each slab has twice the size of the previous one, so a log with few entries retains little. */
const MIN_SLAB_BYTES = 256;
export const MAX_SLAB_BYTES: number = 64 * 1_024;
/** Anything larger gets a buffer of its own, so that little of a slab stays unused. */
const MAX_SHARED_BYTES = MAX_SLAB_BYTES / 4;

/**
 * Writes entries one after the other into shared buffers, so that consecutive ones form a run.
 * Memory is never reused, because messages and writes in flight may refer to it.
 */
export class EntrySlab {
  #written: Uint8Array = NO_PAYLOAD;
  #slab: Uint8Array = NO_PAYLOAD;
  #used = 0;

  /** Writes an entry whose payload is `head` and then `body`. Returns its record's offset. */
  write(term: number, kind: EntryKind, body?: Uint8Array, head?: Uint8Array): number {
    const length = recordBytesOf(body, head);
    const at = this.#reserve(LENGTH_BYTES + length);
    setUint32(this.#written, at, length);
    writeRecord(this.#written, at + LENGTH_BYTES, term, kind, body, head);
    return at + LENGTH_BYTES;
  }

  /** Copies the bytes of a run, and returns their offset. */
  copy(run: Uint8Array): number {
    const at = this.#reserve(run.length);
    this.#written.set(run, at);
    return at;
  }

  /** Returns the buffer of the last `write` or `copy`, once. A large one is not retained here. */
  takeBuffer(): Uint8Array {
    const buffer = this.#written;
    this.#written = NO_PAYLOAD;
    return buffer;
  }

  #reserve(length: number): number {
    if (length > MAX_SHARED_BYTES) {
      this.#written = new Uint8Array(length);
      return 0;
    }
    if (this.#used + length > this.#slab.length) {
      const size = Math.max(MIN_SLAB_BYTES, 2 * this.#slab.length, length);
      this.#slab = new Uint8Array(Math.min(size, MAX_SLAB_BYTES));
      this.#used = 0;
    }
    this.#written = this.#slab;
    this.#used += length;
    return this.#used - length;
  }
}
