import { checkAborted } from "../check-aborted.ts";
import { ByteSink } from "../codec/bytes.ts";
import type { Codec } from "../codec/codec.ts";
import { endOfEscaped, readEscaped } from "../codec/tuple.ts";
import type { TaskContext } from "../job/define-job.ts";
import type { ReduceJob } from "../job/job.ts";
import { MistakeWatch } from "../job/mistake-watch.ts";
import { MapReduceError } from "../mapreduce-error.ts";
import { type ColumnUse, type RecordWriter, reportOfColumns } from "../output/output.ts";
import { GroupFold } from "../sort/group-fold.ts";
import { GroupedMerge } from "../sort/grouped-merge.ts";
import type { Merge } from "../sort/merge.ts";
import { type MergeOptions, mergeRuns } from "../sort/merge-runs.ts";
import type { TaskReport } from "../task-report.ts";
import { describeKey, isUnwritableRecord, reduceFailure, taskError } from "./task-error.ts";
import { memoryShares, TaskMemory } from "../sort/task-memory.ts";
import {
  type LoadedJob,
  type ReduceWork,
  shuffleCodec,
  TaskCounters,
  type TaskEnvironment,
} from "./task.ts";

/** The task reports progress and checks its signal after about this many pairs. */
const PAIRS_PER_STEP = 50_000;

/**
 * Merges the runs of one partition, calls `reduce` for each key, and writes the partition's part of
 * the output. Only one block of each run is in memory at a time.
 *
 * @throws {MapReduceError} `bad-record` if `reduce` throws; `task-failed`, `no-space`, `aborted`.
 */
export async function runReduceTask(
  { job, side }: LoadedJob<ReduceJob>,
  work: ReduceWork,
  environment: TaskEnvironment,
  outputDirectory: string,
): Promise<TaskReport> {
  const { disk, directory } = environment;
  const counters = new TaskCounters(false);
  let merge: Merge | undefined;
  let out: RecordWriter<unknown> | undefined;
  try {
    merge = mergeRuns(work.segments, mergeOptions(job, environment));
    const columns: ColumnUse = new Map();
    out = job.output.open({ disk, folder: outputDirectory, part: work.task, columns });
    const context = { side, count: counters.count, scratch: { disk, directory } };
    const reducer = new Reducer(job, merge, out, context, environment);
    await reduceAll(reducer, environment);
    out.close();
    return {
      counters: counters.toJSON(),
      recordsIn: reducer.pairs,
      recordsOut: reducer.recordsOut,
      bytesIn: work.segments.reduce((total, { bytes }) => total + bytes, 0),
      bytesOut: out.bytes,
      spills: 0,
      skipped: 0,
      ...reportOfColumns(columns),
      ...reducer.watch.report(reducer.recordsOut > 0),
    };
  } catch (error) {
    out?.abandon();
    throw taskError(error);
  } finally {
    merge?.close();
  }
}

function mergeOptions(
  { combine, value }: ReduceJob,
  { disk, directory, memoryBytes, memory = new TaskMemory(), options }: TaskEnvironment,
): MergeOptions {
  const { pairs, block } = memoryShares(memoryBytes);
  return {
    disk,
    directory,
    memory,
    memoryBytes: pairs,
    blockBytes: block,
    isCompressed: options.compressSpills,
    fold: combine && new GroupFold(value, combine),
  };
}

async function reduceAll(reducer: Reducer, environment: TaskEnvironment): Promise<void> {
  const { signal, onProgress, yieldToEventLoop } = environment;
  let pairs = 0;
  for (let hasMore = true; hasMore;) {
    hasMore = reducer.reduceUpTo(pairs + PAIRS_PER_STEP);
    onProgress?.({ records: reducer.pairs - pairs, bytes: 0 });
    pairs = reducer.pairs;
    await yieldToEventLoop?.();
    checkAborted(signal);
  }
}

/** Calls the job's `reduce` for one key after another. */
class Reducer {
  readonly watch: MistakeWatch;
  readonly #iterable: Iterable<unknown>;
  readonly #job: ReduceJob;
  readonly #groups: GroupedMerge;
  readonly #values: GroupValues<unknown>;
  readonly #context: TaskContext<unknown>;
  readonly #write: (record: unknown) => void;
  readonly #onLargeGroup: TaskEnvironment["onLargeGroup"];
  readonly #scratch = new ByteSink();
  /** The key for which `reduce` is running. */
  #key: unknown;
  #isLargeGroup = false;
  /** An error from writing the output. It fails the task even if `reduce` catches it. */
  #failure: { readonly error: unknown } | undefined;
  recordsOut = 0;

  constructor(
    job: ReduceJob,
    merge: Merge,
    out: RecordWriter<unknown>,
    context: TaskContext<unknown>,
    { onLargeGroup, options }: TaskEnvironment,
  ) {
    this.#job = job;
    this.watch = new MistakeWatch(job);
    this.#onLargeGroup = onLargeGroup;
    this.#groups = new GroupedMerge(merge, {
      groupEnd: job.sort && endOfEscaped,
      onLargeGroup: () => {
        this.#isLargeGroup = true;
        onLargeGroup?.(describeKey(this.#key));
      },
    });
    const codec = shuffleCodec(job, options);
    this.#values = new GroupValues(this.#groups, codec);
    this.#iterable = this.watch.valuesOf(this.#values);
    this.#context = context;
    this.#write = (record, second?: unknown, third?: unknown) => {
      this.watch.checkWrite(record, second, third);
      try {
        out.write(record);
      } catch (error) {
        this.#failure ??= { error: isUnwritableRecord(error) ? withKey(error, this.#key) : error };
        throw error;
      }
      this.recordsOut++;
    };
  }

  /** The number of pairs read or skipped so far. */
  get pairs(): number {
    return this.#groups.pairs;
  }

  /** Reduces whole groups until `pairs` is reached. Returns false after the last group. */
  reduceUpTo(pairs: number): boolean {
    const groups = this.#groups;
    const values = this.#values;
    const { key: codec, sort, reduce } = this.#job;
    while (groups.pairs < pairs) {
      const hasGroup = groups.nextGroup();
      if (this.#isLargeGroup) {
        this.#isLargeGroup = false;
        this.#onLargeGroup?.(undefined);
      }
      if (!hasGroup) return false;
      const { bytes, length } = groups.key;
      const key = sort
        ? readEscaped(codec, bytes, 0, length, this.#scratch)
        : codec.read(bytes, 0, length);
      this.#key = key;
      try {
        this.watch.finishCall(reduce(key, this.#iterable, this.#write, this.#context));
      } catch (error) {
        if (!values.failure && !this.#failure) throw reduceFailure(error, key);
      }
      const failure = values.failure ?? this.#failure;
      if (failure) throw failure.error;
    }
    return true;
  }
}

function withKey(error: MapReduceError, key: unknown): MapReduceError {
  const message = `${error.message} (key ${describeKey(key)})`;
  return new MapReduceError(error.code, message, { cause: error });
}

/** Iterates over the values of the current group, and decodes each on demand. */
class GroupValues<V> implements IterableIterator<V> {
  readonly #groups: GroupedMerge;
  readonly #codec: Codec<V>;
  /** Reused for all values: a consumer reads a result before it requests the next. */
  readonly #result: { done: boolean; value: V } = { done: false, value: undefined as V };
  /** An error from reading the runs. It fails the task even if `reduce` catches it. */
  failure: { readonly error: unknown } | undefined;

  constructor(groups: GroupedMerge, codec: Codec<V>) {
    this.#groups = groups;
    this.#codec = codec;
  }

  [Symbol.iterator](): this {
    return this;
  }

  next(): IteratorResult<V> {
    const groups = this.#groups;
    const result = this.#result;
    try {
      result.done = !groups.next();
    } catch (error) {
      this.failure ??= { error };
      throw error;
    }
    const { bytes, keyEnd, valueEnd } = groups.merge;
    result.value = result.done ? (undefined as V) : this.#codec.read(bytes, keyEnd, valueEnd);
    return result as IteratorResult<V>;
  }
}
