import { bytesOfKey, type Key, keyBytes } from "../key.ts";
import { seed32 } from "./seed.ts";

const C1 = 0xcc9e2d51;
const C2 = 0x1b873593;
const N = 0xe6546b64;

/**
 * Computes MurmurHash3_x86_32 (A. Appleby), from 0 to 2^32-1. `seed` is reduced modulo 2^32.
 *
 * @throws {ConsistentHashingError} `invalid-key`, `invalid-option`
 */
export function murmur3(key: Key, seed = 0): number {
  return murmur3Bits(key, seed32(seed)) >>> 0;
}

/**
 * Same as `murmur3`, but returns a signed integer and does not validate the seed. V8 allocates a
 * heap number for an unsigned result of 2^31 or more, unless it inlines the call.
 */
export function murmur3Bits(key: Key, seed: number): number {
  return typeof key === "string" ? hashString(key, seed) : hashEncoded(key, seed);
}

function hashEncoded(key: Key, seed: number): number {
  const length = keyBytes(key);
  return hashBytes(bytesOfKey, length, seed);
}

/** Reads ASCII directly from the string, which is twice as fast as encoding it first. */
function hashString(text: string, seed: number): number {
  const length = text.length;
  const fullBlockBytes = length & ~3;
  let h = seed | 0;
  let seen = 0;
  let at = 0;
  for (; at < fullBlockBytes; at += 4) {
    const a = text.charCodeAt(at);
    const b = text.charCodeAt(at + 1);
    const c = text.charCodeAt(at + 2);
    const d = text.charCodeAt(at + 3);
    seen |= a | b | c | d;
    h = mixBlock(h, a | (b << 8) | (c << 16) | (d << 24));
  }
  let tail = 0;
  for (let shift = 0; at < length; at++, shift += 8) {
    const unit = text.charCodeAt(at);
    seen |= unit;
    tail |= unit << shift;
  }
  // A non-ASCII code unit is not one byte, so discard the result and hash the UTF-8 encoding.
  if (seen >= 0x80) return hashEncoded(text, seed);
  return finish(h, tail, length);
}

function hashBytes(bytes: Uint8Array, length: number, seed: number): number {
  const fullBlockBytes = length & ~3;
  let h = seed | 0;
  let at = 0;
  for (; at < fullBlockBytes; at += 4) h = mixBlock(h, word(bytes, at));
  let tail = 0;
  for (let shift = 0; at < length; at++, shift += 8) tail |= (bytes[at] as number) << shift;
  return finish(h, tail, length);
}

function word(bytes: Uint8Array, at: number): number {
  return (
    (bytes[at] as number) |
    ((bytes[at + 1] as number) << 8) |
    ((bytes[at + 2] as number) << 16) |
    ((bytes[at + 3] as number) << 24)
  );
}

function mixBlock(h: number, block: number): number {
  let k = Math.imul(block, C1);
  k = (k << 15) | (k >>> 17);
  const mixed = h ^ Math.imul(k, C2);
  return (Math.imul((mixed << 13) | (mixed >>> 19), 5) + N) | 0;
}

function finish(h: number, tail: number, length: number): number {
  let k = Math.imul(tail, C1);
  k = (k << 15) | (k >>> 17);
  return mix32(h ^ Math.imul(k, C2) ^ length);
}

/**
 * MurmurHash3's finalizer, with a signed result. It is a bijection in which each input bit flips
 * each output bit with a probability of about one half.
 */
export function mix32(value: number): number {
  let h = value ^ (value >>> 16);
  h = Math.imul(h, 0x85ebca6b);
  h = Math.imul(h ^ (h >>> 13), 0xc2b2ae35);
  return h ^ (h >>> 16);
}
