import zlib from "node:zlib";
import { Decompress } from "fzstd";
import type { Compressors } from "hyparquet";
// @ts-expect-error Only the entry point has types, but importing it compiles WebAssembly.
import { decompressLz4, decompressLz4Raw } from "hyparquet-compressors/src/lz4.js";

type Decompressor = (bytes: Uint8Array, length: number) => Uint8Array;

/** Node's decoder, from 22.15 on. */
type NativeZstd = (
  bytes: Uint8Array,
  options: { readonly chunkSize: number; readonly maxOutputLength: number },
) => Uint8Array;

/** Snappy is built into hyparquet, which also checks the length of each result. */
export const DECOMPRESSORS: Compressors = {
  GZIP: (bytes) => zlib.gunzipSync(bytes),
  BROTLI: (bytes) => zlib.brotliDecompressSync(bytes),
  LZ4: decompressLz4 as Decompressor,
  LZ4_RAW: decompressLz4Raw as Decompressor,
  ZSTD: decompressZstd,
};

function decompressZstd(bytes: Uint8Array, length: number): Uint8Array {
  const { zstdDecompressSync } = zlib as unknown as { readonly zstdDecompressSync?: NativeZstd };
  if (!zstdDecompressSync) return decompressWithFzstd(bytes, length);
  // With room to spare in one chunk, Node neither allocates a second one nor copies the page.
  const chunkSize = length + zlib.constants.Z_MIN_CHUNK;
  const page = zstdDecompressSync(bytes, { chunkSize, maxOutputLength: length });
  // Node 22 and 24 stop after the first frame. Common writers put only one into a page.
  if (page.length < length) return decompressWithFzstd(bytes, length);
  return new Uint8Array(page.buffer, page.byteOffset, length);
}

function decompressWithFzstd(bytes: Uint8Array, length: number): Uint8Array {
  const page = new Uint8Array(length);
  let filled = 0;
  const decoder = new Decompress((block) => {
    if (filled + block.length > length) throw new Error("a page is longer than its header says");
    page.set(block, filled);
    filled += block.length;
  });
  decoder.push(bytes, true);
  return page.subarray(0, filled);
}
