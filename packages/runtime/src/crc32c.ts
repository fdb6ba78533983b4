/**
 * A checksum that the formats of other systems require. Node.js has `zlib.crc32c`, but Bun and Deno
 * do not.
 *
 * @packageDocumentation
 */

import { is } from "./options/rules.ts";
import { validate } from "./runtime-error.ts";

/** The Castagnoli polynomial, bit-reversed. */
const POLYNOMIAL = 0x82_f6_3b_78;

/** Slicing-by-8 tables: table n holds the CRC of each byte value followed by n zero bytes. */
const TABLES = new Int32Array(8 * 256);
for (let at = 0; at < TABLES.length; at++) {
  let crc = at < 256 ? at : TABLES[at - 256]!;
  for (let bit = 0; bit < 8; bit++) crc = (crc >>> 1) ^ (crc & 1 ? POLYNOMIAL : 0);
  TABLES[at] = crc;
}

/**
 * Computes the unsigned CRC-32C checksum (RFC 3720), for formats that require it, such as Kafka's
 * and Hadoop's. Where the format is your choice, `crc32` from `node:zlib` is faster.
 *
 * @throws {RuntimeError} `invalid-option` if `bytes` is not a `Uint8Array`.
 */
export function crc32c(bytes: Uint8Array): number {
  validate.argument("bytes", bytes, is.bytes);
  const { length } = bytes;
  const view = new DataView(bytes.buffer, bytes.byteOffset, length);
  let crc = -1;
  let at = 0;
  for (; at + 8 <= length; at += 8) {
    const low = crc ^ view.getInt32(at, true);
    const high = view.getInt32(at + 4, true);
    crc =
      TABLES[high >>> 24]! ^
      TABLES[0x100 + ((high >>> 16) & 255)]! ^
      TABLES[0x200 + ((high >>> 8) & 255)]! ^
      TABLES[0x300 + (high & 255)]! ^
      TABLES[0x400 + (low >>> 24)]! ^
      TABLES[0x500 + ((low >>> 16) & 255)]! ^
      TABLES[0x600 + ((low >>> 8) & 255)]! ^
      TABLES[0x700 + (low & 255)]!;
  }
  for (; at < length; at++) crc = (crc >>> 8) ^ TABLES[(crc ^ bytes[at]!) & 255]!;
  return ~crc >>> 0;
}
