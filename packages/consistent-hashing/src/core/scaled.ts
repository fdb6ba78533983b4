/** Scales a signed or unsigned hash to an integer below `limit`, which is at most 2^21. */
export function scaled(hash: number, limit: number): number {
  return Math.floor(((hash >>> 0) * limit) / 2 ** 32);
}
