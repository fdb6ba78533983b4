// The pipeline that the writer stops in the middle of its work, and the test resumes.
import { join } from "node:path";
import { csvRows } from "@quorate/records";
import {
  boundedDisorder,
  createPipeline,
  fileCheckpoints,
  fromArray,
  runPipeline,
  tumbling,
} from "@quorate/stream";
import { filesSource } from "@quorate/stream/files";
import { webSink } from "@quorate/stream/streams";

export const NUMBERS = [0, 1, 2, 3, 4, 5, 6, 7];

/**
 * Passes `NUMBERS` to `call` from a file, from a batch that is delivered only once, and from the
 * windows that one watermark fires. `output` has the results by branch.
 */
export function start(directory, batches, call) {
  const pipeline = createPipeline();
  const files = filesSource({ directory: join(directory, "input"), format: csvRows() });
  const branches = {
    file: pipeline.from(files).map(({ n }) => Number(n)),
    batch: pipeline.from({ open: () => batches }),
    windows: pipeline
      .from(fromArray([...NUMBERS, 1_000]), { watermarks: boundedDisorder((n) => n, 100) })
      .filter((n) => n < 1_000)
      .keyBy((n) => n)
      .window(tumbling(100))
      .aggregate({ create: () => 0, add: (_, n) => n, result: (n) => n }),
  };
  const output = {};
  for (const [name, numbers] of Object.entries(branches)) {
    output[name] = [];
    const sink = webSink(new WritableStream({ write: (n) => void output[name].push(n) }));
    numbers.asyncMap(call, { maxInFlight: 1 }).to(sink, name);
  }
  const checkpoints = fileCheckpoints({ directory: join(directory, "checkpoints") });
  return { run: runPipeline(pipeline, { checkpoints }), output };
}
