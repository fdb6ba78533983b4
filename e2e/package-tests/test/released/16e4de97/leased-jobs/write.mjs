// Writes the directory `stored`: two queues with the same history. In `logged` it is only in the
// log; in `checkpointed` it is also in a checkpoint. The process dies while a worker holds a lease.
import { createMessageQueue } from "@quorate/message-queue";
import { rmSync } from "node:fs";
import { setTimeout } from "node:timers/promises";

const FIFTY_YEARS_MS = 50 * 365 * 86_400_000;

async function write(directory) {
  const queue = await createMessageQueue({ directory, checkpointBytes: 65_536 });
  await queue.createTopic("mail");
  const mail = queue.topic("mail");
  const options = { group: "senders", onWarning() {} };
  const send = ({ value }) => {
    if (value === "running") return new Promise(() => {});
    if (value !== "done") throw new Error(`cannot send ${value}`);
  };
  const jobsReach = async (offset, jobs) => {
    for (;;) {
      await setTimeout(100);
      const [position] = await queue.lag("senders");
      if (position.offset === offset && position.jobs === jobs) return;
    }
  };

  for (const value of ["done", "dead"]) await mail.publish({ value });
  const first = mail.work({ ...options, attempts: 1 }, send);
  await jobsReach(2, 0);
  await first.stop();

  await mail.publish({ value: "retrying" });
  await mail.publish({ value: "delayed", delayMs: FIFTY_YEARS_MS });
  await mail.publish({ value: "running", key: "k" });
  mail.work({ ...options, backoffMs: FIFTY_YEARS_MS, maxBackoffMs: FIFTY_YEARS_MS }, send);
  await jobsReach(5, 3);
  await mail.publish({ value: "unread" });
  return queue;
}

await write("stored/logged");
await (await write("stored/checkpointed")).raft.takeSnapshot();
// The reserve is incompressible filler, which a node creates again.
for (const name of ["logged", "checkpointed"]) rmSync(`stored/${name}/reserve`, { recursive: true });
process.exit();
