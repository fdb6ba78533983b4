import { inDfs } from "../disk/dfs-disk.ts";
import { planned } from "../executors/job-plan.ts";
import { jobOfStep, type JobReference, loadJobModule } from "../executors/job-reference.ts";
import { type RunOptions, validated } from "../executors/run-options.ts";
import type { Split } from "../input/input.ts";
import type { Job } from "../job/job.ts";
import { MapReduceError } from "../mapreduce-error.ts";
import { committedOutputs } from "./committed-output.ts";
import type { JobPlan, StepOutputs } from "./job-plan.ts";
import { stepOutput } from "./step-output.ts";
import type { ClusterJobSpec } from "./thread-tasks.ts";

export interface ClusterJobOptions extends Omit<
  RunOptions,
  "workers" | "memoryBytes" | "scratchFolder" | "maxAttempts" | "signal" | "onProgress" | "onInput"
> {
  /**
   * Names this run, the same in each start of its master: letters, digits, `_`, `-`, up to 64.
   */
  readonly job: string;
  /**
   * Attempts that run at once on all workers together: for the size of splits and the number of
   * parts, where they are not given.
   */
  readonly slots: number;
  /**
   * What a job with one input reads, where only its master knows that: all of these, as they are.
   *
   * @default what the input says
   */
  readonly splits?: readonly Split[];
}

/** What a master needs: `startMaster({ job, plan }, { output, … })`. */
export interface ClusterJob {
  readonly job: string;
  /** @param step of a chain, from 0. @default 0 */
  readonly plan: (step?: number) => Promise<JobPlan>;
  readonly output: StepOutputs;
}

/**
 * A job, or a chain of jobs, for `startMaster`, whose workers run it by `threadTasks`. All machines have
 * the module at the same path, and the input and the folder that the output's is in, too (NFS, for
 * instance): what goes from one job of a chain to the next is there as well.
 *
 * @param module path or URL of a module whose default export `defineJob`, `defineMapJob` or
 *   `defineChain` made.
 * @throws {MapReduceError} `invalid-job`.
 */
export function clusterJob(module: URL | string, options: ClusterJobOptions): ClusterJob {
  const { job, slots, splits, ...run } = options;
  if (!Number.isInteger(slots) || slots < 1) {
    throw new MapReduceError("invalid-job", `slots must be a whole number from 1, not ${slots}`);
  }
  // Each worker has its own; so much that none of what is derived from it is less than it can be.
  const memoryBytes = slots * 2 ** 30;
  const settings = validated({ ...run, workers: slots, memoryBytes }, false);
  const { input, output: folder, overwrite } = settings;
  if (inDfs(folder) !== undefined) {
    throw new MapReduceError(
      "invalid-job",
      `workers write to a folder that they share; copyToDfs then brings that to ${folder}`,
    );
  }
  const output = { output: folder, job, overwrite };
  return {
    job,
    plan: async (step = 0) => {
      const loaded = await loadJobModule(String(module));
      const steps = loaded.kind === "chain" ? 1 + loaded.next.length : 1;
      const reference: JobReference = {
        module: String(module),
        step: {
          number: step,
          ...(step === 0 && input && { input }),
          ...(step > 0 && { previous: stepOutput(output, step - 1, steps).output }),
        },
      };
      const own = jobOfStep(loaded, reference.step);
      const read = step === 0 && splits ? reading(own, splits) : own;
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
        spec,
      };
    },
    output: committedOutputs(output),
  };
}

function reading(job: Job, splits: readonly Split[]): Job {
  const [source, ...others] = job.sources;
  if (!source || others.length > 0) {
    throw new MapReduceError("invalid-job", `splits are for one input, and ${job.name} has others`);
  }
  const input = { ...source.input, splits: async () => splits };
  return { ...job, sources: [{ ...source, input }] } as Job;
}
