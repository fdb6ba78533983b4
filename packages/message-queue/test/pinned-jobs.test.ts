import { seededRandom } from "@quorate/runtime";
import { describe, expect, it } from "vitest";
import { Lanes } from "../src/jobs/lanes.ts";
import { serveKafka } from "../src/kafka/serve-kafka.ts";
import { recordsOf } from "../src/records.ts";
import { requireBatch } from "../src/core/record-batch.ts";
import { rawClient, started, upTo } from "./fixtures.ts";
import { never, virtualQueue } from "./worker-fixtures.ts";

describe("jobs with an explicit partition", () => {
  it.each([1, 2, 3])(
    "run in order and one at a time, as do the keys of unordered workers, with seed %i",
    async (seed) => {
      const { clock, connect, publish, sleep, lag } = await virtualQueue({ partitions: 3 });
      const random = seededRandom(seed);
      const below = (count) => Math.floor(count * random.next());
      const running = new Set();
      const lastOffsets = new Map();
      const problems = [];
      const start = async () =>
        (await connect()).work({ ordered: false }, async ({ value, partition, offset }) => {
          for (const lane of value) {
            if (running.has(lane)) problems.push(`two jobs of ${lane} overlap`);
            if (offset < lastOffsets.get(`${lane}/${partition}`))
              problems.push(`${lane} is out of order`);
            running.add(lane);
            lastOffsets.set(`${lane}/${partition}`, offset);
          }
          await sleep(50 * random.next());
          for (const lane of value) running.delete(lane);
        });
      for (const _ of upTo(150)) {
        const key = [undefined, undefined, "a", "b", "c"][below(5)];
        const partition = [undefined, 0, 1, 2][below(4)];
        await publish([[key, partition].filter((lane) => lane !== undefined)], { key, partition });
      }
      // Each join and leave makes the leader rebuild its index while jobs are running.
      const workers = [await start(), await start(), await start()];
      for (const _ of upTo(6)) {
        await clock.advance(200);
        void workers.shift().stop();
        workers.push(await start());
      }
      await clock.advance(10_000);
      expect([problems, await lag()]).toEqual([[], 0]);
    },
  );

  it("fill the slots of one worker, and leave other jobs to the other workers", async () => {
    const { clock, connect, publish } = await virtualQueue();
    const runs = [[], []];
    await publish(["a", "b", "c"], { partition: 0 });
    for (const values of runs) {
      (await connect()).work({ concurrency: 2 }, ({ value }) => (values.push(value), never()));
      await clock.advance(100);
    }
    await publish(["free"]);
    await clock.advance(100);
    expect(runs).toEqual([["a", "b"], ["free"]]);
  });

  it("move to workers that start during a backlog, and never run on two at once", async () => {
    const { clock, connect, publish, sleep } = await virtualQueue({ partitions: 4 });
    for (const value of upTo(400)) await publish([value], { partition: value % 4 });
    const running = new Set();
    const counts = [0, 0, 0, 0];
    let overlaps = 0;
    for (const worker of upTo(4)) {
      (await connect()).work({ concurrency: 8 }, async ({ partition }) => {
        const run = { worker, partition };
        for (const other of running)
          if (other.partition === partition && other.worker !== worker) overlaps++;
        running.add(run);
        await sleep(1_000);
        running.delete(run);
        counts[worker]++;
      });
      await clock.advance(200);
    }
    await clock.advance(16_000);
    expect([overlaps, counts.reduce((a, b) => a + b)]).toEqual([0, 400]);
    expect(Math.min(...counts)).toBeGreaterThan(80);
  });

  it("continue beside a hung job of a partition that an idle worker has claimed", async () => {
    const { clock, connect, publish, sleep, lag } = await virtualQueue({ partitions: 2 });
    for (const value of upTo(40)) await publish([value], { partition: value % 2 });
    await clock.advance(100);
    const hung = new Set();
    const handle = ({ partition }) =>
      hung.has(partition) ? sleep(1_000) : (hung.add(partition), never());
    (await connect()).work({ concurrency: 4 }, handle);
    await expect.poll(async () => (await clock.advance(500), hung.size)).toBe(2);
    (await connect()).work({}, handle);
    await clock.advance(100_000);
    expect(await lag()).toBe(2);
  });

  it("need one turn per partition in a backlog, however many keys they have", () => {
    const lanes = new Lanes(new Map(), undefined, undefined);
    for (const offset of upTo(100))
      lanes.block({ key: "t/0", offset, state: [0], lanes: [1 + offset, "t/0"] });
    expect([...lanes.blocked.keys()]).toEqual(["t/0"]);
    expect(upTo(100).map(() => lanes.take("a", "t/0").offset)).toEqual(upTo(100));
    expect(lanes.blocked.size).toBe(0);
  });

  it("do not wait for a running job without one", async () => {
    const { clock, connect, publish } = await virtualQueue();
    const runs = [];
    await publish(["free"]);
    for (const _ of upTo(2)) {
      (await connect()).work({}, ({ value }) => (runs.push(value), never()));
      await clock.advance(100);
    }
    await publish(["pinned"], { partition: 0 });
    await clock.advance(100);
    expect(runs).toEqual(["free", "pinned"]);
  });

  it("pass a delayed or retrying job, which then waits for their worker", async () => {
    const { clock, connect, publish, sleep } = await virtualQueue();
    await publish(["delayed"], { partition: 0, delayMs: 1_000 });
    await publish(["retrying", "long"], { partition: 0 });
    const ended = [];
    const handle = async ({ value, attempt }) => {
      if (value === "retrying" && attempt === 1) throw new Error("failed");
      if (value === "long") await sleep(5_000);
      ended.push(value);
    };
    for (const _ of upTo(2)) (await connect()).work({}, handle);
    await clock.advance(5_500);
    expect(ended).toEqual(["long", "delayed", "retrying"]);
  });

  it("stay on one worker after they were dead letters, and in a batch with a duplicate ID", async () => {
    const { clock, connect, publish, run, queue } = await virtualQueue();
    await publish(["dead"], { partition: 0, jobId: "id" });
    const failing = (await connect()).work({ attempts: 1 }, () => Promise.reject(new Error("no")));
    await clock.advance(100);
    await run(failing.stop());
    await Promise.all([
      queue.topic("t").publish({ value: "duplicate", partition: 0, jobId: "id" }),
      publish(["first"], { partition: 0 }),
    ]);
    expect(await run(queue.topic("t").deadLetters().retry("all"))).toMatchObject({ resolved: 1 });
    const runs = [];
    for (const _ of upTo(2)) (await connect()).work({}, ({ value }) => (runs.push(value), never()));
    await clock.advance(1_000);
    expect(runs).toEqual(["first"]);
  });

  it("look like other messages to readers and Kafka clients", async () => {
    const queue = await started();
    await queue.createTopic("t");
    const topic = queue.topic("t");
    for (const fields of [{}, { partition: 0 }])
      await topic.publish({ value: 1, timestampMs: 1, ...fields });
    const { value: plain } = await topic.read().next();
    expect((await topic.read({ from: 1 }).next()).value).toStrictEqual({ ...plain, offset: 1 });

    const client = await rawClient((await serveKafka(queue, { port: 0 })).port);
    const [first, second] = [
      (await client.fetch(0, { partitionMaxBytes: 1 })).records,
      (await client.fetch(1)).records,
    ];
    requireBatch(second);
    const attributesOf = (batch) => batch.readInt16BE(21);
    expect(attributesOf(second)).toBe(attributesOf(first));
    expect(recordsOf(second)[0].bytes).toEqual(recordsOf(first)[0].bytes);
  });
});
