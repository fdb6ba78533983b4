// A pipeline that crashed after it stored a checkpoint and before its sinks committed.
import { appendFile, mkdir } from "node:fs/promises";
import { createPipeline, fileCheckpoints, runPipeline } from "@quorate/stream";
import { csvRows, filesSource } from "@quorate/stream/files";
import { crashPoint } from "./writing.mjs";

/** Orders 1 to 3 are committed; 4 to 6 are prepared. `createSinks(checkpoints)` returns sinks by id. */
export async function writePipeline(createSinks) {
  const checkpoints = fileCheckpoints({ dir: "stored/checkpoints" });
  const run = (sinks) => {
    const format = csvRows({ fields: { id: "number", dish: "text" } });
    const pipeline = createPipeline();
    const orders = pipeline.from(filesSource({ folder: "stored/input", format })).named("orders");
    for (const [id, sink] of sinks) orders.to(sink, id);
    return runPipeline(pipeline, { checkpoints, checkpointIntervalMs: 3_600_000 }).done;
  };
  await mkdir("stored/input", { recursive: true });
  await appendFile("stored/input/orders.csv", "id,dish\n1,dish 1\n2,dish 2\n3,dish 3\n");
  await run(Object.entries(createSinks(checkpoints)));

  await appendFile("stored/input/orders.csv", "4,dish 4\n5,dish 5\n6,dish 6\n");
  const { reached, hang } = crashPoint();
  const withoutCommit = (sink) => ({
    recover: (...args) => sink.recover(...args),
    open: async (context) => Object.assign(await sink.open(context), { commit: hang }),
  });
  void run(Object.entries(createSinks(checkpoints)).map(([id, sink]) => [id, withoutCommit(sink)]));
  await reached;
}
