// Writes the directory `stored`: two queues with the same history. In `logged` it is only in the
// log; in `checkpointed` it is also in a checkpoint.
import { createMessageQueue } from "@quorate/message-queue";
import { rmSync } from "node:fs";
import { setTimeout } from "node:timers/promises";

const CENTURY_MS = 100 * 365 * 86_400_000;

async function write(directory) {
  const queue = await createMessageQueue({ directory, checkpointBytes: 65_536 });
  for (const name of ["mail", "keyed"]) {
    await queue.createTopic(name, { groups: ["senders"] });
    const topic = queue.topic(name);
    const job = { jobId: "reminder", delayMs: CENTURY_MS, deduplicateForMs: 1 };
    for (const value of ["first", "duplicate"]) {
      await topic.publish({ ...job, value, ...(name === "keyed" && { key: "ada" }) });
      await setTimeout(10);
    }
    const worker = topic.work({ group: "senders" }, () => {});
    await setTimeout(200);
    await worker.stop();
  }
  return queue;
}

await write("stored/logged");
await (await write("stored/checkpointed")).raft.takeSnapshot();
// The reserve is incompressible filler, which a node creates again.
for (const name of ["logged", "checkpointed"]) rmSync(`stored/${name}/reserve`, { recursive: true });
process.exit();
