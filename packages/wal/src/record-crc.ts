import { crc32 } from "node:zlib";

/** Up to this length, a call of `crc32` costs more than computing the checksum in JavaScript. */
const SHORT_BYTES = 768;
/** The polynomial of CRC-32, with its bits reversed. */
const POLYNOMIAL = 0xed_b8_83_20;

/** Table `n` has the CRC of each byte value followed by `n` zero bytes ("slicing by 8"). */
const TABLES = new Int32Array(8 * 256);
for (let value = 0; value < 256; value++) {
  let crc = value;
  for (let bit = 0; bit < 8; bit++) crc = crc & 1 ? POLYNOMIAL ^ (crc >>> 1) : crc >>> 1;
  TABLES[value] = crc;
}
for (let at = 256; at < TABLES.length; at++) {
  const shorter = TABLES[at - 256]!;
  TABLES[at] = TABLES[shorter & 255]! ^ (shorter >>> 8);
}

/**
 * Same as zlib's `crc32` of the bytes from `start` up to `end`. Their number must be 4 more than a
 * multiple of 8, as that of a record's length field and padded payload is.
 */
export function recordCrc(view: DataView, start: number, end: number, previousCrc: number): number {
  if (end - start > SHORT_BYTES) {
    return crc32(new Uint8Array(view.buffer, view.byteOffset + start, end - start), previousCrc);
  }
  let crc = crcOfWord(~previousCrc ^ view.getInt32(start, true), 0);
  for (let at = start + 4; at < end; at += 8) {
    crc = crcOfWord(crc ^ view.getInt32(at, true), 4) ^ crcOfWord(view.getInt32(at + 4, true), 0);
  }
  return ~crc >>> 0;
}

/** The CRC of a little-endian 32-bit word that is followed by `zeros` zero bytes. */
function crcOfWord(word: number, zeros: number): number {
  const table = 256 * zeros;
  return (
    TABLES[table + 768 + (word & 255)]! ^
    TABLES[table + 512 + ((word >>> 8) & 255)]! ^
    TABLES[table + 256 + ((word >>> 16) & 255)]! ^
    TABLES[table + (word >>> 24)]!
  );
}
