import { ReplicationError } from "./replication-error.ts";

/** Far larger than any session table. A longer length field indicates corruption. */
const MAX_TAKEN_BYTES = 2 ** 31;

/** Reads a sequence of chunks as one stream of bytes, regardless of where the chunks end. */
export class ChunkSource {
  readonly #chunks: AsyncIterator<Uint8Array>;
  #buffered: Uint8Array = new Uint8Array(0);

  constructor(chunks: AsyncIterable<Uint8Array>) {
    this.#chunks = chunks[Symbol.asyncIterator]();
  }

  /**
   * Returns a copy of the next `length` bytes.
   *
   * @throws {ReplicationError} `corrupt` if the stream ends first, or `length` is not an integer
   * from 0 to 2^31.
   */
  async take(length: number): Promise<Uint8Array> {
    if (!(Number.isInteger(length) && length >= 0 && length <= MAX_TAKEN_BYTES)) {
      throw new ReplicationError("corrupt", `a snapshot specifies the invalid length ${length}`);
    }
    const taken = new Uint8Array(length);
    for (let filled = 0; filled < length;) {
      if (this.#buffered.length === 0) await this.#next(length - filled);
      const part = this.#buffered.subarray(0, length - filled);
      taken.set(part, filled);
      filled += part.length;
      this.#buffered = this.#buffered.subarray(part.length);
    }
    return taken;
  }

  /** Yields the bytes that have not been taken. */
  async *rest(): AsyncIterable<Uint8Array> {
    if (this.#buffered.length > 0) yield this.#buffered;
    for (;;) {
      const { done, value } = await this.#chunks.next();
      if (done) return;
      yield value;
    }
  }

  async #next(missing: number): Promise<void> {
    const { done, value } = await this.#chunks.next();
    if (done) throw new ReplicationError("corrupt", `a snapshot ends ${missing} bytes too early`);
    this.#buffered = value;
  }
}
