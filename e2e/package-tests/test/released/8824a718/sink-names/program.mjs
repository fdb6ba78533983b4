// The pipeline that the writer and the test run.
import { join } from "node:path";
import { createPipeline, fileCheckpoints, fromArray, runPipeline } from "@quorate/stream";
import { filesSink } from "@quorate/stream/files";

/** Writes the numbers from 1 to `count`, resuming from the checkpoints in the named directory. */
export async function writeNumbers(root, checkpointsName, count) {
  const pipeline = createPipeline();
  pipeline
    .from(fromArray(Array.from({ length: count }, (_, at) => at + 1)))
    .named("numbers")
    .to(filesSink({ directory: join(root, "output"), encode: String }), "out");
  const checkpoints = fileCheckpoints({ directory: join(root, checkpointsName) });
  await runPipeline(pipeline, { checkpoints }).done;
}
