/**
 * The streamer: runs a stream pipeline that counts orders as they arrive. Results are committed
 * together with checkpoints, so each order counts exactly once, however often this process crashes.
 */
import { join } from "node:path";
import { lockDirectory } from "@quorate/cluster/internal";
import type { SupervisedProgram } from "@quorate/cluster/app";
import { orderPipeline, reportProgress } from "@quorate/food-ordering/live/internal";
import { makeDirectories } from "@quorate/runtime/internal";
import { fileCheckpoints, runPipeline } from "@quorate/stream";
import { connectEvents } from "./events.ts";
import { shardsOf } from "./routing.ts";
import type { OrderContext } from "./topology.ts";

/** The live counts show the last checkpoint, so this is also their refresh interval. */
const CHECKPOINT_INTERVAL_MS = 1_000;
/** Windows are shown once a second, so no timer needs a finer resolution. */
const TICK_MS = 200;

/** Resumes from the last checkpoint. If the checkpoints are lost, it counts all orders again. */
export async function startLiveCounts(context: OrderContext): Promise<SupervisedProgram> {
  const { directory, coordination } = context;
  await makeDirectories(directory);
  const directoryLock = await lockDirectory(directory);
  const checkpoints = fileCheckpoints({
    directory: join(directory, "checkpoints"),
    // Encrypts the checkpoints if the cluster has keys.
    fileSystem: await context.files(),
  });
  const { stores } = shardsOf(context);
  const events = await connectEvents(context, stores);
  const pipeline = orderPipeline({ stores, counts: coordination, checkpoints, events });
  const run = runPipeline(pipeline, {
    checkpoints,
    checkpointIntervalMs: CHECKPOINT_INTERVAL_MS,
    tickMs: TICK_MS,
    onRestart: context.warn,
  });
  run.done.catch(context.fail);
  // `quorate status` shows the latest checkpoint and the watermark of the operator "minutes".
  void reportProgress(run, "minutes", context.report, context.signal);
  return {
    stop: async () => {
      await run.cancel();
      await directoryLock[Symbol.asyncDispose]();
    },
  };
}
