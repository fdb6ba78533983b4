/**
 * The Hadoop settings that determine how a job's pairs are sorted and partitioned. The `hadoop`
 * command sets them and every task checks them, because Hadoop reports success when they are wrong.
 */
import type { Job, ReduceJob } from "../job/job.ts";
import { MapReduceError } from "../mapreduce-error.ts";
import type { JobConf } from "./job-conf.ts";
import { hasPartitionField, PARTITION_BYTES } from "./partition-field.ts";

export const KEY_FIELDS = "stream.num.map.output.key.fields";
export const PARTITIONER_OPTIONS = "mapreduce.partition.keypartitioner.options";
export const KEY_FIELD_PARTITIONER = "org.apache.hadoop.mapred.lib.KeyFieldBasedPartitioner";

/** Hadoop parses a combiner's output with the settings for the reducer's output. */
const COMBINER_KEY_FIELDS = "stream.num.reduce.output.key.fields";

/** The number of leading fields that Hadoop must sort by: the key, and any secondary sort key. */
export function keyFields({ sort }: ReduceJob): number {
  return sort ? 2 : 1;
}

/** The options for `KeyFieldBasedPartitioner`, or undefined if the default partitioner works. */
export function partitionerOptions(job: ReduceJob): string | undefined {
  if (hasPartitionField(job)) return `-k1.1,1.${PARTITION_BYTES}`;
  return job.sort ? "-k1,1" : undefined;
}

/** @throws {MapReduceError} `invalid-job`, listing each argument that the command needs. */
export function checkShuffleSettings(job: Job, conf: JobConf): void {
  if (!conf.isHadoop) return;
  const fixes = job.kind === "reduce" ? reduceJobFixes(job, conf) : mapJobFixes(conf);
  if (fixes.length === 0) return;
  throw new MapReduceError(
    "invalid-job",
    `job "${job.name}" would give a wrong result with this Hadoop configuration; ` +
      `use ${fixes.join(" ")}, or generate the command with "quorate-mapreduce hadoop"`,
  );
}

function mapJobFixes({ isStreamingChild, partitions }: JobConf): string[] {
  return isStreamingChild && partitions !== 0 ? ["-numReduceTasks 0"] : [];
}

function reduceJobFixes(job: ReduceJob, conf: JobConf): string[] {
  const fixes: string[] = [];
  const expect = (name: string, value: string, byDefault: string): void => {
    if ((conf.get(name) ?? byDefault) === value) return;
    fixes.push(`-D ${name}=${value === "\t" ? "$'\\t'" : value}`);
  };
  const fields = String(keyFields(job));
  expect(KEY_FIELDS, fields, "1");
  expect("stream.map.output", "text", "text");
  expect("stream.map.output.field.separator", "\t", "\t");
  expect("stream.reduce.input.field.separator", "\t", "\t");
  if (conf.get("stream.combine.streamprocessor") !== undefined) {
    expect(COMBINER_KEY_FIELDS, fields, "1");
    expect("stream.reduce.output", "text", "text");
    expect("stream.reduce.output.field.separator", "\t", "\t");
  }
  const options = partitionerOptions(job);
  if (options !== undefined && conf.partitions > 1) {
    expect(PARTITIONER_OPTIONS, options, "");
    const partitioner =
      conf.get("mapred.partitioner.class") ?? conf.get("mapreduce.job.partitioner.class");
    if (!partitioner?.endsWith(".KeyFieldBasedPartitioner")) {
      fixes.push(`-partitioner ${KEY_FIELD_PARTITIONER}`);
    }
  }
  if (conf.partitions === 0) fixes.push("-numReduceTasks 1 (or more)");
  if (conf.isStreamingChild && conf.get("mapred.reducer.class") === undefined) {
    fixes.push('-reducer "COMMAND"');
  }
  return fixes;
}
