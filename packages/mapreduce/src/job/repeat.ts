import { is, type OptionRules, required } from "@quorate/runtime/options/internal";
import { validate } from "../mapreduce-error.ts";
import { SYNC_FUNCTION } from "./check-job.ts";
import type { Job } from "./job.ts";

/** A round of a repeated step that has finished. */
export interface FinishedRound {
  /** The number of rounds that have run, from 1. */
  readonly round: number;
  /** The counters of this round's job. */
  readonly counters: Readonly<Record<string, number>>;
  /** The output directory of this round. */
  readonly output: string;
}

/** Options for `repeatStep`. */
export interface RepeatOptions {
  /**
   * Called after each round, and returns true if it was the last. It may be async. On a cluster it
   * runs on the master, and a new master may call it again for the same round.
   */
  readonly until: (finished: FinishedRound) => boolean | PromiseLike<boolean>;
  /** The chain fails with `invalid-job` if `until` is false after this many rounds. @default 100 */
  readonly maxRounds?: number;
}

const RULES: OptionRules<RepeatOptions> = {
  until: required(is.function),
  maxRounds: is.integer({ min: 1 }),
};

const repetitions = new WeakMap<object, Required<RepeatOptions>>();

/**
 * Returns a step for `defineChain` that runs repeatedly, each time on its own last output,
 * until a condition holds. It runs at least once. Another step must follow it and write the chain's
 * output, because a round is known to be the last only after it has finished.
 *
 * @param step Receives the previous output directory and the number of the round, from 1.
 * @throws {MapReduceError} `invalid-job`.
 */
export function repeatStep(
  step: (previous: string, round: number) => Job,
  options: RepeatOptions,
): (previous: string, round?: number) => Job {
  validate.argument("step", step, SYNC_FUNCTION);
  const { until, maxRounds = 100 } = validate.options("repeatStep", options, RULES);
  const repeated = (previous: string, round = 1): Job => step(previous, round);
  repetitions.set(repeated, { until, maxRounds });
  return repeated;
}

/** Returns the options of a step that `repeatStep` has created, and `undefined` for any other. */
export function repetitionOf(step: object | undefined): Required<RepeatOptions> | undefined {
  return step && repetitions.get(step);
}
