import { compareBytes } from "../codec/bytes.ts";
import { MapReduceError } from "../mapreduce-error.ts";
import { hashBytes, partitionOf } from "./hash.ts";
import type { ReduceJob } from "./job.ts";

/** Range partitioning: key ranges of similar size, estimated from a sample of the input. */
export interface RangePartition {
  readonly kind: "ranges";
}

/**
 * Partitions keys by range, so that the concatenated output parts are sorted. Before the job
 * starts, about 10,000 records from across the input are mapped to choose ranges of similar size.
 */
export function byRanges(): RangePartition {
  return { kind: "ranges" };
}

/**
 * Returns the first key of every partition except partition 0. If the sample has too few distinct
 * keys, fewer are returned and the last partitions stay empty.
 */
export function rangesOf(sample: readonly Uint8Array[], partitions: number): Uint8Array[] {
  const sorted = [...sample].sort(compare);
  const ranges: Uint8Array[] = [];
  for (let partition = 1; partition < partitions && sorted.length > 0; partition++) {
    const key = sorted[Math.floor((partition * sorted.length) / partitions)]!;
    const last = ranges.at(-1);
    if (!last || compare(last, key) < 0) ranges.push(key);
  }
  return ranges;
}

/** Returns a key's partition: the number of ranges that start at or before the key. */
function rangeOf(
  ranges: readonly Uint8Array[],
  bytes: Uint8Array,
  start: number,
  end: number,
): number {
  let low = 0;
  let high = ranges.length;
  while (low < high) {
    const middle = (low + high) >> 1;
    const range = ranges[middle]!;
    if (compareBytes(range, 0, range.length, bytes, start, end) <= 0) low = middle + 1;
    else high = middle;
  }
  return low;
}

function compare(left: Uint8Array, right: Uint8Array): number {
  return compareBytes(left, 0, left.length, right, 0, right.length);
}

/** Returns the partition of an encoded key. */
export type Partitioner = (bytes: Uint8Array, start: number, end: number) => number;

/**
 * Creates the partitioner of a job.
 *
 * @param ranges The result of `rangesOf`, if the job is partitioned by ranges.
 */
export function partitionerOf(
  { key, partition }: ReduceJob,
  partitions: number,
  ranges: readonly Uint8Array[],
): Partitioner {
  if (partitions === 1) return () => 0;
  if (!partition) {
    return (bytes, start, end) => partitionOf(hashBytes(bytes, start, end), partitions);
  }
  if (typeof partition !== "function") {
    return (bytes, start, end) => rangeOf(ranges, bytes, start, end);
  }
  return (bytes, start, end) => {
    const number = partition(key.read(bytes, start, end), partitions);
    if (Number.isInteger(number) && number >= 0 && number < partitions) return number;
    throw new MapReduceError(
      "invalid-job",
      `partition returned ${number}; it must be an integer from 0 to ${partitions - 1}`,
    );
  };
}
