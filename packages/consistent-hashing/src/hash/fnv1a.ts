import { bytesOfKey, type Key, keyBytes } from "../key.ts";
import { seed32 } from "./seed.ts";

const OFFSET_BASIS = 0x811c9dc5;
const PRIME = 0x01000193;

/**
 * Computes the 32-bit FNV-1a hash (G. Fowler, L. C. Noll and K.-P. Vo), from 0 to 2^32-1. `seed`
 * replaces the offset basis. The high bits are poorly mixed, so use it only for compatibility.
 *
 * @throws {ConsistentHashingError} `invalid-key`, `invalid-option`
 */
export function fnv1a(key: Key, seed: number = OFFSET_BASIS): number {
  return fnv1aBits(key, seed32(seed)) >>> 0;
}

/** Same as `fnv1a`, but returns a signed integer and does not validate the seed. */
export function fnv1aBits(key: Key, seed: number): number {
  const length = keyBytes(key);
  const bytes = bytesOfKey;
  let h = seed | 0;
  for (let at = 0; at < length; at++) h = Math.imul(h ^ (bytes[at] as number), PRIME);
  return h;
}
