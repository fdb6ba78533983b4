// The pipeline that the writer and the test run.
import { join } from "node:path";
import { boundedDisorder, createPipeline, fileCheckpoints, MemorySink, runPipeline, tumbling } from "@quorate/stream";
import { filesSource, jsonLines } from "@quorate/stream/files";

/** Sums the times in a log by windows of 10 ms, which it closes. Returns the new sums. */
export async function sumLog(root) {
  const sink = new MemorySink();
  const pipeline = createPipeline();
  pipeline
    .from(filesSource({ directory: join(root, "logs/app.log"), format: jsonLines() }), {
      watermarks: boundedDisorder((ms) => ms, 100),
    })
    .named("log")
    .keyBy(() => "all")
    .window(tumbling(10))
    .reduce((sum, ms) => sum + ms)
    .named("sums")
    .to(sink, "out");
  const checkpoints = fileCheckpoints({ directory: join(root, "checkpoints") });
  await runPipeline(pipeline, { checkpoints, closeWindowsAtEnd: true }).done;
  return sink.committed;
}
