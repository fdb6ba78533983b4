import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import {
  createPipeline,
  fileCheckpoints,
  fromArray,
  MemorySink,
  runPipeline,
} from "@quorate/stream";
import { lmdbState } from "@quorate/stream/lmdb";

const folder = await mkdtemp(join(tmpdir(), "visits-"));
const visits = new MemorySink<number>();
const pipeline = createPipeline();
pipeline
  .from(fromArray(Array.from({ length: 10_000 }, (_, at) => at % 1_000)))
  .keyBy((user) => user)
  .aggregate({ create: () => 0, add: (count) => count + 1, result: (count) => count })
  .named("visits")
  .to(visits, "counts");
const run = runPipeline(pipeline, {
  checkpoints: fileCheckpoints({ dir: join(folder, "checkpoints") }),
  state: lmdbState({ folder: join(folder, "state"), maxRowsInMemory: 100 }),
});
await run.done;
const { stateRows, stateRowsInMemory } = (await run.metrics()).operators.get("visits") ?? {};
console.log(visits.committed.length, stateRows, stateRowsInMemory); // 10000 1000 100
await rm(folder, { recursive: true });
