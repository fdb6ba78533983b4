import { ByteSink } from "../codec/bytes.ts";
import type { Emitter } from "../job/define-job.ts";
import type { MapJob, ReduceJob } from "../job/job.ts";
import { MistakeWatch } from "../job/mistake-watch.ts";
import { LineCombiner } from "./line-combiner.ts";
import { mapRecords } from "./map-records.ts";
import { outputToLines } from "./output-to-lines.ts";
import { PairLineWriter } from "./pair-lines.ts";
import { checkShuffleSettings } from "./shuffle-settings.ts";
import { findSource } from "./sources.ts";
import { markedPartitions } from "./streaming-partitions.ts";
import { type StreamingPart, streamingPart, type StreamingTask } from "./streaming-task.ts";

/**
 * The mapper. Reads the split that Hadoop assigned, in the format of the job's input, and writes
 * each pair as a line (see `PairLineWriter`). A job without a reduce function writes its output.
 * With `quorate.map.combine=true`, the mapper also applies the job's `combine`.
 */
export const streamingMap: StreamingPart = streamingPart(async (job, task) => {
  checkShuffleSettings(job, task.conf);
  const source = findSource(job, task.conf);
  if (job.kind === "reduce") await mapToPairs(job, source, task);
  else await mapToOutput(job, source, task);
});

async function mapToPairs(job: ReduceJob, source: number, task: StreamingTask): Promise<void> {
  const { conf, context, output } = task;
  const combiner =
    job.combine && conf.get("quorate.map.combine") === "true"
      ? new LineCombiner(job, job.combine, output.lines)
      : undefined;
  const lines = combiner ? new ByteSink() : output.lines;
  const writer = new PairLineWriter(job, lines, markedPartitions(job, conf));
  const pairs: Emitter<unknown, unknown> = {
    emit: (key, value) => writer.write(key, value),
    emitBytes: (bytes, start, end, value) => writer.writeBytes(bytes, start, end, value),
  };
  const { map } = job.sources[source]!;
  const watch = new MistakeWatch(job, source);
  let hasOutput = false;
  await mapRecords(job, source, task, {
    map(record) {
      const { length } = lines;
      try {
        watch.finishCall(map(record, pairs, context));
        hasOutput ||= lines.length > length;
      } catch (error) {
        lines.length = length;
        throw error;
      }
    },
    commit() {
      combiner?.takeLines(lines);
      return output.isFull;
    },
  });
  combiner?.flush();
  watch.finishAlone(hasOutput);
}

async function mapToOutput(job: MapJob, source: number, task: StreamingTask): Promise<void> {
  const { conf, context, output } = task;
  const writer = outputToLines(job.output, conf, output.lines);
  const staged: unknown[] = [];
  const watch = new MistakeWatch(job, source);
  let hasOutput = false;
  const write = (record: unknown, second?: unknown, third?: unknown): void => {
    watch.checkWrite(record, second, third);
    hasOutput = true;
    // If bad records may be skipped, output waits for `commit`, so that they write nothing.
    if (conf.maxBadRecords > 0) staged.push(record);
    else writer.write(record);
  };
  const { map } = job.sources[source]!;
  await mapRecords(job, source, task, {
    map(record) {
      staged.length = 0;
      watch.finishCall(map(record, write, context));
    },
    commit() {
      for (const record of staged) writer.write(record);
      return output.isFull;
    },
  });
  writer.close();
  watch.finishAlone(hasOutput);
}
