/** Values from here on count as this one. */
const GREATEST = 4_095;

/**
 * A quantile of recent whole numbers from 0, exact up to 4,095: that of the last full window of `size` of them. The
 * first windows have 1, 2, 4 and so on, so that it is known at once.
 */
export class RunningQuantile {
  readonly #size: number;
  readonly #quantile: number;
  /** How often each number is in the window that is being filled. */
  readonly #counts = new Int32Array(GREATEST + 1);
  /** No number in it is greater: all their bits. */
  #bound = 0;
  #window = 1;
  #missing = 1;
  #value = 0;

  /** `quantile`: 0 the least to 1 the greatest. */
  constructor(size: number, quantile: number) {
    this.#size = size;
    this.#quantile = quantile;
  }

  /** 0 before the first number. */
  get value(): number {
    return this.#value;
  }

  add(number: number): void {
    const added = Math.min(GREATEST, number);
    this.#counts[added]!++;
    this.#bound |= added;
    if (--this.#missing === 0) this.#close();
  }

  #close(): void {
    const counts = this.#counts;
    const rank = Math.min(this.#window - 1, Math.floor(this.#window * this.#quantile));
    let value = 0;
    for (let upTo = counts[0]!; upTo <= rank;) upTo += counts[++value]!;
    counts.fill(0, 0, this.#bound + 1);
    this.#value = value;
    this.#bound = 0;
    this.#window = Math.min(this.#size, 2 * this.#window);
    this.#missing = this.#window;
  }
}
