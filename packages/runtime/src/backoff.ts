import { is, type OptionRules, required } from "./options/rules.ts";
import { RANDOM, type Random } from "./random.ts";
import { RuntimeError, validate } from "./runtime-error.ts";

/** Options for `Backoff`. */
export interface BackoffOptions {
  /** Upper bound of the first delay, in ms. If it is 0, the second bound is 1. */
  readonly minBackoffMs: number;
  /** The bound doubles after each delay until it reaches this, in ms. At least `minBackoffMs`. */
  readonly maxBackoffMs: number;
  /**
   * Fraction of each delay that is random, from 0 to 1. A jitter of 1 spreads competing clients
   * best, 0.5 never retries immediately, and 0 gives exactly the bound.
   *
   * @default 1
   */
  readonly jitter?: number;
}

const RULES: OptionRules<BackoffOptions> = {
  minBackoffMs: required(is.number({ min: 0, max: Infinity })),
  maxBackoffMs: required(is.number({ min: 0, max: Infinity })),
  jitter: is.number({ min: 0, max: 1 }),
};

/** The simulator rejects `Math.random`, so a forgotten `random` cannot change a seeded run. */
const DEFAULT_RANDOM: Random = { next: () => Math.random(), fork: () => DEFAULT_RANDOM };

/**
 * Computes retry delays by exponential backoff with jitter, so that clients that failed together do
 * not retry together. It does not wait; pass the delay to `pause`.
 *
 * Source: M. Brooker, "Exponential backoff and jitter", AWS Architecture Blog, 2015. A jitter of 1
 * is its "full jitter" and 0.5 its "equal jitter".
 */
export class Backoff {
  readonly #options: BackoffOptions;
  readonly #random: Random;
  #boundMs: number;

  /**
   * @param random The source of jitter. Defaults to `Math.random`, so pass it in a simulation.
   * @throws {RuntimeError} `invalid-option`
   */
  constructor(options: BackoffOptions, random: Random = DEFAULT_RANDOM) {
    this.#options = validate.options("Backoff", options, RULES);
    validate.argument("random", random, RANDOM);
    const { minBackoffMs, maxBackoffMs } = this.#options;
    if (minBackoffMs > maxBackoffMs) {
      const message = `minBackoffMs (${minBackoffMs}) must be at most maxBackoffMs (${maxBackoffMs})`;
      throw new RuntimeError("invalid-option", message);
    }
    this.#random = random;
    this.#boundMs = minBackoffMs;
  }

  /** Returns the next delay, in ms. Consumes exactly one number of an injected `random`. */
  next(): number {
    const { maxBackoffMs, jitter = 1 } = this.#options;
    const boundMs = this.#boundMs;
    this.#boundMs = Math.min(Math.max(1, 2 * boundMs), maxBackoffMs);
    if (jitter === 0 && this.#random === DEFAULT_RANDOM) return boundMs;
    return boundMs * (1 - jitter + jitter * this.#random.next());
  }

  /** Restarts from `minBackoffMs`. Call it after a success. */
  reset(): void {
    this.#boundMs = this.#options.minBackoffMs;
  }
}

/**
 * Doubles `firstMs` once per earlier retry, up to `maxMs`. For callers that count their own attempts.
 */
export function backoffBoundMs(firstMs: number, retries: number, maxMs: number = Infinity): number {
  // After 1,024 retries, the product would be 0 * Infinity.
  return firstMs === 0 ? 0 : Math.min(firstMs * 2 ** retries, maxMs);
}
