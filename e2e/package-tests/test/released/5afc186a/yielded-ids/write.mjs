// Writes the directory `stored`: two queues with the same history. In `logged` it is only in the
// log; in `checkpointed` it is also in a checkpoint.
import { createMessageQueue } from "@quorate/message-queue";
import { rmSync } from "node:fs";
import { setTimeout } from "node:timers/promises";

const CENTURY_MS = 100 * 365 * 86_400_000;

/** The job "second" takes its ID from an idle group, and its handler passes it on to "third". */
async function write(directory) {
  const queue = await createMessageQueue({ directory, checkpointBytes: 65_536 });
  await queue.createTopic("mail", { groups: ["renamed", "senders"] });
  const topic = queue.topic("mail");
  const job = { jobId: "report", deduplicateForMs: 1 };
  const worker = topic.work({ group: "senders" }, async ({ value }) => {
    await setTimeout(10);
    if (value === "second") await topic.publish({ ...job, value: "third", delayMs: CENTURY_MS });
  });
  for (const value of ["first", "second"]) {
    await topic.publish({ ...job, value });
    await setTimeout(2_000);
  }
  await worker.stop();
  return queue;
}

await write("stored/logged");
await (await write("stored/checkpointed")).raft.takeSnapshot();
// The reserve is incompressible filler, which a node creates again.
for (const name of ["logged", "checkpointed"]) rmSync(`stored/${name}/reserve`, { recursive: true });
process.exit();
