/** Size of a new buffer. A batch doubles it as needed. */
const INITIAL_BYTES = 512;

/** The buffers of written batches, retained for later batches up to a total size. */
export class FreeBuffers {
  readonly #buffers: Uint8Array[] = [];
  readonly #maxBytes: number;
  #bytes = 0;

  constructor(maxBytes: number) {
    this.#maxBytes = maxBytes;
  }

  /** Returns the last released buffer, with its old contents, or else a new one. */
  take(): Uint8Array {
    const buffer = this.#buffers.pop();
    this.#bytes -= buffer?.length ?? 0;
    return buffer ?? new Uint8Array(INITIAL_BYTES);
  }

  /** Retains a buffer that nothing uses any more, unless that would exceed the limit. */
  release(buffer: Uint8Array): void {
    if (this.#bytes + buffer.length > this.#maxBytes) return;
    this.#bytes += buffer.length;
    this.#buffers.push(buffer);
  }
}
