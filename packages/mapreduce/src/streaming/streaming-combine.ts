import { LineCombiner } from "./line-combiner.ts";
import { checkShuffleSettings } from "./shuffle-settings.ts";
import {
  readPairLines,
  requireReduce,
  type StreamingPart,
  streamingPart,
} from "./streaming-task.ts";

const NEWLINE = Uint8Array.of(0x0a);

/**
 * The combiner. Merges the mapper's sorted lines that have the same key with the job's `combine`.
 * If the job has none, the lines pass through unchanged.
 */
export const streamingCombine: StreamingPart = streamingPart(async (given, task) => {
  const job = requireReduce(given);
  checkShuffleSettings(job, task.conf);
  const { output } = task;
  const combiner = job.combine && new LineCombiner(job, job.combine, output.lines);
  for await (const { bytes, starts, ends, count } of readPairLines(task)) {
    const buffer = Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length);
    for (let index = 0; index < count; index++) {
      if (combiner) {
        combiner.add(buffer, starts[index]!, ends[index]!);
      } else {
        output.lines.append(bytes, starts[index]!, ends[index]!);
        output.lines.append(NEWLINE, 0, 1);
      }
      if (output.isFull) await output.flush();
    }
  }
  combiner?.flush();
});
