import { describeValue } from "@quorate/runtime/options/internal";
import { RecordsError } from "./records-error.ts";

/** A sequence of bytes that the reader pulls. */
export interface ByteSource {
  /**
   * Copies the next bytes to the start of `into` and returns their number, which is 0 only at the
   * end. A source that does not have to wait may return the number without a promise.
   */
  read(into: Uint8Array): number | Promise<number>;
  close(): void;
}

/**
 * Creates a source from chunks of any size. Strings are encoded as UTF-8, and empty chunks are
 * ignored. Closing the source stops the iteration.
 */
export function chunkSource(chunks: AsyncIterable<Uint8Array | string>): ByteSource {
  const iterator = chunks[Symbol.asyncIterator]();
  let chunk: Uint8Array = new Uint8Array(0);
  /** The first half of a surrogate pair that ended the previous string. */
  let highSurrogate = "";
  const encode = (value: unknown): Uint8Array => {
    if (ArrayBuffer.isView(value)) return value as Uint8Array;
    if (typeof value !== "string") {
      const message = `each chunk must be a Uint8Array or a string, not ${describeValue(value)}`;
      throw new RecordsError("invalid-option", message);
    }
    const text = highSurrogate + value;
    highSurrogate = /[\ud800-\udbff]/.test(text.slice(-1)) ? text.slice(-1) : "";
    return Buffer.from(highSurrogate ? text.slice(0, -1) : text);
  };
  return {
    read: async (into) => {
      while (chunk.length === 0) {
        const next = await iterator.next();
        if (next.done && !highSurrogate) return 0;
        chunk = next.done ? Buffer.from(highSurrogate) : encode(next.value);
        if (next.done) highSurrogate = "";
      }
      const count = Math.min(chunk.length, into.length);
      into.set(chunk.subarray(0, count));
      chunk = chunk.subarray(count);
      return count;
    },
    // A caller that closes early has no use for an error from the iterator.
    close: () => void iterator.return?.().then(undefined, () => undefined),
  };
}

/** Yields the bytes of a source in chunks, and closes the source afterwards. */
export async function* chunksOf(
  source: ByteSource,
  chunkBytes: number,
): AsyncGenerator<Uint8Array> {
  try {
    for (;;) {
      // The buffer cannot be reused, because a stream may hold several chunks.
      const chunk = Buffer.allocUnsafe(chunkBytes);
      const read = source.read(chunk);
      const count = typeof read === "number" ? read : await read;
      if (count === 0) return;
      yield chunk.subarray(0, count);
    }
  } finally {
    source.close();
  }
}

const FIRST_BUFFER_BYTES = 16 * 1_024;

/** Reads the given number of bytes, or fewer at the end of the source. */
export async function readUpTo(source: ByteSource, bytes: number): Promise<Buffer> {
  let into = Buffer.allocUnsafe(Math.min(bytes, FIRST_BUFFER_BYTES));
  let length = 0;
  while (length < bytes) {
    if (length === into.length) into = Buffer.concat([into], Math.min(bytes, 8 * length));
    const count = await source.read(into.subarray(length));
    if (count === 0) break;
    length += count;
  }
  return into.subarray(0, length);
}

const SKIP_BUFFER_BYTES = 64 * 1_024;

/** Discards the given number of bytes. Returns how many were missing at the end of the source. */
export async function skip(source: ByteSource, bytes: number): Promise<number> {
  const into = new Uint8Array(Math.min(bytes, SKIP_BUFFER_BYTES));
  for (let left = bytes; left > 0;) {
    const read = source.read(into.subarray(0, left));
    const count = typeof read === "number" ? read : await read;
    if (count === 0) return left;
    left -= count;
  }
  return 0;
}
