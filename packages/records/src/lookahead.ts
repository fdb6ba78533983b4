import type { ByteSource } from "./byte-source.ts";

/**
 * How the bytes of an input arrive.
 *
 * - `complete`: all bytes exist, so reading ahead never waits for a writer.
 * - `live`: a pipe or socket. A read may wait indefinitely.
 * - `growing`: a file that is being appended to. Its end is only the current end.
 * - `quiet`: a growing file that has not grown for a while.
 */
export type Arrival = "complete" | "live" | "growing" | "quiet";

/** Thrown while opening a growing file that is still too short to determine its format. */
export class IncompleteHead extends Error {}

/** The first buffer is small, because allocating a large one costs more than reading a small file. */
const FIRST_BYTES = 8 * 1_024;

/** A source whose first bytes can be inspected before they are read. */
export class Lookahead implements ByteSource {
  readonly #source: ByteSource;
  #buffer: Buffer = Buffer.alloc(0);
  #length = 0;
  #consumed = 0;
  #inFlight: Promise<void> | undefined;
  /** Whether the last attempt to buffer more bytes reached the end of the source. */
  isAtEnd = false;

  constructor(source: ByteSource) {
    this.#source = source;
  }

  /** The bytes buffered so far, from the start of the source. */
  get head(): Buffer {
    return this.#buffer.subarray(0, this.#length);
  }

  /** Buffers bytes until there are `limit` of them, the source ends or `isEnough` accepts them. */
  async fill(limit: number, isEnough?: (head: Buffer) => boolean): Promise<void> {
    while (this.#length < limit) {
      await this.readMore(limit);
      if (this.isAtEnd || isEnough?.(this.head)) return;
    }
  }

  /**
   * Buffers the result of one read, up to `limit` bytes in total. If a read is in flight because an
   * earlier caller stopped waiting for it, this waits for that read instead.
   */
  readMore(limit: number): Promise<void> {
    this.#inFlight ??= this.#readOnce(limit).then(() => (this.#inFlight = undefined));
    return this.#inFlight;
  }

  /** Makes `read` skip this many bytes, which must be buffered. */
  discard(bytes: number): void {
    this.#consumed += bytes;
  }

  read(into: Uint8Array): number | Promise<number> {
    if (this.#consumed === this.#length) return this.#source.read(into);
    const count = this.#buffer.copy(into, 0, this.#consumed, this.#length);
    this.#consumed += count;
    return count;
  }

  close(): void {
    this.#source.close();
  }

  async #readOnce(limit: number): Promise<void> {
    if (this.#length === this.#buffer.length && this.#length < limit) {
      const larger = Buffer.allocUnsafe(this.#length === 0 ? Math.min(limit, FIRST_BYTES) : limit);
      this.head.copy(larger);
      this.#buffer = larger;
    }
    const count = await this.#source.read(this.#buffer.subarray(this.#length, limit));
    this.#length += count;
    this.isAtEnd = count === 0;
  }
}
