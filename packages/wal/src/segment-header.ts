import { crc32 } from "node:zlib";
import { rejectEncrypted } from "@quorate/runtime/internal";
import { segmentName } from "./segment-name.ts";
import { readUint53, writeUint53 } from "./uint53.ts";
import { damaged, WalError } from "./wal-error.ts";

/**
 * The header of a segment, which records the state of the log at its creation. Little-endian:
 *
 * | offset | bytes | field |
 * |---|---|---|
 * | 0 | 8 | magic |
 * | 8 | 4 | format version: 2 in a packed log, and otherwise 1 |
 * | 12 | 4 | CRC-32 of the other 60 bytes |
 * | 16 | 4 | random seed for the CRCs of this segment's batch headers |
 * | 20 | 4 | CRC of the last batch before this segment |
 * | 24 | 8 | segment number |
 * | 32 | 8 | number of the last batch before this segment |
 * | 40 | 8 | index of the oldest retained record |
 * | 48 | 8 | index of the next record |
 * | 56 | 4 | random ID of the log; 0 if unknown |
 * | 60 | 4 | zeros |
 */
export interface SegmentHeader {
  readonly isPacked: boolean;
  readonly seed: number;
  readonly logId: number;
  readonly previousCrc: number;
  readonly number: number;
  readonly batchNumber: number;
  readonly retainFrom: number;
  readonly nextIndex: number;
}

export const SEGMENT_HEADER_BYTES = 64;
const MAGIC = new TextEncoder().encode("QuorWAL\n");
const VERSION = { plain: 1, packed: 2 } as const;

export function encodeSegmentHeader(header: SegmentHeader): Uint8Array {
  const bytes = new Uint8Array(SEGMENT_HEADER_BYTES);
  const view = new DataView(bytes.buffer);
  bytes.set(MAGIC);
  view.setUint32(8, header.isPacked ? VERSION.packed : VERSION.plain, true);
  view.setUint32(16, header.seed, true);
  view.setUint32(20, header.previousCrc, true);
  writeUint53(view, 24, header.number);
  writeUint53(view, 32, header.batchNumber);
  writeUint53(view, 40, header.retainFrom);
  writeUint53(view, 48, header.nextIndex);
  view.setUint32(56, header.logId, true);
  view.setUint32(12, checksum(bytes), true);
  return bytes;
}

/**
 * Parses and verifies the header of segment `number`. A segment is named only after its header is
 * durable, so an invalid header is corruption and never a torn write.
 */
export function decodeSegmentHeader(bytes: Uint8Array, number: number): SegmentHeader {
  const name = segmentName(number);
  const at = { segment: name, offset: 0 };
  if (bytes.length < SEGMENT_HEADER_BYTES) throw damaged(at, "the segment header is incomplete");
  const view = new DataView(bytes.buffer, bytes.byteOffset, SEGMENT_HEADER_BYTES);
  if (MAGIC.some((byte, index) => bytes[index] !== byte)) {
    rejectEncrypted(name, bytes);
    throw damaged(at, "the file is not a log segment, or its header is corrupt");
  }
  if (view.getUint32(12, true) !== checksum(bytes))
    throw damaged(at, "the segment header is corrupt");
  const version = view.getUint32(8, true);
  if (version !== VERSION.plain && version !== VERSION.packed) {
    const message = `${name} has format version ${version}, but this release reads only versions ${VERSION.plain} and ${VERSION.packed}`;
    throw new WalError("unsupported-version", message, { at });
  }
  const header = {
    isPacked: version === VERSION.packed,
    seed: view.getUint32(16, true),
    logId: view.getUint32(56, true),
    previousCrc: view.getUint32(20, true),
    number: readUint53(view, 24),
    batchNumber: readUint53(view, 32),
    retainFrom: readUint53(view, 40),
    nextIndex: readUint53(view, 48),
  };
  if (header.number !== number) throw damaged(at, `the file contains segment ${header.number}`);
  return header;
}

function checksum(bytes: Uint8Array): number {
  return crc32(bytes.subarray(16, SEGMENT_HEADER_BYTES), crc32(bytes.subarray(0, 12)));
}
