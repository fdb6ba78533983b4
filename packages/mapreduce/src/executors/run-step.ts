import { resolve } from "node:path";
import type { Clock } from "@quorate/runtime";
import { checkAborted } from "../check-aborted.ts";
import { systemDisk } from "../disk/system-disk.ts";
import type { Job } from "../job/job.ts";
import type { BadRecord } from "../task-report.ts";
import { finishedJobError } from "./finished-job-error.ts";
import { MapReduceError } from "../mapreduce-error.ts";
import { OutputCommitter } from "../output/committer.ts";
import { outputNames } from "../result/output-names.ts";
import { commitBadRecords } from "../task/bad-records.ts";
import type { TrackerState } from "../tracker/tracker-state.ts";
import { InProcessWorker } from "./in-process-worker.ts";
import { inputSummaries } from "./input-summary.ts";
import { JobDriver } from "./job-driver.ts";
import { planned } from "./job-plan.ts";
import { progressReporter } from "./job-progress.ts";
import type { JobReference } from "./job-reference.ts";
import { type JobResult, resultOf } from "./job-result.ts";
import { leftByKilledRuns, newRunId, removeLeftovers } from "./killed-runs.ts";
import type { RunSettings } from "./run-options.ts";
import type { RunThreads } from "./run-threads.ts";
import type { Worker } from "./worker.ts";

/** A thread whose heap and buffers exceed this after a step of a chain is replaced. */
const MAX_LEFTOVER_BYTES = 64 * 2 ** 20;

/** A single job, or one step of a chain. */
export interface StepJob {
  readonly job: Job;
  /** The index in the chain, from 0. */
  readonly number: number;
  /** How worker threads load the job. Without it, the job runs in this thread. */
  readonly reference: JobReference | undefined;
  readonly threads: RunThreads;
  readonly isOfChain: boolean;
  /** The bad records of earlier steps, which this step's `_bad-records.jsonl` also lists. */
  readonly earlierBadRecords: readonly BadRecord[];
  /** Called with the live state of the tasks, once they are planned. */
  readonly onPlanned: (step: number, state: TrackerState) => void;
}

export interface StepResult {
  readonly result: JobResult;
  /** The contents of `_bad-records.jsonl`. */
  readonly badRecords: readonly BadRecord[];
}

interface Workers {
  readonly workers: readonly Worker[];
  readonly inThisThread: Worker;
}

/** Runs one job and commits its output. If it fails, none of its output remains. */
export async function runStep(
  step: StepJob,
  settings: RunSettings,
  clock: Clock,
): Promise<StepResult> {
  const startedAtMs = clock.now();
  checkAborted(settings.signal);
  const committer = beginOutput(settings);
  try {
    const { driver, plannedAtMs } = await runTasks(step, settings, committer, clock);
    const { state } = driver.tracker;
    const mistake = finishedJobError(state, driver.plan.maps);
    if (mistake) throw mistake;
    const doneAtMs = clock.now();
    const parts = driver.plan.reduces || driver.plan.maps.length;
    const badRecords = [...step.earlierBadRecords, ...driver.tracker.badRecords()];
    committer.commitJob(commitBadRecords(badRecords, parts, committer, systemDisk));
    const times = { startedAtMs, plannedAtMs, doneAtMs, committedAtMs: clock.now() };
    return { result: resultOf(step.job, settings, driver, times), badRecords };
  } catch (error) {
    abandon(committer);
    throw error;
  }
}

/** Rejects an output that cannot be written, so that a chain fails before its first step. */
export function checkOutput(settings: RunSettings): void {
  abandon(beginOutput(settings));
}

function beginOutput({ output, overwrite }: RunSettings): OutputCommitter {
  const committer = new OutputCommitter({ output, job: newRunId(), overwrite });
  const names = outputNames(resolve(output));
  const leftovers = leftByKilledRuns(systemDisk, names.parent, (run) => names.staging(run));
  committer.begin(); // Completes a killed run's commit, so it must precede the removal.
  removeLeftovers(systemDisk, leftovers);
  return committer;
}

/** Ignores a disk error, because the error that failed the job is the one to report. */
function abandon(committer: OutputCommitter): void {
  try {
    committer.abort();
  } catch (error) {
    if (!(error instanceof MapReduceError)) throw error;
  }
}

/** Plans the job and runs all its tasks. No task is running when it settles. */
async function runTasks(
  step: StepJob,
  settings: RunSettings,
  committer: OutputCommitter,
  clock: Clock,
): Promise<{ readonly driver: JobDriver; readonly plannedAtMs: number }> {
  const { workers, inThisThread } = startWorkers(step, settings);
  let driver: JobDriver | undefined;
  try {
    const plan = await planned(step.job, settings);
    if (step.number === 0) settings.onInput?.(await inputSummaries(step.job, plan.maps, settings));
    const plannedAtMs = clock.now();
    driver = new JobDriver({
      ...settings,
      job: step.job.name,
      plan,
      workers: workers.slice(0, Math.max(plan.maps.length, plan.reduces, 1)),
      inThisThread,
      committer,
      clock,
      onProgress: progressReporter(plan, step.number, settings.onProgress, clock),
    });
    step.onPlanned(step.number, driver.tracker.state);
    await driver.run();
    return { driver, plannedAtMs };
  } finally {
    await Promise.all([step.threads.endStep(), inThisThread.stop()]);
    await driver?.drained();
  }
}

/**
 * Prepares the workers, and starts the threads that are certain to get a task. They load their
 * modules while the job is planned, and the reduce phase does not wait for a new thread.
 */
function startWorkers(
  { job, reference, threads, isOfChain }: StepJob,
  settings: RunSettings,
): Workers {
  const { taskBytes, maxRecordBytes, compressSpills, maxBadRecords } = settings;
  const options = { maxRecordBytes, compressSpills, maxBadRecords, isLocal: true };
  const inThisThread = new InProcessWorker(job, taskBytes, options);
  if (!reference) return { workers: [inThisThread], inThisThread };
  const maxLeftoverBytes =
    isOfChain && settings.reuseThreads ? Math.min(MAX_LEFTOVER_BYTES, taskBytes / 2) : undefined;
  const data = { job: reference, memoryBytes: taskBytes, options, maxLeftoverBytes };
  const workers = threads.startStep(data);
  const needed = job.kind === "reduce" ? settings.partitions : 1;
  for (const worker of workers.slice(0, needed)) worker.start();
  return { workers, inThisThread };
}
