import { crc32c } from "@quorate/runtime/crc32c/internal";
import { createHash, hash } from "node:crypto";
import type { OpenFile } from "../open-file.ts";

export const BYTES_PER_CRC = 512;
const CRC_BYTES = 4;
const MD5_BYTES = 16;
/** The initial capacity of the buffer in which Hadoop collects the block digests. */
const MIN_DIGEST_BUFFER_BYTES = 32;
/** The size of the serialized checksum: bytes per CRC (4), CRCs per block (8), and an MD5. */
const CHECKSUM_BYTES = 28;

/**
 * Computes the checksum that HDFS reports for the same bytes and block size: the MD5 of the MD5s of
 * each block's CRCs. It reads the whole file.
 */
export async function fileChecksum(file: OpenFile): Promise<object> {
  const { length, blockBytes } = file;
  const digests: Buffer[] = [];
  for (let from = 0; from < length; from += blockBytes) {
    digests.push(await blockDigest(file.read({ from, length: blockBytes })));
  }
  // Hadoop hashes its entire buffer, including the unused capacity, which doubles as it grows.
  const usedBytes = Math.max(MIN_DIGEST_BUFFER_BYTES, MD5_BYTES * digests.length);
  const padded = Buffer.alloc(2 ** Math.ceil(Math.log2(usedBytes)));
  padded.set(Buffer.concat(digests));
  const bytesPerCrc = length > 0 ? BYTES_PER_CRC : 0;
  const crcsPerBlock = digests.length > 1 ? Math.ceil(blockBytes / BYTES_PER_CRC) : 0;
  return {
    algorithm: `MD5-of-${crcsPerBlock}MD5-of-${bytesPerCrc}${length > 0 ? "CRC32C" : "CRC32"}`,
    bytes: `${hex(bytesPerCrc, 8)}${hex(crcsPerBlock, 16)}${hash("md5", padded)}00000000`,
    length: CHECKSUM_BYTES,
  };
}

async function blockDigest(chunks: AsyncIterable<Buffer>): Promise<Buffer> {
  const digest = createHash("md5");
  let remainder = Buffer.alloc(0);
  for await (const chunk of chunks) {
    const bytes = Buffer.concat([remainder, chunk]);
    const alignedLength = bytes.length - (bytes.length % BYTES_PER_CRC);
    digest.update(crcsOf(bytes.subarray(0, alignedLength)));
    remainder = bytes.subarray(alignedLength);
  }
  return digest.update(crcsOf(remainder)).digest();
}

function crcsOf(bytes: Buffer): Buffer {
  const count = Math.ceil(bytes.length / BYTES_PER_CRC);
  const crcs = Buffer.alloc(CRC_BYTES * count);
  for (let index = 0; index < count; index++) {
    const start = index * BYTES_PER_CRC;
    crcs.writeUInt32BE(crc32c(bytes.subarray(start, start + BYTES_PER_CRC)), CRC_BYTES * index);
  }
  return crcs;
}

function hex(value: number, digits: number): string {
  return value.toString(16).padStart(digits, "0");
}
