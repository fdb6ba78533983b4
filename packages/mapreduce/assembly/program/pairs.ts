import { paddedBytes } from "./keys";

/**
 * The layout of a pair, whether staged, buffered or in an entry: the key's length, the key's hash,
 * eight bytes for the value, and the key. It matches `../../src/sort/arena.ts`.
 */
export const HASH: u32 = 4;
export const VALUE: u32 = 8;
export const KEY: u32 = 16;

/** The stored size of a pair, a multiple of eight. */
export function pairBytes(length: u32): u32 {
  return KEY + paddedBytes(length);
}
