import { readFileSync } from "node:fs";
import { messageOf } from "@quorate/runtime/options/internal";
import type { ReduceJob } from "../job/job.ts";
import { type Partitioner, partitionerOf } from "../job/partitioner.ts";
import { MapReduceError } from "../mapreduce-error.ts";
import type { JobConf } from "./job-conf.ts";
import { hasPartitionField, PartitionField } from "./partition-field.ts";

/** Computes and encodes the partition that a mapper writes before each key. */
export interface MarkedPartitions {
  readonly partitioner: Partitioner;
  readonly field: PartitionField;
}

/**
 * Returns undefined for a job without `partition`, whose keys Hadoop hashes.
 *
 * @throws {MapReduceError} `invalid-job` if a job with `byRanges()` has no valid ranges.
 */
export function markedPartitions(job: ReduceJob, conf: JobConf): MarkedPartitions | undefined {
  if (!hasPartitionField(job)) return undefined;
  const { partitions } = conf;
  const field = new PartitionField(partitions);
  const isByRanges = typeof job.partition === "object" && partitions > 1;
  const ranges = isByRanges ? readRanges(job, conf) : [];
  if (ranges.length >= partitions) {
    throw new MapReduceError(
      "invalid-job",
      `the key ranges were sampled for ${ranges.length + 1} reducers, but the job has ` +
        `${partitions}; sample them again with --partitions ${partitions}`,
    );
  }
  return { field, partitioner: partitionerOf(job, partitions, ranges) };
}

/** Reads the ranges that are embedded in a packaged job, or the output of `streaming ranges`. */
function readRanges({ name }: ReduceJob, conf: JobConf): readonly Uint8Array[] {
  const path = conf.get("quorate.ranges");
  const embedded = conf.get("quorate.ranges.json");
  if (path === undefined && embedded === undefined) {
    throw new MapReduceError(
      "invalid-job",
      `job "${name}" uses byRanges() and needs key ranges; package it with "quorate-mapreduce ` +
        'hadoop", or run "quorate-mapreduce streaming ranges" and set -D quorate.ranges=ranges.json',
    );
  }
  try {
    const ranges = JSON.parse(path === undefined ? embedded! : readFileSync(path, "utf8"));
    return (ranges as readonly string[]).map((key) => Buffer.from(key, "base64"));
  } catch (cause) {
    const message = `cannot read the key ranges from ${path}: ${messageOf(cause)}`;
    throw new MapReduceError("invalid-job", message, { cause });
  }
}
