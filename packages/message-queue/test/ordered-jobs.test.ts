import { seededRandom } from "@quorate/runtime";
import { describe, expect, it, vi } from "vitest";
import { QueueClient } from "../src/client/queue-client.ts";
import { upTo } from "./fixtures.ts";
import { never, virtualQueue } from "./worker-fixtures.ts";

const ordered = { concurrency: 10 };

describe("ordered workers", () => {
  it.each([1, 2, 3])(
    "run each key's jobs one at a time and in order through failures, kills and joins, with seed %i",
    async (seed) => {
      const { clock, connect, publish, sleep, lag } = await virtualQueue({ partitions: 2 });
      const random = seededRandom(seed);
      const keys = upTo(150).map(() => `key ${Math.floor(8 * random.next() ** 2)}`);
      for (const [value, key] of keys.entries()) await publish([value], { key });
      const starts = new Map(keys.map((key) => [key, []]));
      const running = new Map();
      const overlaps = [];
      const start = async () => {
        const app = await connect();
        const options = { ...ordered, attempts: 100, backoffMs: 50, maxBackoffMs: 200 };
        const worker = app.work(options, async ({ key, value }) => {
          if (running.get(key)?.isCutOff === false) overlaps.push(value);
          running.set(key, app);
          starts.get(key).push(value);
          await sleep(50 * random.next());
          if (running.get(key) === app) running.delete(key);
          if (random.next() < 0.2) throw new Error("failed");
        });
        worker.done.catch(() => {});
        return app;
      };
      const apps = [await start(), await start()];
      for (const _ of upTo(3)) {
        await clock.advance(300);
        const killed = Object.assign(apps.shift(), { isCutOff: true });
        QueueClient.linkOf(killed.client).close();
        apps.push(await start());
      }
      await clock.advance(15_000);
      for (const [key, values] of starts) {
        const distinct = values.filter((value, at) => value !== values[at - 1]);
        expect(distinct).toEqual(upTo(150).filter((at) => keys[at] === key));
      }
      expect([overlaps, await lag()]).toEqual([[], 0]);
    },
  );

  it("start other keys and jobs without a key beside a busy or failing key", async () => {
    const { clock, connect, publish } = await virtualQueue();
    await publish(upTo(500), { key: "busy" });
    await publish(["failing", "blocked"], { key: "failing" });
    await publish(["quiet"], { key: "quiet" });
    await publish(["a", "b"]);
    const started = [];
    (await connect()).work({ ...ordered, backoffMs: 60_000 }, ({ value }) => {
      started.push(value);
      return value === "failing" ? Promise.reject(new Error("failed")) : never();
    });
    await clock.advance(500);
    expect(started).toEqual([0, "failing", "quiet", "a", "b"]);
  });

  it("continue a key after a dead letter and after a cancelled retry", async () => {
    const { clock, connect, publish, queue, run } = await virtualQueue();
    await publish(["dead", "next"], { key: "a" });
    const [retrying] = await publish(["retrying", "after"], { key: "b" });
    const started = [];
    const options = { ...ordered, attempts: 3, backoffMs: 100 };
    (await connect()).work(options, ({ value }) => {
      started.push(value);
      if (value === "dead" || value === "retrying") throw new Error("failed");
    });
    await clock.advance(50);
    expect(await run(queue.topic("t").jobs({ group: "g" }).cancel(retrying))).toBe("cancelled");
    await clock.advance(500);
    expect(started).toEqual(["dead", "retrying", "after", "dead", "dead", "next"]);
  });

  it.each(["an idle worker", "a backlog", "a busy key", "a busy key and a new index"])(
    "order delayed jobs by their due times, with %s",
    async (condition) => {
      const { clock, connect, publish, sleep } = await virtualQueue();
      const started = [];
      const work = async () =>
        (await connect()).work(ordered, ({ value }) =>
          value === "busy" ? sleep(5_000) : started.push(value),
        );
      if (condition !== "a backlog") await work();
      if (condition.includes("busy")) await publish(["busy"], { key: "k" });
      await publish(["expire"], { key: "k", delayMs: 1_500 });
      await publish(["remind"], { key: "k", delayMs: 700 });
      for (const value of ["pay", "ship", "review"]) {
        await publish([value], { key: "k" });
        await clock.advance(1_000);
      }
      if (condition === "a backlog" || condition.includes("index")) await work();
      await clock.advance(3_000);
      expect(started).toEqual(["pay", "remind", "ship", "expire", "review"]);
    },
  );

  it("rebuild their index without reading a batch for each job of many partitions", async () => {
    const { clock, connect, queue, run, broker } = await virtualQueue({ partitions: 32 });
    const topic = queue.topic("t");
    await run(
      Promise.all(upTo(3_000).map((value) => topic.publish({ value, key: `${value % 100}` }))),
    );
    const options = { ...ordered, concurrency: 200 };
    (await connect()).work(options, never);
    await clock.advance(100);
    const fetch = vi.spyOn(broker, "fetch");
    (await connect()).work(options, never);
    await clock.advance(100);
    expect(fetch.mock.calls.length).toBeGreaterThan(0);
    expect(fetch.mock.calls.length).toBeLessThan(100);
  });

  it("let a delayed job join its key's order only when it is due", async () => {
    const { clock, connect, publish, sleep } = await virtualQueue();
    await publish(["late 1", "late 2"], { key: "k", delayMs: 250 });
    await publish(upTo(4), { key: "k" });
    const started = [];
    (await connect()).work(ordered, ({ value }) => (started.push(value), sleep(100)));
    await clock.advance(1_000);
    expect(started).toEqual([0, 1, 2, 3, "late 1", "late 2"]);
  });

  it("do not start the next job beside the rerun of one that a lost worker has finished", async () => {
    const { clock, connect, publish, sleep } = await virtualQueue();
    await publish([1, 2], { key: "k" });
    const events = [];
    const lost = await connect();
    const handle = async ({ value }, app) => {
      events.push(`start ${value}`);
      if (events.length === 1) app.isCutOff = true;
      await sleep(4_000);
      app.isCutOff = false;
      events.push(`end ${value}`);
    };
    lost.work(ordered, handle);
    await clock.advance(100);
    (await connect()).work(ordered, handle);
    await clock.advance(15_000);
    expect(events).toEqual(["start 1", "start 1", "end 1", "end 1", "start 2", "end 2"]);
  });

  it("prevent the addition of partitions until they have finished and stopped", async () => {
    const { clock, connect, publish, queue, run } = await virtualQueue();
    const grow = () => run(queue.changeTopic("t", { partitions: 2 }));
    const app = await connect();
    const first = app.work(ordered, () => {});
    await publish([0], { key: "k" });
    await clock.advance(100);
    await expect(grow()).rejects.toMatchObject({ code: "group-in-use" });
    await run(first.stop());
    await publish([1], { key: "k" });
    await expect(grow()).rejects.toMatchObject({ code: "group-in-use" });
    const second = app.work(ordered, () => {});
    await clock.advance(100);
    await run(second.stop());
    await expect(grow()).resolves.toBeUndefined();
  });

  it("name the option that allows more partitions while a delayed job waits", async () => {
    const { clock, connect, publish, queue, run } = await virtualQueue();
    const grow = () => run(queue.changeTopic("t", { partitions: 2 }));
    const app = await connect();
    const first = app.work(ordered, () => {});
    await publish([0], { key: "k", delayMs: 86_400_000 });
    await clock.advance(100);
    await run(first.stop());
    await expect(grow()).rejects.toThrow("ordered: false");
    app.work({ ...ordered, ordered: false }, () => {});
    await clock.advance(100);
    await expect(grow()).resolves.toBeUndefined();
  });
});
