import { crc32 } from "node:zlib";
import { readUint53, writeUint53 } from "./uint53.ts";

/**
 * The header of a batch, which is the unit of one durable write. Little-endian:
 *
 * | offset | bytes | field |
 * |---|---|---|
 * | 0 | 4 | magic |
 * | 4 | 4 | CRC-32 of bytes 8 to 47, started from the segment's seed |
 * | 8 | 4 | header CRC of the previous batch, which chains the batches |
 * | 12 | 4 | CRC of the last record (0 if there is none), or in a packed log of all, which ties the records to the header |
 * | 16 | 4 | number of records |
 * | 20 | 4 | total size of the records |
 * | 24 | 8 | batch number: that of the previous batch plus one |
 * | 32 | 8 | `retainFrom`: records below this index are dropped |
 * | 40 | 8 | `firstIndex`: index of the first record; earlier records at or above it are truncated |
 *
 * Truncations, drops and resets are therefore batches too, and just as atomic. Such a batch is
 * empty or carries the records that were appended next.
 *
 * Each segment has its own random seed, so a batch of another segment that is stored inside a
 * record cannot be mistaken for a batch of this one.
 */
export interface BatchHeader {
  readonly crc: number;
  readonly previousCrc: number;
  readonly bodyCrc: number;
  readonly recordCount: number;
  readonly bodyBytes: number;
  readonly number: number;
  readonly retainFrom: number;
  readonly firstIndex: number;
}

export const BATCH_HEADER_BYTES = 48;
/** Batches and records start at multiples of this. */
export const ALIGNMENT_BYTES = 8;
/** The first four bytes of a batch. */
export const BATCH_MAGIC: Uint8Array = Uint8Array.of(0x51, 0x57, 0xb1, 0x0d);
const MAGIC = new DataView(BATCH_MAGIC.buffer).getUint32(0, true);

/** Writes a header to the start of `bytes` and returns its CRC. */
export function writeBatchHeader(
  bytes: Uint8Array,
  header: Omit<BatchHeader, "crc">,
  seed: number,
): number {
  const view = new DataView(bytes.buffer, bytes.byteOffset, BATCH_HEADER_BYTES);
  view.setUint32(0, MAGIC, true);
  view.setUint32(8, header.previousCrc, true);
  view.setUint32(12, header.bodyCrc, true);
  view.setUint32(16, header.recordCount, true);
  view.setUint32(20, header.bodyBytes, true);
  writeUint53(view, 24, header.number);
  writeUint53(view, 32, header.retainFrom);
  writeUint53(view, 40, header.firstIndex);
  const crc = crc32(bytes.subarray(8, BATCH_HEADER_BYTES), seed);
  view.setUint32(4, crc, true);
  return crc;
}

/** Parses the header at `offset`. Returns `undefined` if it is incomplete or invalid. */
export function readBatchHeader(
  bytes: Uint8Array,
  offset: number,
  seed: number,
): BatchHeader | undefined {
  if (offset + BATCH_HEADER_BYTES > bytes.length) return undefined;
  const view = new DataView(bytes.buffer, bytes.byteOffset + offset, BATCH_HEADER_BYTES);
  const crc = view.getUint32(4, true);
  if (view.getUint32(0, true) !== MAGIC) return undefined;
  if (crc32(bytes.subarray(offset + 8, offset + BATCH_HEADER_BYTES), seed) !== crc) {
    return undefined;
  }
  return {
    crc,
    previousCrc: view.getUint32(8, true),
    bodyCrc: view.getUint32(12, true),
    recordCount: view.getUint32(16, true),
    bodyBytes: view.getUint32(20, true),
    number: readUint53(view, 24),
    retainFrom: readUint53(view, 32),
    firstIndex: readUint53(view, 40),
  };
}
