// The two halves of 2862933555777941757, the multiplier of the linear congruential generator.
const MULTIPLIER_HIGH = 0x27bb2ee6;
const MULTIPLIER_LOW = 0x87b0b0fd;
const LOW_HALF = MULTIPLIER_LOW & 0xffff;
const HIGH_HALF = MULTIPLIER_LOW >>> 16;
const TWO_31 = 2 ** 31;

/**
 * The implementation whose rounding to reproduce. Google's C++ code multiplies by a rounded
 * quotient, while Guava divides once. They disagree for about one key in 2^31.
 */
export type JumpRounding = "google" | "guava";

/**
 * Maps a 64-bit key, given as two halves, to a bucket from 0 to `buckets - 1` in about ln(buckets)
 * rounds. See Lamping and Veach, "A Fast, Minimal Memory, Consistent Hash Algorithm", 2014. The
 * generator's 64-bit product is assembled from 16-bit products to avoid bigints.
 */
export function jump(low: number, high: number, buckets: number, rounding: JumpRounding): number {
  const divides = rounding === "guava";
  let bucket = 0;
  for (;;) {
    const a0 = low & 0xffff;
    const a1 = low >>> 16;
    const p01 = Math.imul(a0, HIGH_HALF);
    const p10 = Math.imul(a1, LOW_HALF);
    const middle = (Math.imul(a0, LOW_HALF) >>> 16) + (p01 & 0xffff) + (p10 & 0xffff);
    high =
      (Math.imul(a1, HIGH_HALF) +
        (p01 >>> 16) +
        (p10 >>> 16) +
        (middle >>> 16) +
        Math.imul(low, MULTIPLIER_HIGH) +
        Math.imul(high, MULTIPLIER_LOW)) |
      0;
    low = (Math.imul(low, MULTIPLIER_LOW) + 1) | 0;
    if (low === 0) high = (high + 1) | 0;
    const random = (high >>> 1) + 1;
    const next = divides ? (bucket + 1) / (random / TWO_31) : (bucket + 1) * (TWO_31 / random);
    if (next >= buckets) return bucket;
    bucket = next | 0;
  }
}
