import { mix32 } from "./hash/murmur3.ts";

/** Number of sample hashes used to estimate shares that cannot be computed exactly. */
export const SAMPLES = 65_536;

/** Returns a sample hash. Samples are evenly spaced and then mixed, so all processes agree. */
export function sampleLow(sample: number): number {
  return mix32(Math.imul(sample, 2 ** 16) + 2 ** 15);
}

export function sampleHigh(sample: number): number {
  return mix32(sampleLow(sample) ^ 0x5bd1e995);
}
