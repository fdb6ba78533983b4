import { is, type OptionRules, type Rule } from "@quorate/runtime/options/internal";
import { validate } from "../mapreduce-error.ts";

/** Options for retries and speculative execution. */
export interface TrackerOptions {
  /**
   * The job fails when one task has failed this many times. The loss of a worker does not count as
   * a failure of its tasks.
   *
   * @default 4
   */
  readonly maxAttempts?: number;
  /**
   * The job fails when one task has lost this many workers. This stops a task that crashes every
   * worker it runs on. Workers that leave with `stop()` do not count.
   *
   * @default 16
   */
  readonly maxLostWorkers?: number;
  /**
   * A map task is rerun after this many reduce attempts failed to fetch its output. The rerun
   * counts toward `maxLostWorkers`.
   *
   * @default 3
   */
  readonly maxFetchFailures?: number;
  /**
   * An attempt fails after this long without progress, in ms.
   *
   * @default 600_000
   */
  readonly stalledMs?: number;
  /**
   * Options for backup attempts of slow tasks near the end of a phase. `false` disables them.
   *
   * @default {}
   */
  readonly speculation?: SpeculationOptions | false;
}

/**
 * The conditions for a backup attempt (MapReduce paper, §3.6). A task has at most one at a time.
 */
export interface SpeculationOptions {
  /**
   * The fraction of a phase's tasks that must be completed, from 0 to 1. At least one must be.
   *
   * @default 0.75
   */
  readonly afterShare?: number;
  /**
   * The task must have run this many times longer than the median completed task. Must exceed 1.
   *
   * @default 2
   */
  readonly slowerThan?: number;
  /**
   * The minimum time that the task must have run, in ms.
   *
   * @default 1_000
   */
  readonly minMs?: number;
  /**
   * The fraction of a phase's tasks that may have a backup concurrently, from 0 to 1. One
   * task always may.
   *
   * @default 0.1
   */
  readonly maxShare?: number;
}

/** `TrackerOptions` with all defaults applied. */
export interface TrackerSettings {
  readonly maxAttempts: number;
  readonly maxLostWorkers: number;
  readonly maxFetchFailures: number;
  readonly stalledMs: number;
  readonly speculation: Required<SpeculationOptions> | false;
}

export const POSITIVE_OR_INFINITY: Rule = {
  expected: "a number greater than 0",
  accepts: (value) => typeof value === "number" && value > 0,
};

const SPECULATION = is.options<SpeculationOptions>({
  afterShare: is.number({ min: 0, max: 1 }),
  slowerThan: {
    expected: "a number greater than 1",
    accepts: (value) => typeof value === "number" && value > 1,
  },
  minMs: is.number({ min: 0, max: Infinity }),
  maxShare: is.number({ min: 0, max: 1 }),
});

const RULES: OptionRules<TrackerOptions> = {
  maxAttempts: is.integer({ min: 1 }),
  maxLostWorkers: is.integer({ min: 1 }),
  maxFetchFailures: is.integer({ min: 1 }),
  stalledMs: POSITIVE_OR_INFINITY,
  speculation: is.either(is.boolean, SPECULATION),
};

/** Validates the options and applies the defaults. Throws `invalid-job`. */
export function validated(options: TrackerOptions): TrackerSettings {
  const { speculation = {}, ...limits } = validate.options("tracker", options, RULES);
  return {
    maxAttempts: 4,
    maxLostWorkers: 16,
    maxFetchFailures: 3,
    stalledMs: 600_000,
    ...limits,
    speculation: speculation && validatedSpeculation(speculation),
  };
}

function validatedSpeculation(options: SpeculationOptions): Required<SpeculationOptions> {
  // JavaScript callers may pass `true` for the defaults.
  if (typeof options === "object") validate.argument("speculation", options, SPECULATION);
  const { afterShare = 0.75, slowerThan = 2, minMs = 1_000, maxShare = 0.1 } = options;
  return { afterShare, slowerThan, minMs, maxShare };
}
