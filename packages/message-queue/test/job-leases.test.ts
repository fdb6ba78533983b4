import { seededRandom } from "@quorate/runtime";
import { describe, expect, it, onTestFinished, vi } from "vitest";
import { QueueClient } from "../src/client/queue-client.ts";
import { upTo } from "./fixtures.ts";
import { never, virtualQueue } from "./worker-fixtures.ts";

const ascending = (values) => values.toSorted((a, b) => a - b);

describe("workers that share one partition", () => {
  it("all get jobs as soon as they are published", async () => {
    const { clock, connect, publish } = await virtualQueue();
    const apps = [];
    for (const _ of upTo(5))
      (await connect()).work({ concurrency: 2 }, (_job, app) => (apps.push(app), never()));
    await clock.advance(100);
    await publish(upTo(20));
    await clock.advance(20);
    expect([apps.length, new Set(apps).size]).toEqual([10, 5]);
  });

  it("divide a burst that one of them could take alone", async () => {
    const { clock, connect, publish } = await virtualQueue();
    const apps = await Promise.all(upTo(3).map(connect));
    const jobs = apps.map(() => []);
    for (const [at, app] of apps.entries())
      app.work({ concurrency: 100 }, ({ value }) => (jobs[at].push(value), never()));
    await clock.advance(100);
    await publish(upTo(60));
    await clock.advance(20);
    expect(ascending(jobs.flat())).toEqual(upTo(60));
    expect(Math.min(...jobs.map(({ length }) => length))).toBeGreaterThanOrEqual(10);
  });

  it("abort, repeat and delay no job in a rolling deployment", async () => {
    const { clock, connect, publish, sleep, run, lag } = await virtualQueue();
    await publish(upTo(3_000));
    const [started, aborted] = [[], []];
    const stops: Promise<void>[] = [];
    const start = async () => {
      const app = Object.assign(await connect(), { running: 0 });
      const worker = app.work({ concurrency: 4, graceMs: 40_000 }, async ({ value, signal }) => {
        started.push(value);
        app.running++;
        await sleep(value % 100 === 0 ? 30_000 : 10);
        app.running--;
        if (signal.aborted) aborted.push(value);
      });
      return { app, worker };
    };
    const live = [await start(), await start(), await start()];
    const apps = live.map(({ app }) => app);
    for (const _ of upTo(3)) {
      await clock.advance(1_005);
      live.push(await start());
      apps.push(live.at(-1).app);
      stops.push(live.shift().worker.stop());
      await clock.advance(25);
      expect(live.map(({ app }) => app.running)).toEqual([4, 4, 4]);
    }
    await run(Promise.all(stops));
    await clock.advance(90_000);
    expect([ascending(started), aborted, await lag()]).toEqual([upTo(3_000), [], 0]);
    expect(apps.flatMap(({ warnings }) => warnings)).toEqual([]);
  });

  it("repeat only the jobs of a killed worker, all at once and beside new jobs", async () => {
    const { clock, connect, publish } = await virtualQueue();
    await publish(upTo(20));
    const [killed, healthy] = [await connect(), await connect()];
    killed.work({ concurrency: 10 }, never).done.catch(() => {});
    await clock.advance(100);
    const runs = [];
    healthy.work({ concurrency: 100 }, (job) => (runs.push(job), never()));
    await clock.advance(100);
    killed.isCutOff = true;
    QueueClient.linkOf(killed.client).close();
    await clock.advance(3_000);
    await publish([20]);
    await clock.advance(20);
    expect(runs.map(({ value }) => value)).toEqual([...upTo(20).slice(10), ...upTo(10), 20]);
    expect(runs.filter(({ interruptions }) => interruptions === 1)).toHaveLength(10);
    expect(runs.filter(({ attempt, signal }) => attempt > 1 || signal.aborted)).toEqual([]);
    expect(healthy.warnings).toEqual([expect.stringContaining("taken over 10 of the jobs")]);
  });

  it.each([1, 2, 3])(
    "run the jobs of a key in order and one at a time, with seed %i",
    async (seed) => {
      const { clock, connect, publish, sleep, lag } = await virtualQueue();
      const random = seededRandom(seed);
      const keys = upTo(200).map(() => `key ${Math.floor(6 * random.next() ** 2)}`);
      for (const [value, key] of keys.entries()) await publish([value], { key });
      const events = new Map(keys.map((key) => [key, []]));
      const apps = new Set();
      const start = async () =>
        (await connect()).work({ graceMs: 1_000 }, async ({ key, value }, app) => {
          apps.add(app);
          events.get(key).push(value);
          await sleep(50 * random.next());
          events.get(key).push(value);
        });
      const workers = [await start(), await start(), await start()];
      for (const _ of upTo(3)) {
        await clock.advance(300);
        void workers.shift().stop();
        workers.push(await start());
      }
      await clock.advance(10_000);
      for (const [key, values] of events)
        expect(values).toEqual(upTo(200).flatMap((at) => (keys[at] === key ? [at, at] : [])));
      expect([apps.size, await lag()]).toEqual([6, 0]);
    },
  );

  it("run each job once although responses are lost", async () => {
    const { clock, connect, publish, lag } = await virtualQueue();
    const random = seededRandom(1);
    await publish(upTo(200));
    const runs = [];
    for (const _ of upTo(2)) {
      const app = Object.assign(await connect(), { loses: () => random.next() < 0.3 });
      app.work({ concurrency: 3, backoffMs: 0 }, ({ value, attempt }) => {
        runs.push(2 * value + attempt - 1);
        if (attempt === 1) throw new Error("failed");
      });
    }
    await clock.advance(10_000);
    expect([ascending(runs), await lag()]).toEqual([upTo(400), 0]);
  });

  it("keep a running job although the report of its last failure arrives again", async () => {
    const { clock, connect, publish, run, broker } = await virtualQueue();
    await publish([1]);
    const attempts = [];
    const app = await connect();
    app.work({ concurrency: 2, backoffMs: 0 }, ({ attempt }) => {
      attempts.push(attempt);
      return attempt === 1 ? Promise.reject(new Error("failed")) : never();
    });
    await clock.advance(100);
    const { name, argument } = app.calls.find((call) => call.argument.results?.length > 0);
    await run(broker.answer(name, argument, new AbortController().signal));
    await clock.advance(3_000);
    expect(attempts).toEqual([1, 2]);
  });

  it("lose the lease of a job when its previous worker reports a late success", async () => {
    const { clock, connect, publish, sleep, broker } = await virtualQueue();
    const leased = () =>
      [...broker.state.groups.get("g").consumers.values()].flatMap(({ leases }) => [
        ...leases.held,
      ]);
    await publish([1]);
    (await connect()).work({}, async (_, app) => {
      app.isCutOff = true;
      await sleep(5_000);
      app.isCutOff = false;
    });
    await clock.advance(500);
    const next = vi.fn<typeof never>(never);
    (await connect()).work({}, next);
    await clock.advance(7_000);
    expect(next).toHaveBeenCalledOnce();
    expect(leased()).toEqual([]);
  });

  it("start new jobs beside one that is retried without a delay", async () => {
    const { clock, connect, publish, sleep } = await virtualQueue();
    await publish(["failing", "a", "b"]);
    const done = [];
    (await connect()).work({ attempts: 1_000, backoffMs: 0 }, async ({ value }) => {
      await sleep(10);
      if (value === "failing") throw new Error("failed");
      done.push(value);
    });
    await clock.advance(100);
    expect(done).toEqual(["a", "b"]);
  });
});

describe.each([{ ageMs: 100 }, { bytes: 1 }, { byKey: true }])("the retention %j", (retention) => {
  it("spares the jobs of an idle group that a Kafka tool has joined", async () => {
    const { clock, connect, publish, run, broker } = await virtualQueue(
      { retention },
      { cleanEveryMs: 100 },
    );
    const done = [];
    const handle = ({ value }) => void done.push(value.slice(0, 6));
    const first = (await connect()).work({}, handle);
    await publish(["first"], { key: "k" });
    await clock.advance(1_000);
    await run(first.stop());
    const tool = { group: "g", member: "tool", instance: null, client: "", host: "", isNew: true };
    const protocol = { protocolType: "consumer", protocols: new Map([["range", ""]]) };
    await run(
      broker.command("joinGroup", { ...tool, ...protocol, sessionMs: 2_000, rebalanceMs: 2_000 }),
    );
    await run(broker.command("removeMembers", { group: "g", members: ["tool"] }));
    for (const value of ["unread", "x".repeat(5_000)]) await publish([value], { key: "k" });
    await clock.advance(1_000);
    (await connect()).work({}, handle);
    await clock.advance(1_000);
    expect(done).toEqual(["first", "unread", "xxxxxx"]);
  });

  it("removes finished jobs, and spares delayed, retrying and unread ones", async () => {
    const { clock, connect, publish, run, queue, lag } = await virtualQueue(
      { retention },
      { cleanEveryMs: 100 },
    );
    const done = [];
    const handle = ({ value, attempt }) => {
      if (value === "retrying" && attempt === 1) throw new Error("failed");
      done.push(value);
    };
    const first = (await connect()).work({ backoffMs: 4_000 }, handle);
    await publish(["retrying"], { key: "k" });
    await publish(["delayed"], { key: "k", delayMs: 6_000 });
    await clock.advance(1_000);
    await run(first.stop());
    for (const value of ["unread", "x".repeat(5_000)]) await publish([value], { key: "k" });
    await clock.advance(1_000);
    expect(queue.explain()).toHaveLength(retention.byKey ? 0 : 1);
    (await connect()).work({}, handle);
    await clock.advance(6_000);
    expect([done.map((value) => value.slice(0, 8)), await lag()]).toEqual([
      ["retrying", "unread", "xxxxxxxx", "delayed"],
      0,
    ]);
    await publish(["y".repeat(20_000)], { key: "k" });
    await clock.advance(1_000);
    const { value: oldest } = await run(queue.topic("t").read().next());
    expect([oldest?.offset ?? 4, queue.explain()]).toEqual([4, []]);
  });
});

it.each([{ ageMs: 100 }, { bytes: 1 }, { byKey: true }])(
  "a group that has left a topic and holds back the retention %j causes one warning an hour",
  async (retention) => {
    const { clock, connect, publish, run, queue } = await virtualQueue(
      { retention, partitions: 2 },
      { cleanEveryMs: 100 },
    );
    const warn = vi.spyOn(process, "emitWarning").mockImplementation(() => {});
    onTestFinished(() => warn.mockRestore());
    const warningsAfterPublishing = async () => {
      for (const partition of [0, 1, 0, 1]) {
        await publish([1], { key: "k", partition });
        await clock.advance(200);
      }
      return warn.mock.calls.length;
    };
    const app = await connect();
    await run(queue.createTopic("other"));
    app.client.topic("other").work(app.defaults, () => {});
    const worker = app.work({}, () => {});
    expect(await warningsAfterPublishing()).toBe(0);
    await run(worker.stop());
    expect([await warningsAfterPublishing(), await warningsAfterPublishing()]).toEqual([1, 1]);
    expect(warn.mock.calls[0][0]).toMatch(/"t".*deleteGroup\("g"\)/);
    const wallTime = clock.wallTime.bind(clock);
    clock.wallTime = () => wallTime() + 3_600_000;
    expect(await warningsAfterPublishing()).toBe(2);
  },
);

it("a group's first worker is told of the messages that retention removed before it joined", async () => {
  const { clock, connect, publish } = await virtualQueue(
    { retention: { ageMs: 100 } },
    { cleanEveryMs: 100 },
  );
  await publish(upTo(3));
  await clock.advance(1_000);
  const app = await connect();
  app.work({}, never);
  await clock.advance(3_000);
  expect(app.warnings).toEqual([expect.stringContaining("offsets 0 to 2")]);
});

describe("a worker that owns a partition in an old log", () => {
  it("leaves its jobs to the current workers, before its session has expired", async () => {
    const { clock, connect, publish, run, broker, queue, lag } = await virtualQueue();
    await publish(upTo(5));
    const key = `${(await run(queue.describeTopic("t"))).id}/0`;
    const beat = {
      group: "g",
      member: "old",
      instance: null,
      client: "",
      host: "old",
      sessionMs: 60_000,
      rebalanceMs: 60_000,
      protocolType: "worker",
      assignor: null,
      topics: ["t"],
      owned: [],
    };
    const lease = { group: "g", member: "old", key, lease: "l" };
    await run(broker.command("reconcile", { ...beat, epoch: 0 }));
    await run(broker.command("take", { ...lease, from: "earliest" }));
    const jobs = new Map([
      [1, [0, 0, 0, 1]],
      [2, [2, clock.wallTime() + 3_000, 3_000]],
    ]);
    await run(broker.command("advance", { ...lease, offset: 3, change: 1, jobs }));
    const runs = [];
    (await connect()).work({ concurrency: 5 }, ({ value, attempt }) => runs.push([value, attempt]));
    await clock.advance(4_000);
    expect([runs, await lag()]).toEqual([
      [
        [1, 1],
        [3, 1],
        [4, 1],
        [2, 3],
      ],
      0,
    ]);
  });
});
