// Writes the directory `stored`: two queues with the same history, and a backup of it. In `logged`
// it is only in the log; in `checkpointed` it is also in a checkpoint. The group is at its limit of
// unfinished jobs, and the process dies while an ordered worker holds a lease.
import { createMessageQueue } from "@quorate/message-queue";
import { rmSync } from "node:fs";

const FIFTY_YEARS_MS = 50 * 365 * 86_400_000;

async function write(directory) {
  const queue = await createMessageQueue({ directory, checkpointBytes: 65_536 });
  queue.constructor.partsOf(queue).broker.maxUnfinishedJobs = 2;
  await queue.createTopic("mail", { groups: ["senders"] });
  const mail = queue.topic("mail");
  let onStart;
  const options = { group: "senders", ordered: true, sessionTimeoutMs: 2_000 };
  mail.work(options, ({ value }) => {
    onStart();
    return value === "running" ? new Promise(() => {}) : undefined;
  });
  for (const value of ["done", "done", "done", "running"]) {
    await mail.publish({ value: "reminder", delayMs: FIFTY_YEARS_MS, maxLag: 10 });
    const started = new Promise((resolve) => (onStart = resolve));
    await mail.publish({ value, key: "k" });
    await started;
  }
  await mail.jobs({ group: "senders" }).cancel(await mail.publish({ value: "cancelled", key: "k" }));
  await mail.publish({ value: "next", key: "k" });
  return queue;
}

await (await write("stored/logged")).backup("stored/backup");
await (await write("stored/checkpointed")).raft.takeSnapshot();
// The reserve is incompressible filler, which a node creates again.
for (const name of ["logged", "checkpointed"]) rmSync(`stored/${name}/reserve`, { recursive: true });
process.exit();
