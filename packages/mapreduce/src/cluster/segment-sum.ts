import { crc32 } from "node:zlib";
import { FileSystemError } from "@quorate/runtime";
import type { Disk } from "../disk/disk.ts";
import { openedFile } from "../disk/opened-file.ts";
import type { Segment } from "../sort/run-format.ts";

const CHUNK_BYTES = 2 ** 18;

/**
 * Computes the CRC-32 of a segment.
 *
 * @throws {FileSystemError} If the file is unreadable or truncated.
 */
export function segmentChecksum(disk: Disk, { file, position, bytes }: Segment): number {
  using reader = openedFile(disk.open(file));
  const chunk = new Uint8Array(Math.min(CHUNK_BYTES, bytes));
  let sum = 0;
  for (let at = 0; at < bytes; at += chunk.length) {
    const piece = chunk.subarray(0, bytes - at);
    if (reader.read(piece, position + at) < piece.length) {
      throw new FileSystemError("io-error", file, `${file} is truncated`);
    }
    sum = crc32(piece, sum);
  }
  return sum;
}
