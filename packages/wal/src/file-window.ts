import type { File } from "@quorate/runtime";

/** Read-ahead size: large enough to amortize system calls, small enough for the CPU cache. */
const WINDOW_BYTES = 2 ** 20;

/** A buffered reader for scanning a file sequentially. */
export class FileWindow {
  readonly #file: File;
  readonly #size: number;
  readonly #reuse: boolean;
  #buffer = new Uint8Array(0);
  #buffered = new Uint8Array(0);
  #start = 0;

  /** Covers the first `size` bytes of `file`. With `reuse`, each `read` invalidates earlier results. */
  constructor(file: File, size: number, { reuse }: { readonly reuse: boolean }) {
    this.#file = file;
    this.#size = size;
    this.#reuse = reuse;
  }

  /** Returns `length` bytes at `position` if they are buffered. Synchronous, for hot loops. */
  peek(position: number, length: number): Uint8Array | undefined {
    const at = position - this.#start;
    if (at < 0 || at + length > this.#buffered.length) return undefined;
    return this.#buffered.subarray(at, at + length);
  }

  /** Reads `length` bytes at `position`, or fewer at the end of the file. */
  async read(position: number, length: number): Promise<Uint8Array> {
    const buffered = this.peek(position, length);
    if (buffered) return buffered;
    const remaining = Math.max(0, this.#size - position);
    const wanted = Math.min(Math.max(WINDOW_BYTES, length), remaining);
    const overlap = this.#buffered.subarray(Math.max(0, position - this.#start));
    const overlapBytes = position < this.#start ? 0 : overlap.length;
    const fits = this.#reuse && this.#buffer.length >= wanted;
    const buffer = fits ? this.#buffer : new Uint8Array(wanted);
    if (overlapBytes > 0) buffer.set(overlap);
    const rest = buffer.subarray(overlapBytes, wanted);
    const count = overlapBytes + (await this.#file.read(rest, position + overlapBytes));
    this.#buffer = buffer;
    this.#buffered = buffer.subarray(0, count);
    this.#start = position;
    return this.#buffered.subarray(0, Math.min(length, count));
  }
}
