import { brokenStream } from "../../base/permanent-failure.ts";

/**
 * A bounded queue that reads ahead from a stream. When it is full, it stops reading, so the
 * stream's own backpressure reaches the producer.
 */
export class ChunkQueue<C> {
  readonly #maxChunks: number;
  #chunks: C[] = [];
  #isEnded = false;
  #failure: { readonly error: unknown } | undefined;
  #onChange: () => void = () => {};
  #onTaken: () => void = () => {};

  constructor(maxChunks: number) {
    this.#maxChunks = maxChunks;
  }

  get queued(): readonly C[] {
    return this.#chunks;
  }

  /** Reads the stream as fast as chunks are taken. Never rejects; `take` throws a read error. */
  async fill(chunks: AsyncIterable<C> | Iterable<C>): Promise<void> {
    try {
      for await (const chunk of chunks) {
        this.#chunks.push(chunk);
        this.#onChange();
        while (this.#chunks.length >= this.#maxChunks) {
          await new Promise<void>((resolve) => (this.#onTaken = resolve));
        }
      }
    } catch (error) {
      this.#failure = { error };
    }
    this.#isEnded = true;
    this.#onChange();
  }

  /**
   * Waits for at least one chunk, and returns all queued chunks. Returns `undefined` at the end of
   * the stream, or when `signal` aborts.
   */
  async take(signal: AbortSignal): Promise<readonly C[] | undefined> {
    while (this.#chunks.length === 0) {
      if (this.#failure) throw brokenStream(this.#failure.error);
      if (this.#isEnded || signal.aborted) return undefined;
      await new Promise<void>((resolve) => {
        const wake = (): void => {
          signal.removeEventListener("abort", wake);
          resolve();
        };
        this.#onChange = wake;
        signal.addEventListener("abort", wake);
      });
      // The chunks belong to the reader that replaces this one.
      if (signal.aborted) return undefined;
    }
    const chunks = this.#chunks;
    this.#chunks = [];
    this.#onTaken();
    return chunks;
  }
}
