import { messageOf } from "@quorate/runtime/options/internal";
import { checkCsvLayouts } from "../input/csv-layouts.ts";
import { leavingOut } from "../input/input-files.ts";
import type { Job } from "../job/job.ts";
import { MapReduceError } from "../mapreduce-error.ts";
import type { MapWork } from "../task/task.ts";
import { joinedSplits, type SourceSplit } from "./joined-splits.ts";
import type { RunSettings } from "./run-options.ts";
import { sampledRanges } from "./sample-ranges.ts";

/** The tasks of a job. */
export interface JobPlan {
  readonly maps: readonly Omit<MapWork, "attempt">[];
  /** 0 for a job without a reduce. */
  readonly reduces: number;
  /** `undefined` if the size of an input is unknown. */
  readonly totalBytes: number | undefined;
}

const MAX_SPLIT_BYTES = 128 * 2 ** 20;
const MIN_SPLIT_BYTES = 2 ** 20;
/** A worker that finishes early can take another task. More tasks would mean more runs to merge. */
const TASKS_PER_WORKER = 2;
/**
 * With `combine`, every task writes most of the distinct keys again, and the reduce merges them.
 * Below this much input per worker, that costs more than a second task gains.
 */
const SINGLE_TASK_BYTES = 64 * 2 ** 20;

/**
 * Divides a job into tasks.
 *
 * @throws {MapReduceError} `invalid-input`.
 */
export async function planned(job: Job, settings: RunSettings): Promise<JobPlan> {
  const { splits, tasks } = await leavingOut(settings.ownDirectories, () =>
    splitInput(job, settings),
  );
  if (job.copiesRecords) {
    const all = splits.map(({ split }) => split);
    await checkCsvLayouts(job.sources[0]!.input, all, settings);
  }
  const reduces = job.kind === "reduce" ? settings.partitions : 0;
  // Only `byRanges()` is an object. It needs a sample of the keys to choose the boundaries.
  const ranges =
    job.kind === "reduce" && typeof job.partition === "object" && reduces > 1
      ? await sampledRanges(job, splits, settings)
      : undefined;
  const { splitBytes = MAX_SPLIT_BYTES } = settings;
  const joined = joinedSplits(splits, tasks, splitBytes);
  const maps = joined.map(({ source, split }, task) => ({
    kind: "map" as const,
    task,
    source,
    split,
    partitions: reduces,
    ...(ranges && { ranges }),
  }));
  return { maps, reduces, totalBytes: totalBytes(splits) };
}

/** Splits the input, and chooses the minimum number of map tasks that should share it. */
async function splitInput(
  job: Job,
  { splitBytes, workers, signal }: RunSettings,
): Promise<{ readonly splits: readonly SourceSplit[]; readonly tasks: number }> {
  const splits = await splitsOf(job, splitBytes ?? MAX_SPLIT_BYTES, signal);
  const bytes = totalBytes(splits);
  const tasks = workers * tasksPerWorker(job, (bytes ?? Infinity) / workers);
  if (splitBytes !== undefined || splits.length >= tasks || bytes === undefined) {
    return { splits, tasks };
  }
  const smallerSplitBytes = Math.max(MIN_SPLIT_BYTES, Math.ceil(bytes / tasks));
  return { splits: await splitsOf(job, smallerSplitBytes, signal), tasks };
}

function tasksPerWorker(job: Job, bytesPerWorker: number): number {
  const combines = job.kind === "reduce" && job.combine !== undefined;
  return combines && bytesPerWorker <= SINGLE_TASK_BYTES ? 1 : TASKS_PER_WORKER;
}

async function splitsOf(
  job: Job,
  splitBytes: number,
  signal: AbortSignal | undefined,
): Promise<readonly SourceSplit[]> {
  const options = { splitBytes, ...(signal && { signal }) };
  const all: SourceSplit[] = [];
  for (const [source, { input }] of job.sources.entries()) {
    try {
      for (const split of await input.splits(options)) all.push({ source, split });
    } catch (error) {
      if (error instanceof MapReduceError) throw error;
      const message = `an input of job "${job.name}" failed: ${messageOf(error)}`;
      throw new MapReduceError("invalid-input", message, { cause: error });
    }
  }
  return all;
}

function totalBytes(splits: readonly SourceSplit[]): number | undefined {
  let total = 0;
  for (const { split } of splits) {
    if (split.end === null) return undefined;
    total += split.end - split.start;
  }
  return total;
}
