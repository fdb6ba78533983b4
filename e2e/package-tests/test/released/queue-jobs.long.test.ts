import { join } from "node:path";
import { createMessageQueue } from "@quorate/message-queue";
import { describe, expect, it, vi } from "vitest";
import { releases, storedData } from "./releases.ts";

async function all(items) {
  const found = [];
  for await (const item of items) found.push(item);
  return found;
}

/** Runs a worker until its group has `left` jobs, and returns the values that it processed. */
async function runJobs(queue, left) {
  const values = [];
  const worker = queue
    .topic("mail")
    .work({ group: "senders" }, ({ value }) => void values.push(value));
  await vi.waitFor(async () => expect(await queue.lag("senders")).toMatchObject([{ lag: left }]), {
    timeout: 60_000,
  });
  await worker.stop();
  return values.toSorted((a, b) => a.localeCompare(b));
}

describe.each(releases("queue-jobs"))(
  "a queue that $release left with a running job",
  (recording) => {
    it("resumes its jobs, and has a dead letter that can be retried", async () => {
      await using queue = await createMessageQueue({
        directory: join(await storedData(recording), "queue"),
      });
      const deadLetters = queue.topic("mail").deadLetters();
      expect(await all(deadLetters.list())).toMatchObject([
        { value: "dead", group: "senders", attempts: 1, error: "Error: cannot send dead" },
      ]);
      expect(await deadLetters.retry("all")).toEqual({ resolved: 1, skipped: [] });
      expect(await runJobs(queue, 1)).toEqual(["dead", "running", "unread"]);
      expect(await queue.lag("menu")).toMatchObject([{ offset: 60, lag: 0 }]);
      expect((await all(queue.topic("prices").read())).at(-1)).toMatchObject({ value: 59 });
    });
  },
);

describe.each(releases("managed-jobs"))(
  "a queue with job IDs, written by $release",
  (recording) => {
    it.each(["logged", "checkpointed"])("has its complete %s state", async (name) => {
      await using queue = await createMessageQueue({
        directory: join(await storedData(recording), name),
      });
      const mail = queue.topic("mail");
      expect(await mail.publish({ value: 0, jobId: "dead" })).toMatchObject({
        offset: 1,
        duplicate: true,
      });
      expect(await all(mail.deadLetters().list())).toMatchObject([
        { value: "dead", stack: expect.stringContaining("cannot send dead") },
      ]);
      expect(await runJobs(queue, 1)).toEqual(["retried"]);
      expect(await queue.lag("reset")).toMatchObject([{ offset: 5 }]);
      expect(await queue.lag("deleted")).toEqual([]);
      const { topics } = queue.constructor.partsOf(queue).broker.state;
      expect([...topics.keys()]).toEqual(["mail", "mail.dead"]);
      expect(topics.get("mail").kafkaConfigs.get("segment.ms")).toBe("60000");
    });
  },
);

describe.each(releases("leased-jobs"))(
  "a queue with leased jobs, written by $release",
  (recording) => {
    it.each(["logged", "checkpointed"])("has its complete %s state", async (name) => {
      await using queue = await createMessageQueue({
        directory: join(await storedData(recording), name),
      });
      expect(await all(queue.topic("mail").deadLetters().list())).toMatchObject([
        { value: "dead" },
      ]);
      expect(await runJobs(queue, 2)).toEqual(["running", "unread"]);
    });
  },
);

describe.each(releases("controlled-jobs"))(
  "a queue with ordered, cancelled and deferred jobs, written by $release",
  (recording) => {
    it.each(["logged", "checkpointed", "backup"])("has its complete state: %s", async (name) => {
      const path = join(await storedData(recording), name);
      await using queue = await createMessageQueue(name === "backup" ? {} : { directory: path });
      if (name === "backup") await queue.restore(path);
      expect(await runJobs(queue, 4)).toEqual(["next", "running"]);
      const counts = await queue.topic("mail").jobs({ group: "senders" }).counts();
      expect(counts).toMatchObject({ delayed: 4, waiting: 0 });
    });
  },
);

describe.each(releases("replaced-jobs"))(
  "a queue with replaced jobs, written by $release",
  (recording) => {
    it.each(["logged", "checkpointed", "backup"])(
      "runs only the last version: %s",
      async (name) => {
        const path = join(await storedData(recording), name);
        await using queue = await createMessageQueue(name === "backup" ? {} : { directory: path });
        if (name === "backup") await queue.restore(path);
        expect(await queue.topic("mail").jobs({ group: "senders" }).get("reminder")).toMatchObject({
          value: "third",
        });
        expect(await runJobs(queue, 0)).toEqual(["abandoned", "third"]);
      },
    );

    it.each(["logged", "checkpointed"])("has its %s IDs and results", async (name) => {
      await using queue = await createMessageQueue({
        directory: join(await storedData(recording), name),
      });
      const mail = queue.topic("mail");
      const get = (offset) => mail.jobs({ group: "senders" }).get({ partition: 0, offset });
      expect([await get(0), await get(1)]).toMatchObject([
        { deadLettered: false },
        { deadLettered: true },
      ]);
      const replace = (jobId) => mail.publish({ value: "new", jobId, replace: true });
      expect(await replace("reminder")).toMatchObject({ replaced: true });
      expect(await replace("abandoned")).toMatchObject({ duplicate: true });
    });
  },
);

describe.each(releases("restored-job-ids"))(
  "a restored queue, written by $release",
  (recording) => {
    it.each(["logged", "checkpointed"])("has its %s job IDs", async (name) => {
      await using queue = await createMessageQueue({
        directory: join(await storedData(recording), name),
      });
      expect(await queue.topic("mail").jobs({ group: "senders" }).cancel("reminder")).toBe(
        "cancelled",
      );
    });
  },
);

describe.each(releases("restored-groups"))("a restored group, written by $release", (recording) => {
  it.each(["logged", "checkpointed", "empty"])(
    "has its first offset and order (%s)",
    async (name) => {
      const stored = await storedData(recording);
      await using queue = await createMessageQueue({ directory: join(stored, name) });
      if (name === "empty") await queue.restore(join(stored, "backup"));
      const job = { value: "third", key: "ada", jobId: "reminder", replace: true };
      expect(await queue.topic("mail").publish(job)).toMatchObject({ replaced: true });
      await expect(queue.changeTopic("mail", { partitions: 2 })).rejects.toThrow(/ordered/);
    },
  );
});

describe.each(releases("lasting-jobs"))(
  "a queue with lasting IDs, written by $release",
  (recording) => {
    it.each(["logged", "checkpointed"])("has its %s IDs, keys and due times", async (name) => {
      await using queue = await createMessageQueue({
        directory: join(await storedData(recording), name),
      });
      const mail = queue.topic("mail");
      expect(await mail.publish({ value: "again", jobId: "reminder" })).toMatchObject({
        duplicate: true,
      });
      expect(await all(mail.read())).toMatchObject([{ value: "first" }]);
      await queue.changeTopic("mail", { partitions: 2 });
      await expect(queue.changeTopic("keyed", { partitions: 2 })).rejects.toThrow(/has keys/);
      const [partition] = queue.constructor.partsOf(queue).broker.state.partitions.values();
      expect(partition.delayRuns).toEqual([[1, expect.any(Number)]]);
    });
  },
);

describe.each(releases("yielded-ids"))(
  "a queue with reused IDs, written by $release",
  (recording) => {
    it.each(["logged", "checkpointed"])(
      "has its %s jobs, and the last has the ID",
      async (name) => {
        await using queue = await createMessageQueue({
          directory: join(await storedData(recording), name),
        });
        const mail = queue.topic("mail");
        const again = await mail.publish({ value: "again", jobId: "report" });
        expect(again).toMatchObject({ offset: 2, duplicate: true });
        expect((await all(mail.read())).map(({ value }) => value)).toEqual([
          "first",
          "second",
          "third",
        ]);
      },
    );
  },
);
