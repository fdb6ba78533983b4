// Writes the directory `stored`: two queues with the same history. In `logged` it is only in the
// log; in `checkpointed` it is also in a checkpoint. The process dies while a job is running.
import { createMessageQueue } from "@quorate/message-queue";
import { rmSync } from "node:fs";
import { setTimeout } from "node:timers/promises";

const FIFTY_YEARS_MS = 50 * 365 * 86_400_000;

async function write(directory) {
  const queue = await createMessageQueue({ directory, checkpointBytes: 65_536 });
  const { broker } = queue.constructor.partsOf(queue);
  const mail = queue.topic("mail");
  const jobsReach = async (offset, jobs) => {
    for (;;) {
      await setTimeout(100);
      const [position] = await queue.lag("senders");
      if (position.offset === offset && position.jobs === jobs) return;
    }
  };
  const options = { group: "senders", attempts: 1, onWarning() {} };

  await queue.createTopic("mail");
  for (const value of ["discarded", "dead", "retried"])
    await mail.publish({ value, jobId: value, deduplicateForMs: FIFTY_YEARS_MS });
  const failing = mail.work(options, ({ value }) => Promise.reject(new Error(`cannot send ${value}`)));
  await jobsReach(3, 0);
  await failing.stop();
  const ids = {};
  for await (const { id, value } of mail.deadLetters().list()) ids[value] = id;
  await mail.deadLetters().discard(ids.discarded);
  await mail.deadLetters().retry(ids.retried);
  await mail.publish({ value: "delayed", delayMs: FIFTY_YEARS_MS });
  mail.work(options, () => new Promise(() => {}));
  await jobsReach(5, 2);

  // The commands that Kafka's admin requests propose.
  const configChanges = [{ name: "segment.ms", value: "60000" }];
  await broker.command("changeTopic", { name: "mail", configChanges });
  const key = `${(await queue.describeTopic("mail")).id}/0`;
  for (const [group, offset] of [["reset", -1], ["deleted", 2]]) {
    const positions = new Map([[key, { offset, metadata: "" }]]);
    await broker.command("commitOffsets", { group, member: "", instance: null, epoch: -1, positions });
  }
  await broker.command("deleteOffsets", { group: "deleted", keys: [key] });
  await queue.createTopic("gone");
  await queue.deleteTopic("gone");
  return queue;
}

await write("stored/logged");
await (await write("stored/checkpointed")).raft.takeSnapshot();
// The reserve is incompressible filler, which a node creates again.
for (const name of ["logged", "checkpointed"]) rmSync(`stored/${name}/reserve`, { recursive: true });
process.exit();
