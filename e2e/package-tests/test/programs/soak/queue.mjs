import { createMessageQueue } from "@quorate/message-queue";
import { systemClock } from "@quorate/runtime";
import { committed, namesOf, until } from "./steps.mjs";

const OPTIONS = {
  directory: "queue",
  checkpointBytes: 8_192,
  segmentBytes: 4_096,
  cleanEveryMs: 50,
};

/** Topics, groups and consumers come and go. */
export async function topics() {
  const queue = await createMessageQueue(OPTIONS);
  return {
    async cycle(id) {
      const name = `name-${id}`;
      await queue.createTopic(name, { partitions: 2 });
      const topic = queue.topic(name);
      await committed(topic.publish({ value: "soup".repeat(250), jobId: name }));
      for await (const batch of topic.subscribe({ group: name })) {
        await batch.commit();
        break;
      }
      await queue.deleteGroup(name);
      await queue.deleteTopic(name);
    },
  };
}

/** Delayed jobs with new IDs and keys pass through one worker, and each fails once. */
export async function jobs() {
  let skippedMs = 0;
  const clock = { ...systemClock, wallTime: () => systemClock.wallTime() + skippedMs };
  const queue = await createMessageQueue(OPTIONS, { clock });
  await queue.createTopic("jobs", { retention: { bytes: 4_096 }, groups: ["workers"] });
  const topic = queue.topic("jobs");
  const pending = new Set();
  topic.work({ group: "workers", concurrency: 30, backoffMs: 1, onWarning() {} }, (job) => {
    if (job.attempt === 1) throw new Error("the first attempt fails");
    pending.delete(job.value);
  });
  function publish(key) {
    pending.add(key);
    return committed(
      topic.publish({ key, value: key, jobId: key, delayMs: 1, deduplicateForMs: 1 }),
    );
  }
  return {
    async cycle(id) {
      await Promise.all(namesOf(id, 30).map(publish));
      await until(() => pending.size === 0);
      skippedMs += 20_000; // Expired IDs are removed once a minute.
    },
  };
}
