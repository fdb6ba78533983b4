import { crc32 } from "node:zlib";

/**
 * An end marker follows the last batch of a segment and proves that a later segment was created.
 * It consists of a magic number (4 bytes) and its CRC-32, started from the segment's seed (4 bytes,
 * little-endian). Markers are optional: readers ignore what follows a segment's last batch when
 * the next segment continues the chain.
 */
export const END_MARKER_BYTES = 8;
const MAGIC = Uint8Array.of(0x51, 0x57, 0xe0, 0x0d);

/** The end of the last batch of a segment that has a successor. */
export interface SegmentEnd {
  readonly segment: number;
  readonly seed: number;
  readonly position: number;
}

export function encodeEndMarker(seed: number): Uint8Array {
  const bytes = new Uint8Array(END_MARKER_BYTES);
  bytes.set(MAGIC);
  new DataView(bytes.buffer).setUint32(MAGIC.length, crc32(MAGIC, seed), true);
  return bytes;
}

export function isEndMarker(bytes: Uint8Array | undefined, seed: number): boolean {
  return bytes !== undefined && Buffer.compare(bytes, encodeEndMarker(seed)) === 0;
}
