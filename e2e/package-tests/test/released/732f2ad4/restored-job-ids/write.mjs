// Writes the directory `stored`: two queues that were restored from one backup. In `logged` the
// job IDs are only in the log; in `checkpointed` they are also in a checkpoint.
import { createMessageQueue } from "@quorate/message-queue";
import { rmSync } from "node:fs";

const open = (name) => createMessageQueue({ directory: `stored/${name}`, checkpointBytes: 65_536 });
const source = await open("source");
await source.createTopic("mail", { groups: ["senders"] });
await source.topic("mail").publish({ value: "first", jobId: "reminder" });
await source.backup("stored/source/backup");
for (const name of ["logged", "checkpointed"]) {
  const queue = await open(name);
  await queue.restore("stored/source/backup");
  if (name === "checkpointed") await queue.raft.takeSnapshot();
  // The reserve is incompressible filler, which a node creates again.
  rmSync(`stored/${name}/reserve`, { recursive: true });
}
rmSync("stored/source", { recursive: true });
process.exit();
