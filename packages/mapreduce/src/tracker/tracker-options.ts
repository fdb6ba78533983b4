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
   * @internal
   */
  readonly maxFetchFailures?: number;
  /**
   * An attempt fails after this long without progress, in ms.
   *
   * @default 600_000
   */
  readonly stalledMs?: number;
  /**
   * Whether a slow task near the end of a phase gets a backup attempt (MapReduce paper, §3.6).
   *
   * @default true
   */
  readonly speculation?: boolean;
  /**
   * The minimum time that a task must have run before it gets a backup, in ms.
   *
   * @default 1_000
   * @internal
   */
  readonly minBackupMs?: number;
}

/** `TrackerOptions` with all defaults applied. */
export type TrackerSettings = Required<TrackerOptions>;

export const POSITIVE_OR_INFINITY: Rule = {
  expected: "a number greater than 0",
  accepts: (value) => typeof value === "number" && value > 0,
};

const RULES: OptionRules<TrackerOptions> = {
  maxAttempts: is.integer({ min: 1 }),
  maxLostWorkers: is.integer({ min: 1 }),
  maxFetchFailures: is.integer({ min: 1 }),
  stalledMs: POSITIVE_OR_INFINITY,
  speculation: is.boolean,
  minBackupMs: is.positiveNumber,
};

/** Validates the options and applies the defaults. Throws `invalid-job`. */
export function validated(options: TrackerOptions): TrackerSettings {
  return {
    maxAttempts: 4,
    maxLostWorkers: 16,
    maxFetchFailures: 3,
    stalledMs: 600_000,
    speculation: true,
    minBackupMs: 1_000,
    ...validate.options("tracker", options, RULES),
  };
}
