// The pipeline that a release's `interrupted-pipeline.mjs` left with an uncommitted checkpoint.
import { appendFile } from "node:fs/promises";
import { join } from "node:path";
import {
  type CheckpointStore,
  createPipeline,
  fileCheckpoints,
  runPipeline,
  type Sink,
} from "@quorate/stream";
import { csvRows, filesSource } from "@quorate/stream/files";

/** Orders 1 to 3 were committed, 4 to 6 were prepared, and `resumePipeline` adds 7. */
export const ORDERS = [1, 2, 3, 4, 5, 6, 7].map((id) => ({ id, dish: `dish ${id}` }));

/** Appends an order to the input and runs the pipeline twice. The second run has nothing to do. */
export async function resumePipeline(
  directory: string,
  createSinks: (checkpoints: CheckpointStore) => Record<string, Sink<(typeof ORDERS)[number]>>,
): Promise<void> {
  const folder = join(directory, "input");
  await appendFile(join(folder, "orders.csv"), "7,dish 7\n");
  for (let run = 0; run < 2; run++) {
    const checkpoints = fileCheckpoints({ directory: join(directory, "checkpoints") });
    const format = csvRows({ fields: { id: "number", dish: "text" } });
    const pipeline = createPipeline();
    const orders = pipeline.from(filesSource({ directory: folder, format })).named("orders");
    for (const [id, sink] of Object.entries(createSinks(checkpoints))) orders.to(sink, id);
    await runPipeline(pipeline, { checkpoints }).done;
  }
}
