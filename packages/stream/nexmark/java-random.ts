const TWO_24 = 0x100_0000;
const MULTIPLIER_HIGH = 0x5de;
const MULTIPLIER_LOW = 0xece66d;

/**
 * A port of `java.util.Random`, a 48-bit linear congruential generator. The state is split into
 * 24-bit halves so that every product is an exact number.
 */
export class JavaRandom {
  #high: number;
  #low: number;

  /** `seed` is an integer from 0 to 2^53 - 1. */
  constructor(seed: number) {
    this.#high = Math.floor(seed / TWO_24) & 0xffffff;
    this.#low = seed % TWO_24;
    this.#high ^= MULTIPLIER_HIGH;
    this.#low ^= MULTIPLIER_LOW;
  }

  /** Returns any 32-bit integer, or with `bound`, one from 0 to `bound` - 1. */
  nextInt(bound?: number): number {
    if (bound === undefined) return this.#next(32) | 0;
    // For a power of two, use the high bits, which are more random.
    if ((bound & -bound) === bound) return Math.floor((bound * this.#next(31)) / 2 ** 31);
    for (;;) {
      const bits = this.#next(31);
      const value = bits % bound;
      // Reject the last, incomplete range of `bound` values, which would bias the result.
      if (bits - value + (bound - 1) < 2 ** 31) return value;
    }
  }

  /** Returns a number from 0, inclusive, to 1, exclusive. */
  nextDouble(): number {
    const high = this.#next(26);
    return (high * 2 ** 27 + this.#next(27)) / 2 ** 53;
  }

  #next(bits: number): number {
    const low = this.#low * MULTIPLIER_LOW + 0xb;
    const carry = Math.floor(low / TWO_24);
    const high = this.#high * MULTIPLIER_LOW + this.#low * MULTIPLIER_HIGH + carry;
    this.#low = low % TWO_24;
    this.#high = high % TWO_24;
    return Math.floor((this.#high * TWO_24 + this.#low) / 2 ** (48 - bits));
  }
}
