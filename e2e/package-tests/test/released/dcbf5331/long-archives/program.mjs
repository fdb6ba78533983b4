// The pipeline that the writer and the test run.
import { join } from "node:path";
import { createPipeline, fileCheckpoints } from "@quorate/stream";
import { filesSource, textLines } from "@quorate/stream/files";

/** Returns the lines that are new since the last checkpoint. */
export function readLogs(root) {
  const matches = (name) => name.endsWith(".log");
  const source = filesSource({ directory: join(root, "logs"), matches, format: textLines() });
  const checkpoints = fileCheckpoints({ directory: join(root, "checkpoints") });
  return Array.fromAsync(createPipeline().from(source).named("logs").results({ checkpoints }));
}
