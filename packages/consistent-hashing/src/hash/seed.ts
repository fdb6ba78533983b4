import { validate, type ValueRule } from "../validate.ts";

const SEED: ValueRule = { expected: "an integer", accepts: Number.isInteger };

/**
 * Validates the seed of a 32-bit hash function and reduces it modulo 2^32.
 *
 * @throws {ConsistentHashingError} `invalid-option`
 */
export function seed32(seed: number): number {
  if (!Number.isInteger(seed)) validate.argument("seed", seed, SEED);
  return seed | 0;
}
