import { pipeline, Readable, type Transform } from "node:stream";
import * as zlib from "node:zlib";
import { type ByteSource, chunksOf, chunkSource } from "./byte-source.ts";
import { RecordsError } from "./records-error.ts";
import { ZstdFrames } from "./zstd-frames.ts";

export type Compression = "none" | "gzip" | "zstd";

/**
 * What the first bytes look like.
 *
 * @internal
 */
export function compressionOf(head: Uint8Array): Compression {
  if (head[0] === 0x1f && head[1] === 0x8b) return "gzip";
  const isZstd = head[0] === 0x28 && head[1] === 0xb5 && head[2] === 0x2f && head[3] === 0xfd;
  return isZstd ? "zstd" : "none";
}

const CHUNK_BYTES = 256 * 1_024;

/**
 * What gzip or zstd unpacks to; of several members or frames, all of them one after the other. Before
 * Node 22.15, checksums of zstd are not looked at.
 *
 * @throws {RecordsError} From its `read`: `invalid-input` when it is cut off or damaged, with the place
 *   in what was unpacked.
 * @internal
 */
export function unpacked(source: ByteSource, compression: "gzip" | "zstd"): ByteSource {
  return chunkSource(unpackedChunks(source, compression));
}

async function* unpackedChunks(
  source: ByteSource,
  compression: "gzip" | "zstd",
): AsyncGenerator<Uint8Array> {
  let offset = 0;
  try {
    const packed = chunksOf(source, CHUNK_BYTES);
    const chunks =
      compression === "gzip"
        ? throughStream(packed, zlib.createGunzip({ chunkSize: CHUNK_BYTES }))
        : unpackedZstd(packed);
    for await (const chunk of chunks) {
      offset += chunk.length;
      yield chunk;
    }
  } catch (error) {
    if (error instanceof RecordsError) throw error;
    const reason = error instanceof Error ? error.message : String(error);
    const message = `the ${compression} data is cut off or damaged: ${reason}`;
    throw new RecordsError("invalid-input", message, { cause: error, place: { offset } });
  }
}

function throughStream(
  packed: AsyncIterable<Uint8Array> | Iterable<Uint8Array>,
  stream: Transform,
): AsyncIterable<Uint8Array> {
  // An error of the source destroys `stream` with it, and so comes out of its iteration.
  pipeline(Readable.from(packed, { objectMode: false }), stream, () => undefined);
  return stream;
}

type ZstdFactory = (options: { readonly chunkSize: number }) => Transform;

/** Node's own from 22.15 on; before, a decoder in JavaScript. */
async function* unpackedZstd(packed: AsyncGenerator<Uint8Array>): AsyncGenerator<Uint8Array> {
  const { createZstdDecompress } = zlib as { readonly createZstdDecompress?: ZstdFactory };
  if (!createZstdDecompress) return yield* unpackedByFzstd(packed);
  const frames = new ZstdFrames(packed);
  do {
    yield* throughStream(frames.frame(), createZstdDecompress({ chunkSize: CHUNK_BYTES }));
  } while (await frames.next());
}

async function* unpackedByFzstd(packed: AsyncIterable<Uint8Array>): AsyncGenerator<Uint8Array> {
  const { Decompress } = await import("fzstd");
  const pieces: Uint8Array[] = [];
  const decoder = new Decompress((piece) => void pieces.push(piece));
  let isEmpty = true;
  for await (const chunk of packed) {
    isEmpty = false;
    decoder.push(chunk);
    yield* pieces.splice(0);
  }
  if (isEmpty) throw new Error("unexpected end of file");
  decoder.push(new Uint8Array(0), true);
  yield* pieces.splice(0);
}
