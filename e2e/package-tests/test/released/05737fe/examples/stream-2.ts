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

const dir = await mkdtemp(join(tmpdir(), "checkpoints-"));
const totals = new MemorySink<number>();
for (const values of [
  [1, 2, 3],
  [1, 2, 3, 4, 5], // the source as the second run finds it: two are new
]) {
  const pipeline = createPipeline();
  pipeline
    .from(fromArray(values))
    .named("values")
    .keyBy(() => "all")
    .reduce((sum, value) => sum + value)
    .named("sum")
    .to(totals, "totals");
  await runPipeline(pipeline, { checkpoints: fileCheckpoints({ dir }) }).done;
}
console.log(totals.committed); // [1, 3, 6, 10, 15]
await rm(dir, { recursive: true });
