// The pipeline that the writer and the test run.
import { join } from "node:path";
import { createPipeline, fileCheckpoints, fromArray, MemorySink, runPipeline } from "@quorate/stream";

const AMOUNTS = { count: () => 1, total: (cents) => cents };

/** Runs an aggregate without a name for each of `sinks`, and a join. Returns their last results. */
export async function summarize(root, orders, sinks, keyOf = Number) {
  const pipeline = createPipeline();
  const stream = pipeline.from(fromArray(orders));
  const outputs = sinks.map((id) => {
    const sink = new MemorySink();
    const add = (sum, cents) => sum + AMOUNTS[id](cents);
    stream.keyBy(() => "all").aggregate({ create: () => 0, add, result: Number }).to(sink, id);
    return sink;
  });
  stream.keyBy(keyOf).tableJoin(stream.keyBy(keyOf), () => 1).named("pairs");
  const checkpoints = fileCheckpoints({ directory: join(root, "checkpoints") });
  await runPipeline(pipeline, { checkpoints }).done;
  return outputs.map((sink) => sink.committed.at(-1));
}
