import { randomUUID } from "node:crypto";
import { existsSync } from "node:fs";
import { pathToFileURL } from "node:url";
import { isDeepStrictEqual } from "node:util";
import { is, type OptionRules, required, type Rule } from "@quorate/runtime/options/internal";
import { inDfs } from "../disk/dfs-disk.ts";
import { planned } from "../executors/job-plan.ts";
import {
  jobOfStep,
  type JobReference,
  type JobStep,
  loadToPlan,
} from "../executors/job-reference.ts";
import {
  currentVersion,
  type JobVersion,
  releaseUrl,
  requireVersion,
} from "../executors/job-version.ts";
import { nextStep, stepsAfter } from "../executors/next-step.ts";
import { RUN_RULES, type RunOptions, validated } from "../executors/run-options.ts";
import type { Split } from "../input/input.ts";
import type { Chain } from "../job/chain.ts";
import type { Job } from "../job/job.ts";
import { repetitionOf } from "../job/repeat.ts";
import { MapReduceError, validate } from "../mapreduce-error.ts";
import { s3PathOf } from "../s3/buckets.ts";
import { committedOutputs, rejectFinishedId } from "./committed-output.ts";
import type { FinishedStep, JobPlan, StepOutputs } from "./job-plan.ts";
import { stepOutput } from "./step-output.ts";
import type { ClusterJobSpec } from "./thread-tasks.ts";

/** Options for `clusterJob`. The inherited ones work as in `runJob`. */
export interface ClusterJobOptions extends Omit<
  RunOptions,
  | "workers"
  | "memoryBytes"
  | "scratchDirectory"
  | "maxAttempts"
  | "reuseThreads"
  | "signal"
  | "onProgress"
  | "onInput"
> {
  /**
   * The ID of this run: 1 to 64 letters, digits, `_` or `-`. Use the same ID whenever
   * its master restarts.
   */
  readonly job: string;
  /**
   * The total number of slots on all workers, from 1 to 1,024. It determines the default split size
   * and number of partitions.
   */
  readonly slots: number;
  /**
   * The exact splits to read, for a job with one input whose splits only the master knows.
   *
   * @default the splits of the job's input
   */
  readonly splits?: readonly Split[];
}

/** A job that is ready for `startMaster(job, { output: job.output, ... })`. */
export interface ClusterJob {
  readonly job: string;
  /**
   * Plans one step of a chain. Steps are numbered from 0, which is the default. A chain with
   * `repeatStep` also needs the `finished` step that the master passes.
   */
  readonly plan: (step?: number, finished?: FinishedStep) => Promise<JobPlan>;
  readonly output: StepOutputs;
  /** @internal */
  readonly onResume?: (plan: JobPlan) => void;
}

const RULES: OptionRules<ClusterJobOptions> = {
  job: required(is.nonEmptyString),
  slots: required(is.integer({ min: 1, max: 1_024 })),
  splits: is.arrayOf(is.object("a Split")),
  output: RUN_RULES.output,
  input: RUN_RULES.input,
  args: RUN_RULES.args,
  partitions: RUN_RULES.partitions,
  splitBytes: RUN_RULES.splitBytes,
  overwrite: RUN_RULES.overwrite,
  badRecords: RUN_RULES.badRecords,
  maxRecordBytes: RUN_RULES.maxRecordBytes,
  compressSpills: RUN_RULES.compressSpills,
};
const MODULE: Rule = {
  expected: "the path or URL of the job's module, which every worker loads",
  accepts: (value) => value instanceof URL || is.nonEmptyString.accepts(value),
};

/**
 * Prepares a job or chain for `startMaster`. Workers run its tasks with `threadTasks`.
 *
 * The module, the input and the output's parent directory must have the same paths on all machines,
 * for example on NFS. A chain also stores its intermediate results in that directory.
 *
 * @param module The path or URL of a module whose default export is the result of `defineJob`,
 * `defineMapJob` or `defineChain`, or a function of `args` that returns one.
 * @throws {MapReduceError} `invalid-job`.
 */
export function clusterJob(module: URL | string, options: ClusterJobOptions): ClusterJob {
  validate.argument("module", module, MODULE);
  const { job, slots, splits, ...run } = validate.options("clusterJob", options, RULES);
  // Workers have their own memory limits. This value is large enough not to lower any default.
  const memoryBytes = slots * 2 ** 30;
  const settings = validated({ ...run, workers: slots, memoryBytes }, false);
  const { input, args, output: directory, overwrite } = settings;
  if (inDfs(directory) !== undefined || s3PathOf(directory)) {
    const [place, copy] = s3PathOf(directory) ? ["S3", "copyToS3"] : [directory, "copyToDfs"];
    throw new MapReduceError(
      "invalid-job",
      `a cluster job cannot write to ${place}; write to a directory that the workers share, ` +
        `and then call ${copy}`,
    );
  }
  const output = { output: directory, job, overwrite };
  // The code with which the run started. Step 0 determines it, and later steps reuse it. A
  // restarted master recovers it from a journaled plan: `finished.plan`, or that of `onResume`.
  let version: JobVersion | undefined;
  return {
    job,
    plan: async (step = 0, finished) => {
      if (step === 0) rejectFinishedId(output);
      const url = moduleUrl(module);
      if (finished) version = referenceOf(finished.plan).version;
      if (step === 0 || !version) version = currentVersion(url);
      const loaded = await loadToPlan(url, version, args);
      // `Infinity` as the number of steps selects the directory of an intermediate result.
      const current =
        step === 0
          ? { number: 0, ...(input && { input }) }
          : await laterStep(loaded, step, stepOutput(output, step - 1, Infinity).output, finished);
      // A lower bound, which grows each time a step repeats.
      const steps = step + 1 + stepsAfter(loaded, current);
      const reference: JobReference = {
        module: url,
        ...(version && { version }),
        ...(args && { args }),
        step: current,
      };
      const own = jobOfStep(loaded, reference.step);
      const read = step === 0 && splits ? withSplits(own, splits) : own;
      const { maps, reduces } = await planned(read, settings);
      const { maxRecordBytes, compressSpills, maxBadRecords } = settings;
      const spec: ClusterJobSpec = {
        job: reference,
        options: { maxRecordBytes, compressSpills, maxBadRecords },
        output: stepOutput(output, step, steps),
      };
      const ranges = maps[0]?.ranges;
      return {
        splits: maps.map(({ source, split }) => ({ source, split })),
        partitions: reduces,
        ...(ranges && { ranges }),
        ...(steps > 1 && { steps }),
        maxBadRecords,
        ...(!settings.warnsOfBadRecords && { warnsOfBadRecords: false }),
        ...(step === 0 && { runId: randomUUID() }),
        spec,
      };
    },
    output: committedOutputs(output),
    onResume: (plan) => {
      const first = referenceOf(plan);
      version = first.version;
      if (!isSameJson([first.args ?? {}, first.step.input], [args ?? {}, input])) {
        // The values may be secret.
        throw new MapReduceError(
          "invalid-job",
          `the journal of job "${job}" belongs to a run with other args or input; pass the same ` +
            "ones to resume that run, or give the new run its own job ID and journal",
        );
      }
      requireVersion(releaseUrl(moduleUrl(module), version), version);
    },
  };
}

/** Anything other than an existing file is a URL or a package name. */
function moduleUrl(module: URL | string): string {
  return String(typeof module === "string" && existsSync(module) ? pathToFileURL(module) : module);
}

function referenceOf({ spec }: JobPlan): JobReference {
  return (spec as ClusterJobSpec).job;
}

function isSameJson(left: unknown, right: unknown): boolean {
  return isDeepStrictEqual(JSON.parse(JSON.stringify(left)), JSON.parse(JSON.stringify(right)));
}

/**
 * Returns the step that follows `finished`. Only a chain that repeats a step needs `finished`,
 * whose counters decide whether another round runs.
 *
 * @param previous The output directory of the finished step.
 */
async function laterStep(
  job: Job | Chain,
  number: number,
  previous: string,
  finished: FinishedStep | undefined,
): Promise<JobStep> {
  if (job.kind !== "chain" || !job.next.some(repetitionOf)) return { number, previous };
  if (!finished) {
    const message = `chain "${job.name}" repeats a step, so plan needs both of its arguments`;
    throw new MapReduceError("invalid-job", message);
  }
  const { step } = referenceOf(finished.plan);
  return nextStep(job, step, { counters: finished.counters, output: previous });
}

function withSplits(job: Job, splits: readonly Split[]): Job {
  const [source, ...others] = job.sources;
  if (!source || others.length > 0) {
    throw new MapReduceError(
      "invalid-job",
      `splits requires a job with one input, but job "${job.name}" has ${job.sources.length}`,
    );
  }
  const input = { ...source.input, splits: async () => splits };
  return { ...job, sources: [{ ...source, input }] } as Job;
}
