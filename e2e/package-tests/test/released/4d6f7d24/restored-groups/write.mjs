// Writes the directory `stored`: a backup, and two queues restored from it. In `logged` the
// groups are only in the log; in `checkpointed` they are also in a checkpoint.
import { createMessageQueue } from "@quorate/message-queue";
import { rmSync } from "node:fs";
import { setTimeout } from "node:timers/promises";

const open = (name) => createMessageQueue({ directory: `stored/${name}`, checkpointBytes: 65_536 });
const source = await open("source");
await source.createTopic("mail", { groups: ["senders"] });
const mail = source.topic("mail");
const delayMs = 50 * 365 * 86_400_000;
await mail.publish({ value: "first", jobId: "reminder", replace: true, delayMs });
const worker = mail.work({ group: "late", from: "latest", ordered: true }, () => {});
await setTimeout(2_000);
await worker.stop();
await mail.publish({ value: "second" });
await source.backup("stored/backup");
for (const name of ["logged", "checkpointed"]) {
  const queue = await open(name);
  await queue.restore("stored/backup");
  if (name === "checkpointed") await queue.raft.takeSnapshot();
  // The reserve is incompressible filler, which a node creates again.
  rmSync(`stored/${name}/reserve`, { recursive: true });
}
rmSync("stored/source", { recursive: true });
process.exit();
