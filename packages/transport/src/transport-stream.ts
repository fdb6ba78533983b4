/**
 * A reliable, ordered, two-way stream of bytes. Chunk boundaries are not preserved.
 *
 * Each side buffers at most one window of unread bytes, so a slow reader makes the other side's
 * `write` wait. Leaving a `for await` loop early does not close the stream: a later loop continues
 * with the next chunk. Data whose end has arrived stays readable if the connection is lost.
 */
export interface TransportStream extends AsyncIterable<Uint8Array> {
  /**
   * Writes a chunk. Resolves when all of it has been sent within the other side's window, which
   * does not mean that it has been read. For backpressure, await each write before the next. The
   * buffer can be reused immediately, but one of over 16 MiB only after the write has resolved.
   *
   * @throws {TransportError} `stream-reset` if either side reset the stream, this side ended it, or
   * the connection was lost. `overloaded` if 1,024 writes are already waiting, and `invalid-option`
   * if the chunk is not a `Uint8Array`; in these two cases nothing of the chunk is sent.
   */
  write(chunk: Uint8Array): Promise<void>;
  /** Ends this side's writes. The other side's iteration finishes after the last chunk. */
  end(): Promise<void>;
  /**
   * Aborts the stream in both directions and discards unread data. Reads and writes on both sides
   * then reject with `stream-reset` and this reason.
   */
  reset(reason: string): void;
  /**
   * Resets the stream. After `end()`, it does so only if data is unread or arrives later, so that
   * the other side can finish reading. The streams of all built-in transports have this method.
   */
  [Symbol.asyncDispose]?(): Promise<void>;
}
