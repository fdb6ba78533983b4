import { keyCollector } from "../executors/sample-ranges.ts";
import { rangesOf } from "../job/partitioner.ts";
import { MapReduceError } from "../mapreduce-error.ts";
import { mapRecords } from "./map-records.ts";
import { findSource } from "./sources.ts";
import { requireReduce, type StreamingPart, streamingPart } from "./streaming-task.ts";

/** Further keys of the sample are ignored. */
const MAX_SAMPLE_KEYS = 1_000_000;

/**
 * Computes the key ranges of a job with `byRanges()` from the sample on `stdin`. Writes the first
 * key of each partition except the first, as a JSON array that mappers read from `quorate.ranges`.
 */
export const streamingRanges: StreamingPart = streamingPart(async (given, task) => {
  const job = requireReduce(given);
  if (typeof job.partition !== "object") {
    const message = `job "${job.name}" has no key ranges, because it does not use byRanges()`;
    throw new MapReduceError("invalid-job", message);
  }
  const keys: Uint8Array[] = [];
  const source = findSource(job, task.conf);
  const pairs = keyCollector(job, keys, MAX_SAMPLE_KEYS);
  const context = { side: task.context.side, count: () => {} };
  const { map } = job.sources[source]!;
  await mapRecords(job, source, task, {
    map: (record) => map(record, pairs, context),
    commit: () => false,
  });
  const ranges = rangesOf(keys, task.conf.partitions);
  const encoded = ranges.map((key) => Buffer.from(key).toString("base64"));
  const line = Buffer.from(`${JSON.stringify(encoded)}\n`);
  task.output.lines.append(line, 0, line.length);
});
