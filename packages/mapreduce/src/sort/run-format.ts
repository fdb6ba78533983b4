/**
 * A run is a file of sorted pairs, with one segment per partition. A segment is a sequence of
 * blocks, and a pair never spans two blocks:
 *
 *     block: u32 size, u32 compressed size or 0 if not compressed (little endian), pairs
 *     pair:  varint key length, varint value length, key, value
 */
export const BLOCK_HEADER_BYTES = 8;

/** The sorted pairs of one partition in one file. */
export interface Segment {
  readonly file: string;
  readonly partition: number;
  /** The offset in the file, in bytes. */
  readonly position: number;
  readonly bytes: number;
  readonly records: number;
  /** The size of its largest block, which is the memory needed to read it. */
  readonly blockBytes: number;
}

/** The size of a varint: 7 bits per byte, lowest bits first. */
export function varintBytes(value: number): number {
  if (value < 0x80) return 1;
  if (value < 0x4000) return 2;
  if (value < 0x200000) return 3;
  return value < 0x10000000 ? 4 : 5;
}

/** Returns the offset after the varint. */
export function writeVarint(bytes: Uint8Array, at: number, value: number): number {
  let to = at;
  let rest = value;
  for (; rest >= 0x80; rest >>>= 7) bytes[to++] = (rest & 0x7f) | 0x80;
  bytes[to++] = rest;
  return to;
}

export function writeU32(bytes: Uint8Array, at: number, value: number): void {
  bytes[at] = value;
  bytes[at + 1] = value >>> 8;
  bytes[at + 2] = value >>> 16;
  bytes[at + 3] = value >>> 24;
}

export function readU32(bytes: Uint8Array, at: number): number {
  return (
    (bytes[at]! | (bytes[at + 1]! << 8) | (bytes[at + 2]! << 16) | (bytes[at + 3]! << 24)) >>> 0
  );
}
