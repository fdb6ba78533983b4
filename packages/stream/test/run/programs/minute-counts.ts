import type { FileSystem } from "@quorate/runtime";
import { filesSource, textLines } from "../../../src/files.ts";
import {
  boundedDisorder,
  createPipeline,
  type Pipeline,
  type Sink,
  tumbling,
} from "../../../src/index.ts";

/** Follows the timestamps in `/in`, and counts them per minute. */
export function minuteCounts(
  fileSystem: FileSystem,
  sink: Sink<number>,
  onRecord: (line: string) => void,
): Pipeline {
  const pipeline = createPipeline();
  const options = { directory: "/in", format: textLines(), follow: true, pollMs: 1 };
  pipeline
    .from(filesSource({ ...options, settledAfterMs: Infinity }, { fileSystem }), {
      watermarks: boundedDisorder(Number, 0),
    })
    .named("times")
    .filter((line) => (onRecord(line), true))
    .union(pipeline.from({ open: () => [] }, { watermarks: boundedDisorder<string>(Number, 0) }))
    .named("all")
    .keyBy(() => "all")
    .window(tumbling(60_000))
    .aggregate({ create: () => 0, add: (count) => count + 1, result: (count) => count })
    .named("counts")
    .to(sink, "sink");
  return pipeline;
}
