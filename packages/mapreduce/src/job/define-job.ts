import { is, type OptionRules, required } from "@quorate/runtime/options/internal";
import { type Codec, CODEC, ORDERED_CODEC, type OrderedCodec } from "../codec/codec.ts";
import type { Disk } from "../disk/disk.ts";
import type { Input, RecordBatch } from "../input/input.ts";
import { validate } from "../mapreduce-error.ts";
import type { Output } from "../output/output.ts";
import { checkedSources, invalid, JOB_RULES, SYNC_FUNCTION } from "./check-job.ts";
import type { InputRecord } from "./input-record.ts";
import { type Job, marked, type ReduceJob } from "./job.ts";
import type { RangePartition } from "./partitioner.ts";

/**
 * A job with a map and a reduce phase, as in "MapReduce: Simplified Data Processing on Large
 * Clusters" (Dean and Ghemawat, OSDI 2004). `K` and `V` are the types of the intermediate keys and
 * values, `R` is the type of the output records, and `S` is the type of the side data.
 *
 * The functions run in many workers and may run more than once for the same record, so they must
 * depend only on their arguments.
 */
export interface JobDefinition<K, V, R, S = undefined> {
  readonly name: string;
  /** One input, or several inputs that each have their own `map`, as a join needs. */
  readonly input: Input | readonly Source<K, V, S>[];
  /** Loads side data, such as stop words or a lookup table, once in each worker. */
  readonly setup?: () => S | Promise<S>;
  readonly key: OrderedCodec<K>;
  readonly value: Codec<V>;
  /** Called for each record of a split, in order. Omit it if each input has its own `map`. */
  readonly map?: MapFunction<K, V, S>;
  /**
   * Merges two values of the same key before they are sorted, spilled or sent. It may be applied
   * any number of times, so it must be associative and commutative (section 4.3 of the paper).
   */
  readonly combine?: (left: V, right: V) => V;
  /**
   * Selects the 0-based output partition of a key. With `byRanges()`, the concatenated partitions
   * are sorted. The default is a hash of the key's bytes (section 4.1).
   */
  readonly partition?: PartitionFunction<K> | RangePartition;
  /**
   * The order in which `reduce` receives the values of a key. The default is input order. Cannot be
   * used with `combine`, which leaves the order unspecified.
   */
  readonly sort?: ValueOrder<V>;
  /** Called once for each key of a partition, in the order of the encoded keys (section 4.2). */
  readonly reduce: ReduceFunction<K, V, R, S>;
  readonly output: Output<R>;
}

/** Returns an integer from 0 to `partitions - 1`, always the same one for the same key. */
export type PartitionFunction<K> = (key: K, partitions: number) => number;

export interface MapFunction<K, V, S = undefined> {
  (record: InputRecord, pairs: Emitter<K, V>, context: TaskContext<S>): void;
  /**
   * An optional fast path that maps consecutive records, starting at `first`, to the same pairs as
   * individual calls would. Returns the index of the first unmapped record, which is `first` if the
   * fast path does not apply. `eachWord` implements it.
   */
  mapSeveral?(batch: RecordBatch, first: number, pairs: Emitter<K, V>): number;
}

/** `values` is streamed, so it can be iterated only once and only during the call. */
export type ReduceFunction<K, V, R, S = undefined> = (
  key: K,
  values: Iterable<V>,
  write: (record: R) => void,
  context: TaskContext<S>,
) => void;

export interface Source<K, V, S = undefined> {
  readonly input: Input;
  readonly map: MapFunction<K, V, S>;
}

/**
 * Validates a definition and returns a job that runs with `runJob`, on a cluster or on Hadoop.
 *
 * @throws {MapReduceError} `invalid-job`.
 *
 * @example
 * ```ts
 * import { defineJob, textFiles, textLines, uint, utf8 } from "@quorate/mapreduce";
 *
 * export default defineJob({
 *   name: "word count",
 *   input: textLines("books"),
 *   key: utf8, // The codecs of the pairs that `map` emits.
 *   value: uint,
 *   map: (line, pairs) => {
 *     for (const word of line.text().split(" ")) pairs.emit(word, 1);
 *   },
 *   reduce: (word, counts, write) => {
 *     let total = 0;
 *     for (const count of counts) total += count;
 *     write(`${word} ${total}`);
 *   },
 *   output: textFiles(),
 * });
 * ```
 *
 * @see The guide `docs/reference/mapreduce-jobs.md`, which ships with this package.
 */
export function defineJob<K, V, R, S = undefined>(definition: JobDefinition<K, V, R, S>): Job {
  if (definition?.map && !definition.reduce) {
    invalid(`job "${definition.name}" has no reduce; use defineMapJob for a map-only job`);
  }
  const { input, map, ...rest } = validate.options("defineJob", definition, RULES);
  const { combine, partition, sort } = rest;
  if (combine && sort) {
    invalid("a job cannot have both sort and combine, because combine merges the values to sort");
  }
  if (sort && !(typeof sort.by === "function" && ORDERED_CODEC.accepts(sort.codec))) {
    invalid("sort must be the result of sortBy(by, codec), with an ordered codec");
  }
  if (partition && !SYNC_FUNCTION.accepts(partition) && !isRangePartition(partition)) {
    invalid("partition must be a synchronous function or byRanges()");
  }
  const job = { kind: "reduce", ...rest, sources: checkedSources(input, map) };
  return marked(job as unknown as ReduceJob);
}

const RULES: OptionRules<JobDefinition<unknown, unknown, unknown, unknown>> = {
  ...JOB_RULES,
  key: required(ORDERED_CODEC),
  value: required(CODEC),
  combine: SYNC_FUNCTION,
  partition: is.anything,
  sort: is.anything,
  reduce: required(SYNC_FUNCTION),
};

function isRangePartition(partition: unknown): boolean {
  return (partition as Partial<RangePartition>).kind === "ranges";
}

/** Receives the pairs that `map` produces. */
export interface Emitter<K, V> {
  /** Emits a pair. It is encoded or combined before the call returns, so objects can be reused. */
  emit(key: K, value: V): void;
  /**
   * Emits a pair whose key is already encoded in `bytes` from `start` up to `end` (exclusive). This
   * avoids decoding the key and encoding it again.
   */
  emitBytes(bytes: Uint8Array, start: number, end: number, value: V): void;
  /**
   * An optional fast path that emits every word in the range. Returns false, and emits nothing, if
   * it does not apply. Use the exported `emitWords` function, which handles that case.
   */
  emitWords?(text: Uint8Array, start: number, end: number, value: V): boolean;
}

/**
 * A secondary sort, which orders the values of a key by a derived sort key. The sort key is
 * appended to the encoded key, so the regular external sort handles groups of any size.
 */
export interface ValueOrder<V> {
  readonly by: (value: V) => unknown;
  readonly codec: OrderedCodec<unknown>;
}

/**
 * Sorts the values of each key by the result of `by`, in the order of `codec`. The sort is stable.
 *
 * @example `sort: sortBy((visit) => visit.at, descending(float64))`
 */
export function sortBy<V, T>(by: (value: V) => T, codec: OrderedCodec<T>): ValueOrder<V> {
  return { by, codec };
}

/** The last argument of `map` and `reduce`. */
export interface TaskContext<S> {
  /** The value that the job's `setup` returned in this worker. */
  readonly side: S;
  /**
   * Adds `by` (default 1) to a job counter. Only committed attempts contribute to the result, so
   * retries are not counted twice.
   */
  count(name: string, by?: number): void;
  /**
   * The attempt's temporary directory, if the engine provides one.
   *
   * @internal
   */
  readonly scratch?: { readonly disk: Disk; readonly directory: string };
}
