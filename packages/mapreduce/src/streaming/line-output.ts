import { once } from "node:events";
import type { Writable } from "node:stream";
import { ByteSink } from "../codec/bytes.ts";

/** Buffer size at which a flush is due. */
const FLUSH_BYTES = 256 * 1_024;

/**
 * Buffered standard output with backpressure. Synchronous code appends to `lines`, and the task
 * awaits `flush` between records.
 */
export class LineOutput {
  readonly lines: ByteSink = new ByteSink(2 * FLUSH_BYTES);
  readonly #stream: Writable;
  #failure: unknown;

  constructor(stream: Writable) {
    this.#stream = stream;
    stream.on("error", this.#fail);
  }

  /** Whether `flush` is due. */
  get isFull(): boolean {
    return this.lines.length >= FLUSH_BYTES;
  }

  /** Resolves when more may be appended. Rejects with the stream's error, such as `EPIPE`. */
  async flush(): Promise<void> {
    if (this.#failure !== undefined) throw this.#failure;
    if (this.lines.length === 0) return;
    const bytes = Buffer.from(this.lines.bytes.subarray(0, this.lines.length));
    this.lines.length = 0;
    if (!this.#stream.write(bytes)) await once(this.#stream, "drain");
  }

  /** Resolves when the operating system has accepted all bytes. The stream stays open. */
  async end(): Promise<void> {
    await this.flush();
    await new Promise<void>((resolve, reject) => {
      this.#stream.write("", (error) => (error ? reject(error) : resolve()));
    });
  }

  close(): void {
    this.#stream.off("error", this.#fail);
  }

  readonly #fail = (error: unknown): void => {
    this.#failure ??= error;
  };
}
