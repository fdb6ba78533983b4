import { is, type OptionRules, required } from "@quorate/runtime/options/internal";
import { validate } from "../mapreduce-error.ts";
import { POSITIVE_OR_INFINITY } from "../tracker/tracker-options.ts";

/** Options for `startWorker`. */
export interface WorkerOptions {
  /** The nodes that may run a master, at least one. They are tried round-robin. */
  readonly masters: readonly string[];
  /**
   * A directory for map output and temporary files. Each worker needs its own, because it deletes
   * all attempt directories (such as `map-0-0`) in it when it starts and stops.
   */
  readonly directory: string;
  /**
   * The host name to match against the `hosts` of splits, so that tasks run near their data.
   *
   * @default the transport's node ID
   */
  readonly host?: string;
  /**
   * The number of attempts to run concurrently.
   *
   * @default 1
   */
  readonly slots?: number;
  /**
   * The memory limit of one attempt, in bytes.
   *
   * @default 256 MiB
   */
  readonly memoryBytes?: number;
  /**
   * The interval between heartbeats to the master, in ms.
   *
   * @default 1_000
   */
  readonly heartbeatMs?: number;
  /**
   * The number of workers that a reduce attempt fetches from concurrently. Each fetch buffers up to
   * one stream window (1 MiB).
   *
   * @default 4
   * @internal
   */
  readonly maxFetches?: number;
  /**
   * The number of consecutive tries without progress after which a fetch is reported to the master
   * as failed. A retry resumes at the interrupted map task.
   *
   * @default 4
   * @internal
   */
  readonly fetchAttempts?: number;
  /**
   * The initial delay between tries of a fetch, in ms. It doubles after each failure.
   *
   * @default 200
   * @internal
   */
  readonly fetchRetryDelayMs?: number;
  /**
   * A fetch is interrupted after this long without any data being transferred, in ms.
   *
   * @default 10_000
   */
  readonly fetchTimeoutMs?: number;
}

export type WorkerSettings = Required<WorkerOptions>;

const RULES: OptionRules<WorkerOptions> = {
  masters: required({
    expected: "a non-empty array of node IDs",
    accepts: (value) => Array.isArray(value) && value.length > 0,
    items: is.nonEmptyString,
  }),
  directory: required(is.nonEmptyString),
  host: is.string,
  slots: is.integer({ min: 1 }),
  memoryBytes: is.integer({ min: 1 }),
  heartbeatMs: is.positiveNumber,
  maxFetches: is.integer({ min: 1 }),
  fetchAttempts: is.integer({ min: 1 }),
  fetchRetryDelayMs: is.positiveNumber,
  fetchTimeoutMs: POSITIVE_OR_INFINITY,
};

/** Validates the options and applies the defaults. Throws `invalid-job`. */
export function validatedWorker(options: WorkerOptions, node: string): WorkerSettings {
  const checked = validate.options("startWorker", options, RULES);
  return {
    host: node,
    slots: 1,
    memoryBytes: 256 * 2 ** 20,
    heartbeatMs: 1_000,
    maxFetches: 4,
    fetchAttempts: 4,
    fetchRetryDelayMs: 200,
    fetchTimeoutMs: 10_000,
    ...checked,
  };
}
