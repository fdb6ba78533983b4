/** Options for the retry budget, which retries and hedges share. */
export interface RetryBudgetOptions {
  /** Retries allowed per request, from 0 to 10. 0.2 allows one per five requests. @default 0.2 */
  readonly ratio?: number;
  /** Additional retries allowed per second, for clients with little traffic. @default 10 */
  readonly minPerSecond?: number;
  /** Length of the sliding window, in ms. @default 10000 */
  readonly windowMs?: number;
}

const BUCKETS = 10;

/**
 * Limits retries and hedges to a share of the requests in a sliding window, so that they cannot
 * multiply the load on servers that are already failing.
 *
 * Source: Finagle, com.twitter.finagle.service.RetryBudget.
 */
export class RetryBudget {
  readonly #ratio: number;
  readonly #reserve: number;
  readonly #bucketMs: number;
  readonly #requests = new Float64Array(BUCKETS);
  readonly #retries = new Float64Array(BUCKETS);
  /**
   * The latest time divided by `#bucketMs`. The arrays are rings, indexed by this modulo `BUCKETS`.
   */
  #bucket = 0;

  constructor({ ratio = 0.2, minPerSecond = 10, windowMs = 10_000 }: RetryBudgetOptions = {}) {
    this.#ratio = ratio;
    this.#reserve = (minPerSecond * windowMs) / 1_000;
    this.#bucketMs = windowMs / BUCKETS;
  }

  /** Records a new request. */
  request(nowMs: number): void {
    const at = this.#bucketIndex(nowMs);
    this.#requests[at] = (this.#requests[at] as number) + 1;
  }

  /** Charges one retry if the budget allows it, and returns whether it did. */
  withdraw(nowMs: number): boolean {
    const at = this.#bucketIndex(nowMs);
    if (this.#balance() < 1) return false;
    this.#retries[at] = (this.#retries[at] as number) + 1;
    return true;
  }

  #balance(): number {
    let balance = this.#reserve;
    for (let at = 0; at < BUCKETS; at++) {
      balance += this.#ratio * (this.#requests[at] as number) - (this.#retries[at] as number);
    }
    // Compensates for floating-point error, so that five requests at 0.2 earn a whole retry.
    return balance + 1e-9;
  }

  #bucketIndex(nowMs: number): number {
    const bucket = Math.floor(nowMs / this.#bucketMs);
    for (let old = Math.max(this.#bucket + 1, bucket - BUCKETS + 1); old <= bucket; old++) {
      this.#requests[old % BUCKETS] = 0;
      this.#retries[old % BUCKETS] = 0;
    }
    this.#bucket = Math.max(this.#bucket, bucket);
    return this.#bucket % BUCKETS;
  }
}
