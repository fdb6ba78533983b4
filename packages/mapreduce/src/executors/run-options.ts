import { availableParallelism, tmpdir, totalmem } from "node:os";
import { is, type OptionRules, required, type Rule } from "@quorate/runtime/options/internal";
import { MapReduceError, validate } from "../mapreduce-error.ts";
import type { InputSummary } from "./input-summary.ts";
import type { JobProgress } from "./job-progress.ts";

/** Options for running a job on this machine. An unknown option fails with `invalid-job`. */
export interface RunOptions {
  /**
   * The output directory, with `part-00000` and so on, and `_SUCCESS`. It appears atomically when
   * the job is complete.
   */
  readonly output: string;
  /**
   * Files, directories or globs to read instead of the paths of the job's input.
   *
   * @default the job's paths
   */
  readonly input?: string | readonly string[];
  /**
   * Arguments for a module whose default export is a function that returns the job. Every worker
   * calls it with a copy, so they must be JSON values.
   *
   * @default {}
   */
  readonly args?: object;
  /**
   * The number of worker threads, from 1 to 1,024. A job given as an object runs in the calling
   * thread, so its only valid value is 1.
   *
   * @default the number of cores, but at most as many as fit into `memoryBytes`, or 11 without it
   */
  readonly workers?: number;
  /**
   * The memory limit for the process and all its threads: at least 64 MiB plus 40 MiB per worker.
   * Memory that your program already uses, beyond the 64 MiB of an empty process, is not counted.
   *
   * The default grows to at most a quarter of the memory of the machine or container, unless the
   * given `workers` need more.
   *
   * @default 512 MiB, plus up to 112 MiB for each worker after the fourth
   */
  readonly memoryBytes?: number;
  /**
   * The number of reduce tasks and output files, from 1 to 65,536. Ignored without a reduce.
   *
   * @default `workers`
   */
  readonly partitions?: number;
  /**
   * The input of one map task, in bytes: a part of a file, or several small files.
   *
   * @default 1 MiB to 128 MiB, chosen so that every worker gets a task or two
   */
  readonly splitBytes?: number;
  /**
   * Whether to replace an earlier job's output. A non-empty directory that no job wrote is never
   * replaced.
   *
   * @default false
   */
  readonly overwrite?: boolean;
  /**
   * Allows the job to skip up to `limit` bad records: those that cannot be decoded, are too large,
   * or make `map` throw. One more fails the job. `_bad-records.jsonl` in the output lists the first
   * 1,000 of each task.
   *
   * If any were skipped, `runJob` emits the process warning `QUORATE_BAD_RECORDS`. Set `warn:
   * false` if your program reports the result's `total.badRecords` itself.
   *
   * @default { limit: 0, warn: true }
   */
  readonly badRecords?: { readonly limit: number; readonly warn?: boolean };
  /**
   * The maximum size of a record. A longer one is a bad record, and is never fully in memory.
   *
   * @default 16 MiB, or less if a worker has little memory
   */
  readonly maxRecordBytes?: number;
  /**
   * Whether to compress the data passed from map to reduce. Useful on slow disks.
   *
   * @default false
   */
  readonly compressSpills?: boolean;
  /**
   * The parent of the job's temporary directory, which holds the data passed from map to reduce and
   * is removed when the job ends.
   *
   * @default os.tmpdir()
   */
  readonly scratchDirectory?: string;
  /**
   * The maximum number of attempts per task, from 1 to 1,000. A task is not retried after a bad
   * record, a programming error or running out of memory.
   *
   * @default 4
   */
  readonly maxAttempts?: number;
  /**
   * Whether the steps of a chain may share worker threads. Set it to false if the job's module
   * changes a built-in object, for example by wrapping `console.log`.
   *
   * @default true
   */
  readonly reuseThreads?: boolean;
  /** Aborts the job. It then rejects with `aborted` and leaves no files behind. */
  readonly signal?: AbortSignal;
  /** Called periodically and after each task. If it throws, the job fails. */
  readonly onProgress?: (progress: JobProgress) => void;
  /**
   * Called before the first task starts, with a summary of each input. For a chain, these are the
   * inputs of its first job.
   */
  readonly onInput?: (inputs: readonly InputSummary[]) => void;
}

/** `RunOptions` after validation, with all defaults applied. */
export interface RunSettings {
  readonly output: string;
  /** The directories that the run writes in any step. Inputs skip them; see `leavingOut`. */
  readonly ownDirectories: readonly string[];
  readonly input: readonly string[] | undefined;
  readonly args: object | undefined;
  readonly workers: number;
  readonly taskBytes: number;
  readonly partitions: number;
  readonly splitBytes: number | undefined;
  readonly overwrite: boolean;
  readonly maxBadRecords: number;
  readonly warnsOfBadRecords: boolean;
  readonly maxRecordBytes: number;
  readonly compressSpills: boolean;
  readonly scratchDirectory: string;
  readonly maxAttempts: number;
  readonly reuseThreads: boolean;
  readonly signal: AbortSignal | undefined;
  readonly onProgress: ((progress: JobProgress) => void) | undefined;
  readonly onInput: RunOptions["onInput"] | undefined;
}

const MIB = 2 ** 20;
/** Measured on Linux with Node.js 20 to 24: an empty process, and a thread with a small heap. */
const PROCESS_BYTES = 64 * MIB;
const THREAD_BYTES = 32 * MIB;
const MIN_WORKER_BYTES = THREAD_BYTES + 8 * MIB;
const MIN_DEFAULT_BYTES = 512 * MIB;
const DEFAULT_WORKER_BYTES = 112 * MIB;
/** The rest of the machine is for the job's own objects, Parquet pages and other programs. */
const MAX_DEFAULT_SHARE = 0.25;

const PATHS: Rule = {
  expected: "a path or a non-empty array of paths",
  accepts: (value) => {
    const paths: readonly unknown[] = Array.isArray(value) ? value : [value];
    return paths.length > 0 && paths.every(is.nonEmptyString.accepts);
  },
};

const ARGUMENTS: Rule = {
  expected: "an object of JSON values",
  accepts: (value) =>
    isJson(value) && typeof value === "object" && !!value && !Array.isArray(value),
};

/** Whether JSON preserves a value, except for fields that are `undefined`. */
function isJson(value: unknown): boolean {
  if (typeof value !== "object")
    return Number.isFinite(value) || /^(string|boolean)$/.test(typeof value);
  if (value === null) return true;
  if (Array.isArray(value)) return value.every(isJson);
  const prototype: unknown = Object.getPrototypeOf(value);
  const isPlain = prototype === null || Object.getPrototypeOf(prototype) === null;
  return isPlain && Object.values(value).every((field) => field === undefined || isJson(field));
}

export const RUN_RULES: OptionRules<RunOptions> = {
  output: required(is.nonEmptyString),
  input: PATHS,
  args: ARGUMENTS,
  workers: is.integer({ min: 1, max: 1_024 }),
  memoryBytes: is.number({ min: 0, max: Number.MAX_SAFE_INTEGER }),
  partitions: is.integer({ min: 1, max: 65_536 }),
  splitBytes: is.integer({ min: 1 }),
  overwrite: is.boolean,
  badRecords: is.options<NonNullable<RunOptions["badRecords"]>>({
    limit: required(is.integer({ min: 0 })),
    warn: is.boolean,
  }),
  maxRecordBytes: is.integer({ min: 1, max: 2 ** 31 - 1 }),
  compressSpills: is.boolean,
  scratchDirectory: is.nonEmptyString,
  maxAttempts: is.integer({ min: 1, max: 1_000 }),
  reuseThreads: is.boolean,
  signal: is.abortSignal,
  onProgress: is.function,
  onInput: is.function,
};

/**
 * Validates the options and applies the defaults.
 *
 * @param inThisThread Whether the job is an object, which cannot be sent to threads.
 * @throws {MapReduceError} `invalid-job`.
 */
export function validated(
  options: RunOptions,
  inThisThread: boolean,
  cores: number = availableParallelism(),
  machineBytes: number = Math.min(totalmem(), process.constrainedMemory() || Infinity),
): RunSettings {
  const checked = validate.options("runJob", options, RUN_RULES);
  const { output, input, badRecords } = checked;
  const workersBytes = (checked.memoryBytes ?? MIN_DEFAULT_BYTES) - PROCESS_BYTES;
  const workersThatFit = Math.max(1, Math.floor(workersBytes / MIN_WORKER_BYTES));
  const { workers = inThisThread ? 1 : Math.min(cores, workersThatFit) } = checked;
  if (inThisThread && workers > 1) {
    throw new MapReduceError(
      "invalid-job",
      `workers is ${workers}, but a job given as an object runs in one thread; ` +
        "make the job the default export of a module, and pass the module's path",
    );
  }
  if (inThisThread && checked.args) {
    const message = "args is for a job's module, but this job is an object; pass the module's path";
    throw new MapReduceError("invalid-job", message);
  }
  const { memoryBytes = defaultMemoryBytes(workers, machineBytes) } = checked;
  checkMemory(memoryBytes, workers);
  const taskBytes = Math.floor((memoryBytes - PROCESS_BYTES) / workers) - THREAD_BYTES;
  return {
    output,
    ownDirectories: [output],
    input: typeof input === "string" ? [input] : input,
    args: checked.args && (JSON.parse(JSON.stringify(checked.args)) as object),
    workers,
    taskBytes,
    partitions: checked.partitions ?? workers,
    splitBytes: checked.splitBytes,
    overwrite: checked.overwrite ?? false,
    maxBadRecords: badRecords?.limit ?? 0,
    warnsOfBadRecords: badRecords?.warn ?? true,
    maxRecordBytes: checked.maxRecordBytes ?? Math.min(16 * MIB, Math.floor(taskBytes / 8)),
    compressSpills: checked.compressSpills ?? false,
    scratchDirectory: checked.scratchDirectory ?? tmpdir(),
    maxAttempts: checked.maxAttempts ?? 4,
    reuseThreads: checked.reuseThreads ?? true,
    signal: checked.signal,
    onProgress: checked.onProgress,
    onInput: checked.onInput,
  };
}

function defaultMemoryBytes(workers: number, machineBytes: number): number {
  const wanted = PROCESS_BYTES + workers * DEFAULT_WORKER_BYTES;
  const needed = PROCESS_BYTES + workers * MIN_WORKER_BYTES;
  return Math.max(
    MIN_DEFAULT_BYTES,
    Math.min(wanted, MAX_DEFAULT_SHARE * machineBytes),
    Math.min(needed, machineBytes),
  );
}

function checkMemory(memoryBytes: number, workers: number): void {
  const minimum = PROCESS_BYTES + workers * MIN_WORKER_BYTES;
  if (memoryBytes >= minimum) return;
  const parts = `${PROCESS_BYTES / MIB} MiB plus ${MIN_WORKER_BYTES / MIB} MiB per worker`;
  throw new MapReduceError(
    "invalid-job",
    `memoryBytes must be at least ${minimum / MIB} MiB (${parts}), not ${memoryBytes} bytes`,
  );
}
