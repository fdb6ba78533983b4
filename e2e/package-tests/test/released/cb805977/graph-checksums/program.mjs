// The pipeline that the writer and the test run. The checkpoint depends on the text of `STEPS`.
import { join } from "node:path";
import { createPipeline, fileCheckpoints, fromArray, MemorySink, runPipeline } from "@quorate/stream";

const STEPS = { count: (sum) => sum + 1, total: (sum, cents) => sum + cents };

/** Runs the union of an aggregate without a name for each of `steps`, and returns its results. */
export async function summarize(root, orders, steps) {
  const stream = createPipeline().from(fromArray(orders)).keyBy(() => "all");
  const [first, second] = steps.map((name) =>
    stream.aggregate({ create: Number, add: STEPS[name], result: Number }),
  );
  const sink = new MemorySink();
  const checkpoints = fileCheckpoints({ directory: join(root, "checkpoints") });
  await runPipeline(first.union(second).to(sink, "out"), { checkpoints }).done;
  return sink.committed;
}
