import { ByteSink } from "../codec/bytes.ts";
import { endOfEscaped, readEscaped } from "../codec/tuple.ts";
import type { ReduceJob } from "../job/job.ts";
import type { RecordWriter } from "../output/output.ts";
import { GroupFold } from "../sort/group-fold.ts";
import { GroupedMerge } from "../sort/grouped-merge.ts";
import type { Merge } from "../sort/merge.ts";
import { mergeRuns } from "../sort/merge-runs.ts";
import { checkAborted } from "../check-aborted.ts";
import { reduceFailure, taskError } from "./task-error.ts";
import {
  type LoadedJob,
  type ReduceWork,
  TaskCounters,
  type TaskEnvironment,
  type TaskReport,
} from "./task.ts";
import { memoryShares } from "./task-memory.ts";
import type { Codec } from "../codec/codec.ts";
import type { RunReader } from "../sort/run-reader.ts";

/**
 * Merges the runs of one partition, and writes what the job's reduce makes of each key as the
 * partition's part of the output. One pair at a time is in memory, and a block of each run.
 *
 * @throws {MapReduceError} `task-failed`, also for what reduce throws; `no-space`, `aborted`.
 */
export async function runReduceTask(
  { job, side }: LoadedJob<ReduceJob>,
  work: ReduceWork,
  environment: TaskEnvironment,
  outputFolder: string,
): Promise<TaskReport> {
  const { disk } = environment;
  const counters = new TaskCounters(false);
  let merge: Merge | undefined;
  let out: RecordWriter<unknown> | undefined;
  try {
    merge = mergeRuns(work.segments, mergeOptions(job, environment));
    out = job.output.open({ disk, folder: outputFolder, part: work.task });
    const context = { side, count: counters.count, scratch: { disk, folder: environment.folder } };
    const reducer = new Reducer(job, merge, out, context);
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
  { disk, folder, memoryBytes, options }: TaskEnvironment,
): Parameters<typeof mergeRuns>[1] {
  const { pairs, block } = memoryShares(memoryBytes);
  return {
    disk,
    folder,
    memoryBytes: pairs,
    blockBytes: block,
    isCompressed: options.compressSpills,
    fold: combine && new GroupFold(value, combine),
  };
}

/** Pairs between two looks at what else there is to do. */
const PAIRS_AT_ONCE = 50_000;

async function reduceAll(reducer: Reducer, environment: TaskEnvironment): Promise<void> {
  const { signal, onProgress, breathe } = environment;
  let pairs = 0;
  for (let isMore = true; isMore;) {
    isMore = reducer.reduceUpTo(pairs + PAIRS_AT_ONCE);
    onProgress?.({ records: reducer.pairs - pairs, bytes: 0 });
    pairs = reducer.pairs;
    await breathe?.();
    checkAborted(signal);
  }
}

/** Calls the job's reduce with one key after the other. */
class Reducer {
  readonly #job: ReduceJob;
  readonly #groups: GroupedMerge;
  readonly #values: GroupValues<unknown>;
  readonly #context: Parameters<ReduceJob["reduce"]>[3];
  readonly #write: (record: unknown) => void;
  readonly #scratch = new ByteSink();
  #failure: { readonly error: unknown } | undefined;
  recordsOut = 0;

  constructor(
    job: ReduceJob,
    merge: Merge,
    out: RecordWriter<unknown>,
    context: Parameters<ReduceJob["reduce"]>[3],
  ) {
    this.#job = job;
    this.#groups = new GroupedMerge(merge, job.sort && endOfEscaped);
    this.#values = new GroupValues(this.#groups, job.value);
    this.#context = context;
    this.#write = (record) => {
      try {
        out.write(record);
      } catch (error) {
        this.#failure ??= { error };
        throw error;
      }
      this.recordsOut++;
    };
  }

  /** Pairs that were gone through. */
  get pairs(): number {
    return this.#groups.pairs;
  }

  /** Ends with the group that has that pair; false after the last group. */
  reduceUpTo(pairs: number): boolean {
    while (this.#groups.pairs < pairs) {
      if (!this.#groups.nextGroup()) return false;
      this.#reduceGroup();
      if (this.#values.failure) throw this.#values.failure.error;
      if (this.#failure) throw this.#failure.error;
    }
    return true;
  }

  #reduceGroup(): void {
    const { bytes, length } = this.#groups.key;
    const { key: codec, sort, reduce } = this.#job;
    const key = sort
      ? readEscaped(codec, bytes, 0, length, this.#scratch)
      : codec.read(bytes, 0, length);
    try {
      reduce(key, this.#values, this.#write, this.#context);
    } catch (error) {
      if (this.#failure || this.#values.failure) throw error;
      throw reduceFailure(error, key);
    }
  }
}

/** The values of one group after the other, each decoded when it is asked for. */
class GroupValues<V> implements Iterable<V>, Iterator<V> {
  readonly #groups: GroupedMerge;
  readonly #codec: Codec<V>;
  /** One for all: whoever goes through values looks at it before the next. */
  readonly #result: { done: boolean; value: V } = { done: false, value: undefined as V };

  /** What went wrong in reading: the job's own code may have caught it. */
  failure: { readonly error: unknown } | undefined;

  constructor(groups: GroupedMerge, codec: Codec<V>) {
    this.#groups = groups;
    this.#codec = codec;
  }

  [Symbol.iterator](): Iterator<V> {
    return this;
  }

  next(): IteratorResult<V> {
    const pair = this.#step();
    const result = this.#result;
    result.done = pair === undefined;
    result.value = pair
      ? this.#codec.read(pair.bytes, pair.keyEnd, pair.valueEnd)
      : (undefined as V);
    return result as IteratorResult<V>;
  }

  #step(): RunReader | undefined {
    try {
      return this.#groups.next();
    } catch (error) {
      this.failure ??= { error };
      throw error;
    }
  }
}
