import { pipeline, Readable, type Transform } from "node:stream";
import * as zlib from "node:zlib";
import { messageOf } from "@quorate/runtime/options/internal";
import { type ByteSource, chunksOf, chunkSource } from "./byte-source.ts";
import { Lookahead } from "./lookahead.ts";
import { RecordsError } from "./records-error.ts";
import { startsWithFrame, ZstdFrames } from "./zstd-frames.ts";

/** A supported compression format. */
export type Compression = "none" | "gzip" | "zstd";

/** Detects the compression from the first four bytes. */
export function compressionOf(head: Uint8Array): Compression {
  if (head[0] === 0x1f && head[1] === 0x8b) return "gzip";
  return startsWithFrame(head) ? "zstd" : "none";
}

const CHUNK_BYTES = 256 * 1_024;
const SMALL_FILE_BYTES = 8 * 1_024;
const MAX_SMALL_TEXT_BYTES = 2 ** 20;

/**
 * Decompresses a source, including all of its gzip members or zstd frames.
 * Reading truncated or corrupt data throws `invalid-input`, with the
 * offset in the decompressed bytes.
 *
 * @param mayBeUnfinished Whether truncated gzip data ends without an error.
 */
export function unpacked(
  source: ByteSource,
  compression: "gzip" | "zstd",
  mayBeUnfinished = false,
): ByteSource {
  return chunkSource(decompress(source, compression, mayBeUnfinished));
}

/** Returns the bytes of a file, decompressed if it is compressed. See `unpacked`. */
export async function unpackedFile(
  source: ByteSource,
  mayBeUnfinished = false,
): Promise<ByteSource> {
  const input = new Lookahead(source);
  await input.fill(SMALL_FILE_BYTES);
  const compression = compressionOf(input.head);
  if (compression === "none") return input;
  const small = compression === "gzip" ? smallGzip(input) : undefined;
  return afterHole(small ?? unpacked(input, compression, mayBeUnfinished));
}

/** No text starts with this many zero bytes, in any encoding. */
export const HOLE_BYTES = 4;

/** Skips the zero bytes that start a log if it was truncated under a writer without `O_APPEND`. */
export function afterHole(text: ByteSource): ByteSource {
  let isFirst = true;
  const readFirst = async (into: Uint8Array): Promise<number> => {
    isFirst = false;
    for (let zeros = 0; ;) {
      const count = await text.read(into);
      const start = into.subarray(0, count).findIndex((byte) => byte !== 0);
      zeros += start < 0 ? count : start;
      if (count === 0 || zeros < HOLE_BYTES) return count;
      if (start < 0) continue;
      into.copyWithin(0, start, count);
      return count - start;
    }
  };
  return {
    read: (into) => (isFirst ? readFirst(into) : text.read(into)),
    close: () => text.close(),
  };
}

async function* decompress(
  source: ByteSource,
  compression: "gzip" | "zstd",
  mayBeUnfinished: boolean,
): AsyncGenerator<Uint8Array> {
  let offset = 0;
  try {
    const compressed = chunksOf(source, CHUNK_BYTES);
    const chunks =
      compression === "gzip"
        ? decompressGzip(compressed, mayBeUnfinished)
        : decompressZstd(compressed);
    for await (const chunk of chunks) {
      offset += chunk.length;
      yield chunk;
    }
  } catch (error) {
    if (error instanceof RecordsError) throw error;
    const message = `the ${compression} data is truncated or corrupt: ${messageOf(error)}`;
    throw new RecordsError("invalid-input", message, { cause: error, place: { offset } });
  }
}

function throughStream(
  compressed: AsyncIterable<Uint8Array> | Iterable<Uint8Array>,
  stream: Transform,
): AsyncIterable<Uint8Array> {
  // An error in the source destroys `stream`, whose iteration then throws it.
  pipeline(Readable.from(compressed, { objectMode: false }), stream, () => undefined);
  return stream;
}

/** zlib takes a zero byte after a member for padding, and silently ignores all that follows it. */
async function* decompressGzip(
  compressed: AsyncGenerator<Uint8Array>,
  mayBeUnfinished: boolean,
): AsyncGenerator<Uint8Array> {
  let bytes = 0;
  /** The offset after the last byte that is not zero. */
  let dataEnd = 0;
  // This iterator has no `return`, so that it can continue after the stream has ended.
  const next = async (): Promise<IteratorResult<Uint8Array>> => {
    const result = await compressed.next();
    if (result.done) return result;
    const last = result.value.findLastIndex((byte) => byte !== 0);
    if (last >= 0) dataEnd = bytes + last + 1;
    bytes += result.value.length;
    return result;
  };
  const finishFlush = mayBeUnfinished ? zlib.constants.Z_SYNC_FLUSH : zlib.constants.Z_FINISH;
  const gunzip = zlib.createGunzip({ chunkSize: CHUNK_BYTES, finishFlush });
  try {
    yield* throughStream({ [Symbol.asyncIterator]: () => ({ next }) }, gunzip);
    const { bytesWritten } = gunzip;
    for (let isAtEnd = false; ; isAtEnd = (await next()).done === true) {
      if (dataEnd > bytesWritten)
        throw new Error(`more data follows the zero bytes at byte ${bytesWritten} of the file`);
      if (isAtEnd) return;
    }
  } finally {
    // A live input may have a read in flight, which this would wait for.
    compressed.return(undefined).catch(() => undefined);
  }
}

async function* decompressZstd(compressed: AsyncGenerator<Uint8Array>): AsyncGenerator<Uint8Array> {
  const frames = new ZstdFrames(compressed);
  do {
    yield* throughStream(frames.frame(), zlib.createZstdDecompress({ chunkSize: CHUNK_BYTES }));
  } while (await frames.next());
}

/** The result of `gunzipSync` with the option `info`, which its type omits. */
interface GunzipResult {
  readonly buffer: Buffer;
  readonly engine: zlib.Zlib;
}

/**
 * Decompresses a gzip input that is completely buffered in one call, which costs a fraction of a
 * stream. Returns undefined if it needs the stream: for a long text, or to locate an error.
 */
export function smallGzip(input: Lookahead): ByteSource | undefined {
  if (!input.isAtEnd) return undefined;
  let text: Buffer;
  try {
    const options = { maxOutputLength: MAX_SMALL_TEXT_BYTES, info: true };
    const result = zlib.gunzipSync(input.head, options) as unknown as GunzipResult;
    if (result.engine.bytesWritten < input.head.length) return undefined;
    text = result.buffer;
  } catch {
    return undefined;
  }
  let position = 0;
  return {
    read(into) {
      const count = text.copy(into, 0, position);
      position += count;
      return count;
    },
    close: () => input.close(),
  };
}
