/** Larger values are counted as this one. */
const MAX_VALUE = 4_095;

/**
 * The quantile of the last complete window of `size` non-negative integers, exact up to 4,095. The
 * first windows have sizes 1, 2, 4 and so on, so that a value is available immediately.
 */
export class RunningQuantile {
  readonly #size: number;
  readonly #quantile: number;
  /** A histogram of the current window. */
  readonly #counts = new Int32Array(MAX_VALUE + 1);
  /** An upper bound for the values in the window: their bitwise OR. */
  #bound = 0;
  #window = 1;
  #missing = 1;
  #value = 0;

  /** @param quantile From 0 for the minimum to 1 for the maximum. */
  constructor(size: number, quantile: number) {
    this.#size = size;
    this.#quantile = quantile;
  }

  /** The quantile, or 0 before the first value is added. */
  get value(): number {
    return this.#value;
  }

  add(number: number): void {
    const added = Math.min(MAX_VALUE, number);
    this.#counts[added]!++;
    this.#bound |= added;
    if (--this.#missing === 0) this.#closeWindow();
  }

  #closeWindow(): void {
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
