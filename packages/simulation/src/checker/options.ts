import { is, type OptionRules } from "@quorate/runtime/options/internal";
import { validate } from "./checker-error.ts";

/** Options for `checkLinearizability`. A check that reaches a limit returns `undecided`. */
export interface CheckOptions {
  /**
   * Approximate memory limit for the search of one partition, in bytes. At least 65,536.
   *
   * @default 268_435_456 (256 MiB)
   */
  readonly maxMemoryBytes?: number;
  /**
   * Maximum number of calls of the model's `step` in the search, over all partitions. Counting
   * steps instead of time makes the verdict the same on every machine. Minimizing a violation has a
   * separate budget of five million steps.
   *
   * @default 100_000_000
   */
  readonly maxSteps?: number;
  /**
   * The check throws `history-too-short` if fewer operations completed. An empty history is
   * linearizable, and so is one in which everything timed out, so set this in tests.
   *
   * @default 0
   */
  readonly minCompletedOperations?: number;
}

const RULES: OptionRules<CheckOptions> = {
  maxMemoryBytes: is.integer({ min: 65_536 }),
  maxSteps: is.integer({ min: 1 }),
  minCompletedOperations: is.integer({ min: 0 }),
};

/** Validates the options and applies defaults. */
export function checkedOptions(options: CheckOptions): Required<CheckOptions> {
  return {
    maxMemoryBytes: 256 * 1_024 * 1_024,
    maxSteps: 100_000_000,
    minCompletedOperations: 0,
    ...validate.options("checkLinearizability", options, RULES),
  };
}
