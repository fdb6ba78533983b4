// A queue whose process dies while a job runs. It also has a dead letter, a job that waits for a
// retry, a compacted topic and a subscriber's position, partly in a checkpoint and partly in the log.
import { createMessageQueue } from "@quorate/message-queue";
import { setTimeout } from "node:timers/promises";

const queue = await createMessageQueue({ directory: "stored/queue", checkpointBytes: 4_096 });
await queue.createTopic("prices", { retention: { byKey: true } });
const prices = queue.topic("prices");
for (let value = 0; value < 60; value++) await prices.publish({ key: `dish-${value % 3}`, value });
for await (const batch of prices.subscribe({ group: "menu" })) {
  await batch.commit();
  break;
}

await queue.createTopic("mail");
const mail = queue.topic("mail");
const jobsReach = async (offset, jobs) => {
  for (;;) {
    await setTimeout(100);
    const [position] = await queue.lag("senders");
    if (position.offset === offset && position.jobs === jobs) return;
  }
};
const send = ({ value }) => {
  if (value === "running") return new Promise(() => {});
  if (value !== "done") throw new Error(`cannot send ${value}`);
};
const options = { group: "senders", onWarning() {} };

for (const value of ["done", "dead"]) await mail.publish({ value });
const first = mail.work({ ...options, attempts: 1 }, send);
await jobsReach(2, 0);
await first.stop();

for (const value of ["retrying", "running"]) await mail.publish({ value });
mail.work({ ...options, backoffMs: 1e13, maxBackoffMs: 1e13 }, send);
await jobsReach(4, 2);
await mail.publish({ value: "unread" });
process.exit();
