import { join } from "node:path";
import { pathToFileURL } from "node:url";
import { type Clock, systemClock } from "@quorate/runtime";
import { is, messageOf, type OptionRules, type Rule } from "@quorate/runtime/options/internal";
import { inDfs } from "../disk/dfs-disk.ts";
import { type Disk, PRIVATE_MODE } from "../disk/disk.ts";
import { systemDisk } from "../disk/system-disk.ts";
import { type Chain, isChain } from "../job/chain.ts";
import { isJob, type Job } from "../job/job.ts";
import { MapReduceError, validate } from "../mapreduce-error.ts";
import { type JobMetrics, jobMetrics } from "../observability/metrics.ts";
import { copyToDfs, requireDfsOutput } from "../output/dfs-output.ts";
import { copyToS3, requireS3Output } from "../output/s3-output.ts";
import { s3PathOf } from "../s3/buckets.ts";
import type { BadRecord } from "../task-report.ts";
import { badRecordsPath, warnOfBadRecords } from "../task/bad-records.ts";
import { taskError } from "../task/task-error.ts";
import { JOB } from "../observability/tracing.ts";
import { type JobReference, type JobStep, jobOfStep, loadToPlan } from "./job-reference.ts";
import { type JobResult, totalOf } from "./job-result.ts";
import { currentVersion } from "./job-version.ts";
import { leftByKilledRuns, newRunId, removeLeftovers } from "./killed-runs.ts";
import { nextStep, stepsAfter } from "./next-step.ts";
import { type RunOptions, type RunSettings, validated } from "./run-options.ts";
import { checkOutput, runStep, type StepJob } from "./run-step.ts";
import { RunThreads } from "./run-threads.ts";

/** Replaceable dependencies of `runJob`, for tests. */
export interface RunDependencies {
  /** @default systemClock */
  readonly clock?: Clock;
}

/** A job that `startJob` has started. */
export interface JobRun {
  /** Same as the result of `runJob`. */
  readonly result: Promise<JobResult>;
  /** Returns the current metrics, or the final ones after the job has ended. */
  metrics(): JobMetrics;
}

type OnPlanned = StepJob["onPlanned"];
type JobCode = Pick<JobReference, "module" | "version">;

const DEPENDENCY_RULES: OptionRules<RunDependencies> = { clock: is.clock("now") };
const MODULE_RULE: Rule = {
  expected:
    "the result of defineJob, defineMapJob or defineChain, or the path or URL of its module",
  accepts: (value) => value instanceof URL || is.nonEmptyString.accepts(value),
};

/**
 * Runs a job on this machine. A job given as the path or URL of its module runs in worker threads,
 * each of which loads the module. A job given as an object runs in the calling thread.
 *
 * Resolves when the output is complete and durable. If it rejects, the output directory is
 * unchanged and the job's temporary files are removed. In S3, the error may instead say that the
 * commit is unfinished.
 *
 * @throws {MapReduceError} Any code except `worker-lost` and `journal-failed`.
 *
 * @example
 * ```ts
 * import { writeFile } from "node:fs/promises";
 * import { defineJob, runJob, textFiles, textLines, uint, utf8 } from "@quorate/mapreduce";
 *
 * await writeFile("visits.txt", "/home\n/cart\n/home\n");
 * const countVisits = defineJob({
 *   name: "count visits",
 *   input: textLines("visits.txt"),
 *   key: utf8,
 *   value: uint,
 *   map: (line, pairs) => pairs.emit(line.text(), 1),
 *   reduce: (page, visits, write) => write(`${page} ${[...visits].length}`),
 *   output: textFiles(),
 * });
 *
 * const { recordsIn, recordsOut } = await runJob(countVisits, { output: "counts" });
 * console.log(recordsIn, recordsOut); // 3 2. The results are in counts/part-00000.
 * ```
 *
 * @see The guide `docs/reference/mapreduce.md`, which ships with this package.
 */
export function runJob(
  job: Job | Chain | URL | string,
  options: RunOptions,
  dependencies?: RunDependencies,
): Promise<JobResult> {
  return startJob(job, options, dependencies).result;
}

/** Same as `runJob`, but returns a handle that has the job's metrics while it runs. */
export function startJob(
  job: Job | Chain | URL | string,
  options: RunOptions,
  dependencies?: RunDependencies,
): JobRun {
  let isRunning = true;
  let current: Parameters<OnPlanned> | undefined;
  const result = loadAndRun(
    job,
    options,
    dependencies,
    (...planned) => (current = planned),
  ).finally(() => (isRunning = false));
  return { result, metrics: () => jobMetrics(isRunning, current?.[0] ?? 0, current?.[1]) };
}

async function loadAndRun(
  job: Job | Chain | URL | string,
  options: RunOptions,
  dependencies: RunDependencies | undefined,
  onPlanned: OnPlanned,
): Promise<JobResult> {
  const isObject = isJob(job) || isChain(job);
  const module = isObject ? undefined : moduleUrl(job);
  const settings = validated(options, isObject);
  const { clock = systemClock } = validate.options("runJob", dependencies, DEPENDENCY_RULES);
  const code = module === undefined ? undefined : { module, version: currentVersion(module) };
  const loaded = isObject ? job : await loadToPlan(module!, code!.version, settings.args);
  return JOB.trace({ job: loaded.name }, () => runLoaded(loaded, code, settings, clock, onPlanned));
}

async function runLoaded(
  job: Job | Chain,
  code: JobCode | undefined,
  settings: RunSettings,
  clock: Clock,
  onPlanned: OnPlanned,
): Promise<JobResult> {
  const scratchDirectory = makeScratchDirectory(systemDisk, settings.scratchDirectory);
  const threads = new RunThreads(settings.workers);
  try {
    const result = await runToOutput(settings, scratchDirectory, (output) =>
      runSteps(job, code, { ...withScratch(settings, scratchDirectory), output }, clock, {
        onPlanned,
        threads,
      }),
    );
    const total = totalOf(result);
    if (settings.warnsOfBadRecords && total.badRecords > 0) {
      warnOfBadRecords(result.job, total.badRecords, badRecordsPath(result.output));
    }
    return { ...result, total };
  } catch (error) {
    throw taskError(error);
  } finally {
    await threads.stop();
    // A failure here must not hide the result or the error. A later run removes what remains.
    removeLeftovers(systemDisk, [scratchDirectory]);
  }
}

/** An output in the distributed file system or in S3 is written locally first, and then copied. */
async function runToOutput(
  { output, overwrite, signal }: RunSettings,
  scratchDirectory: string,
  run: (output: string) => Promise<JobResult>,
): Promise<JobResult> {
  const dfsPath = inDfs(output);
  if (dfsPath !== undefined) requireDfsOutput(dfsPath, overwrite);
  else if (s3PathOf(output)) await requireS3Output(output, { overwrite, signal });
  else return run(output);
  const result = await run(join(scratchDirectory, "result"));
  const copy = dfsPath === undefined ? copyToS3 : copyToDfs;
  await copy(result.output, output, { overwrite, signal });
  return { ...result, output };
}

function withScratch(settings: RunSettings, scratchDirectory: string): RunSettings {
  return {
    ...settings,
    scratchDirectory,
    ownDirectories: [...settings.ownDirectories, scratchDirectory],
  };
}

function moduleUrl(path: URL | string): string {
  validate.argument("job", path, MODULE_RULE);
  const isUrl = path instanceof URL || /^(file|data|node):/.test(path);
  return isUrl ? String(path) : pathToFileURL(path).href;
}

async function runSteps(
  job: Job | Chain,
  code: JobCode | undefined,
  settings: RunSettings,
  clock: Clock,
  shared: Pick<StepJob, "onPlanned" | "threads">,
): Promise<JobResult> {
  const { input, args, scratchDirectory } = settings;
  if (job.kind === "chain") checkOutput(settings);
  const results: JobResult[] = [];
  let earlierBadRecords: readonly BadRecord[] = [];
  for (let step: JobStep = { number: 0, ...(input && { input }) }; ;) {
    const { number, previous } = step;
    const isLast = stepsAfter(job, step) === 0;
    const output = isLast ? settings.output : join(scratchDirectory, `step-${number}`);
    const { result, badRecords } = await runStep(
      {
        job: jobOfStep(job, step),
        number,
        reference: code && { ...code, args, step },
        isOfChain: job.kind === "chain",
        earlierBadRecords,
        ...shared,
      },
      { ...settings, output, scratchDirectory: join(scratchDirectory, `job-${number}`) },
      clock,
    );
    if (previous !== undefined) systemDisk.remove(previous);
    if (isLast) return results.length === 0 ? result : { ...result, previous: results };
    results.push(result);
    earlierBadRecords = badRecords;
    step = await nextStep(job as Chain, step, { counters: result.counters, output });
  }
}

/**
 * Creates a run's private temporary directory. Also removes those of killed runs, which can be as
 * large as their input.
 *
 * @throws {MapReduceError} `invalid-job` if the directory cannot be created.
 */
function makeScratchDirectory(disk: Disk, parent: string): string {
  const directoryOf = (run: string): string => join(parent, `quorate-mapreduce-${run}`);
  const directory = directoryOf(newRunId());
  try {
    disk.makeDirectory(parent);
    disk.makeDirectory(directory, PRIVATE_MODE);
  } catch (error) {
    const message = `scratchDirectory ${parent} cannot be used: ${messageOf(error)}`;
    throw new MapReduceError("invalid-job", `${message}; choose another directory`, {
      cause: error,
    });
  }
  removeLeftovers(disk, leftByKilledRuns(disk, parent, directoryOf));
  return directory;
}
