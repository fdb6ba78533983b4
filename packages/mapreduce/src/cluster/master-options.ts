import { is, type OptionRules, required } from "@quorate/runtime/options/internal";
import { MapReduceError, validate } from "../mapreduce-error.ts";
import type { TrackerOptions } from "../tracker/index.ts";
import { POSITIVE_OR_INFINITY, validated } from "../tracker/tracker-options.ts";
import type { FinishedStep, JobPlan } from "./job-plan.ts";
import { JOB_PLAN } from "./message-rules.ts";

/** Options for `startMaster`. */
export interface MasterOptions {
  /** A unique ID for this run of the job. Workers discard the data of other runs. */
  readonly job: string;
  /**
   * Plans one step of a chain, numbered from 0. A single job has only step 0. Called after the
   * previous step has finished. A restarted master uses the journaled plan instead.
   */
  readonly plan: (step: number, finished?: FinishedStep) => JobPlan | Promise<JobPlan>;
  /** Options for retries and speculative execution. */
  readonly tracker?: TrackerOptions;
  /**
   * The interval between checks for dead workers and slow tasks, in ms.
   *
   * @default 1_000
   */
  readonly heartbeatMs?: number;
  /**
   * A worker is declared dead after this long without a message, in ms. Must exceed `heartbeatMs`,
   * and should span several of the workers' heartbeats.
   *
   * @default 10_000
   */
  readonly deadAfterMs?: number;
  /**
   * The job fails with `worker-lost` after this long without any worker, in ms.
   *
   * @default 60_000
   */
  readonly withoutWorkersMs?: number;
  /**
   * Called with the plan of the first step, if it comes from the journal.
   *
   * @internal
   */
  readonly onResume?: (plan: JobPlan) => void;
}

export type MasterSettings = Required<Omit<MasterOptions, "onResume">>;

const RULES: OptionRules<MasterOptions & { readonly output?: unknown }> = {
  job: required(is.nonEmptyString),
  plan: required(is.function),
  tracker: is.object(),
  heartbeatMs: is.positiveNumber,
  deadAfterMs: POSITIVE_OR_INFINITY,
  withoutWorkersMs: POSITIVE_OR_INFINITY,
  onResume: is.function,
  // The result of `clusterJob` can be passed as the options, and it includes the output.
  output: is.anything,
};

/** Validates the options and applies the defaults. Throws `invalid-job`. */
export function validatedMaster(options: MasterOptions): MasterSettings {
  const checked = validate.options("startMaster", options, RULES);
  const { job, plan, heartbeatMs = 1_000, deadAfterMs = 10_000 } = checked;
  const { withoutWorkersMs = 60_000 } = checked;
  if (deadAfterMs <= heartbeatMs) {
    throw new MapReduceError(
      "invalid-job",
      `deadAfterMs must be greater than heartbeatMs (${heartbeatMs}), not ${deadAfterMs}`,
    );
  }
  // Checked now, because opening the journal would fence a master that is running.
  const tracker = validated(checked.tracker ?? {});
  return { job, plan: plan.bind(options), tracker, heartbeatMs, deadAfterMs, withoutWorkersMs };
}

/** Calls the user's `plan`, and validates the result before it can reach the journal. */
export async function planStep(
  { plan }: MasterSettings,
  step: number,
  finished?: FinishedStep,
): Promise<JobPlan> {
  const planned = await plan(step, finished);
  validate.argument(`the result of plan(${step})`, planned, JOB_PLAN);
  return planned;
}
