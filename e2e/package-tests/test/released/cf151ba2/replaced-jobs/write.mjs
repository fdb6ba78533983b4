// Writes the directory `stored`: two queues with the same history, and a backup of it. In `logged`
// it is only in the log; in `checkpointed` it is also in a checkpoint.
import { createMessageQueue } from "@quorate/message-queue";
import { rmSync } from "node:fs";

async function write(directory) {
  const queue = await createMessageQueue({ directory, checkpointBytes: 65_536 });
  await queue.createTopic("mail", { groups: ["senders"] });
  const mail = queue.topic("mail");
  for (const value of ["done", "dead", "abandoned"])
    await mail.publish({ value, jobId: value, deduplicateForMs: 1 });
  const worker = mail.work({ group: "senders", attempts: 1, stopTimeoutMs: 100 }, ({ value }) => {
    if (value === "dead") throw new Error("cannot send");
    return value === "abandoned" ? worker.stop() : undefined;
  });
  await worker.done;
  for (const value of ["first", "second", "third"])
    await mail.publish({ value, jobId: "reminder", replace: true, deduplicateForMs: 1 });
  return queue;
}

await (await write("stored/logged")).backup("stored/backup");
await (await write("stored/checkpointed")).raft.takeSnapshot();
// The reserve is incompressible filler, which a node creates again.
for (const name of ["logged", "checkpointed"]) rmSync(`stored/${name}/reserve`, { recursive: true });
process.exit();
