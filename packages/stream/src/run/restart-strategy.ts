import { is, type OptionRules } from "@quorate/runtime/options/internal";
import { validate } from "../base/stream-error.ts";

/**
 * Decides whether and when a failed run restarts from its last checkpoint. It is not consulted for
 * programming and configuration errors, which always end the run.
 */
export interface RestartStrategy {
  /**
   * Returns the delay before the restart in ms, or `undefined` to fail the run.
   *
   * @param failure Number of failures since the run last completed a checkpoint, including this one.
   */
  delayMs(failure: number): number | undefined;
}

/** Fails the run on the first failure. */
export const noRestart: RestartStrategy = { delayMs: () => undefined };

const NOT_NEGATIVE = is.number({ min: 0, max: Infinity });

/** Options for `fixedDelay`. */
export interface FixedDelayOptions {
  /** Maximum number of restarts without a completed checkpoint between them. @default 10 */
  readonly maxRestarts?: number;
  /** Delay before each restart, in ms. @default 1000 */
  readonly delayMs?: number;
}

const FIXED_RULES: OptionRules<FixedDelayOptions> = {
  maxRestarts: NOT_NEGATIVE,
  delayMs: NOT_NEGATIVE,
};

/**
 * Restarts after a constant delay.
 *
 * @throws {StreamError} `invalid-option`
 */
export function fixedDelay(options?: FixedDelayOptions): RestartStrategy {
  const checked = validate.options("fixedDelay", options, FIXED_RULES);
  const { maxRestarts = 10, delayMs = 1_000 } = checked;
  return { delayMs: (failure) => (failure > maxRestarts ? undefined : delayMs) };
}

/** Options for `exponentialDelay`. */
export interface ExponentialDelayOptions {
  /** Maximum number of restarts without a completed checkpoint between them. @default Infinity */
  readonly maxRestarts?: number;
  /** Delay before the first restart, in ms. @default 100 */
  readonly firstMs?: number;
  /** Multiplier for each further delay, at least 1. @default 2 */
  readonly factor?: number;
  /** Longest delay, in ms. @default 60000 */
  readonly maxMs?: number;
}

const EXPONENTIAL_RULES: OptionRules<ExponentialDelayOptions> = {
  maxRestarts: NOT_NEGATIVE,
  firstMs: NOT_NEGATIVE,
  factor: is.number({ min: 1, max: Infinity }),
  maxMs: NOT_NEGATIVE,
};

/**
 * Restarts with exponential backoff. A completed checkpoint resets the delay.
 *
 * @throws {StreamError} `invalid-option`
 */
export function exponentialDelay(options?: ExponentialDelayOptions): RestartStrategy {
  const checked = validate.options("exponentialDelay", options, EXPONENTIAL_RULES);
  const { maxRestarts = Infinity, firstMs = 100, factor = 2, maxMs = 60_000 } = checked;
  validate.argument("maxMs", maxMs, is.number({ min: firstMs, max: Infinity }));
  return {
    delayMs(failure) {
      if (failure > maxRestarts) return undefined;
      // The power overflows after many failures, and 0 times Infinity is NaN.
      return firstMs === 0 ? 0 : Math.min(maxMs, firstMs * factor ** (failure - 1));
    },
  };
}
