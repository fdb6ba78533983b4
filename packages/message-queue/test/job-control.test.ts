import { MemoryFileSystem } from "@quorate/runtime/testing";
import { describe, expect, it, onTestFinished, vi } from "vitest";
import { createMessageQueue, PermanentJobError } from "../src/index.ts";
import { MessageQueue } from "../src/message-queue.ts";
import { upTo } from "./fixtures.ts";
import { never, virtualQueue } from "./worker-fixtures.ts";

const DAY_MS = 86_400_000;

async function withJobs(settings = {}, nodeOptions = {}) {
  const world = await virtualQueue({ groups: ["g"], ...settings }, nodeOptions);
  const { client } = await world.connect();
  const jobs = client.topic("t").jobs({ group: "g" });
  return {
    ...world,
    counts: () => world.run(jobs.counts()),
    get: (job) => world.run(jobs.get(job)),
    cancel: (job) => world.run(jobs.cancel(job)),
  };
}

describe("a group's jobs", () => {
  it("are counted and found by state, whether or not a worker has read them", async () => {
    const { clock, connect, publish, counts, get } = await withJobs();
    const names = ["finished", "retrying", "delayed", "running", "waiting"];
    for (const name of names)
      await publish([name], { jobId: name, delayMs: name === "delayed" ? DAY_MS : 0 });
    await publish(["unread"], { delayMs: DAY_MS });
    await clock.advance(1_000);
    expect(await counts()).toEqual({
      waiting: 4,
      running: 0,
      delayed: 2,
      retrying: 0,
      oldestWaitingMs: 1_000,
    });
    (await connect()).work({ backoffMs: 60_000 }, ({ value }) => {
      if (value === "retrying") throw new Error("failed");
      return value === "running" ? never() : undefined;
    });
    await clock.advance(1_000);
    expect(await counts()).toEqual({
      waiting: 1,
      running: 1,
      delayed: 2,
      retrying: 1,
      oldestWaitingMs: 2_000,
    });
    for (const name of names) expect(await get(name)).toMatchObject({ state: name, value: name });
    expect(await get("retrying")).toMatchObject({ attempts: 1, dueAtMs: expect.any(Number) });
    expect(await get({ partition: 0, offset: 5 })).toMatchObject({ state: "delayed" });
    for (const missing of ["other", { partition: 0, offset: 6 }, { partition: 1, offset: 0 }])
      expect(await get(missing)).toBeUndefined();
  });

  it("cannot be counted for a misspelled group", async () => {
    const { queue, run } = await withJobs();
    const counting = queue.topic("t").jobs({ group: "h" }).counts();
    await expect(run(counting)).rejects.toMatchObject({ code: "unknown-group" });
  });

  it("never run once they are cancelled, but still run in another group", async () => {
    const { clock, connect, publish, cancel, counts, get, lag } = await withJobs();
    const [delayed] = await publish(["delayed"], { delayMs: 2_000 });
    const [running, unread] = await publish(["running", "unread", "kept"]);
    const started = [];
    let finish;
    (await connect()).work({}, ({ value }) => {
      started.push(value);
      return value === "running" ? new Promise((resolve) => (finish = resolve)) : undefined;
    });
    await clock.advance(100);
    const results = [];
    for (const job of [delayed, running, unread, unread, "other"]) results.push(await cancel(job));
    expect(results).toEqual(["cancelled", "running", "cancelled", "cancelled", "not-found"]);
    expect(await counts()).toMatchObject({ waiting: 1, running: 1, delayed: 0 });
    finish();
    const others = [];
    (await connect()).work({ group: "other" }, ({ value }) => others.push(value));
    await clock.advance(3_000);
    expect([started, others.length, await lag()]).toEqual([["running", "kept"], 4, 0]);
    expect([await cancel(running), (await get(unread)).state]).toEqual(["finished", "cancelled"]);
  });

  it("can be published again with the ID of a cancelled one", async () => {
    const { publish, cancel, get } = await withJobs();
    const [first] = await publish(["monday"], { jobId: "reminder", delayMs: DAY_MS });
    await cancel("reminder");
    await publish(["tuesday"], { jobId: "reminder", delayMs: 2 * DAY_MS });
    await cancel(first);
    expect(await get("reminder")).toMatchObject({ value: "tuesday", state: "delayed" });
  });

  it("keep their ID until every group has cancelled them", async () => {
    const { publish, queue, run } = await withJobs({ groups: ["g", "h"] });
    await publish([1], { jobId: "id" });
    const cancel = (group) => run(queue.topic("t").jobs({ group }).cancel("id"));
    expect([await cancel("g"), await cancel("h"), await cancel("g")]).toEqual([
      "cancelled",
      "cancelled",
      "not-found",
    ]);
  });

  it("do not count toward maxLag once they are cancelled", async () => {
    const { publish, cancel, lag } = await withJobs();
    for (const value of upTo(3)) {
      const [outcome] = await publish([value], { maxLag: 1 });
      expect([outcome.kind, await cancel(outcome), await lag()]).toEqual([
        "committed",
        "cancelled",
        0,
      ]);
    }
  });

  it("are cancelled in bulk with few reads", async () => {
    const { publish, queue, run, broker, lag } = await withJobs();
    const outcomes = await publish(upTo(500));
    const fetch = vi.spyOn(broker, "fetch");
    const jobs = queue.topic("t").jobs({ group: "g" });
    const results = await run(Promise.all(outcomes.map((outcome) => jobs.cancel(outcome))));
    expect([new Set(results), await lag()]).toEqual([new Set(["cancelled"]), 0]);
    expect(fetch.mock.calls.length).toBeLessThan(50);
  });

  it("fail together, not one after another, if their lookups get no response", async () => {
    const { connect, run } = await withJobs();
    const app = Object.assign(await connect(), { isCutOff: true });
    const jobs = app.client.topic("t").jobs({ group: "g" });
    const results = await run(Promise.allSettled(upTo(2_000).map((at) => jobs.get(`${at}`))));
    expect(new Set(results.map(({ reason }) => reason.code))).toEqual(new Set(["unavailable"]));
    app.isCutOff = false;
    expect(await run(jobs.get("id"))).toBeUndefined();
  });

  it("are spared by retention before the first worker if createTopic has named the group", async () => {
    const world = await withJobs({ retention: { ageMs: 100 } }, { cleanEveryMs: 100 });
    const { clock, connect, publish } = world;
    const warn = vi.spyOn(process, "emitWarning").mockImplementation(() => {});
    onTestFinished(() => warn.mockRestore());
    await publish(upTo(3));
    await clock.advance(1_000);
    const started = [];
    (await connect()).work({ from: "latest" }, ({ value }) => started.push(value));
    await clock.advance(100);
    expect(started).toEqual(upTo(3));
  });
});

it("retention spares the jobs of a group that a Kafka client joins before its first job", async () => {
  const { clock, connect, publish, run, broker, lag } = await virtualQueue(
    { retention: { ageMs: 100 } },
    { cleanEveryMs: 100 },
  );
  const warn = vi.spyOn(process, "emitWarning").mockImplementation(() => {});
  onTestFinished(() => warn.mockRestore());
  const worker = (await connect()).work({}, never);
  await clock.advance(100);
  await run(worker.stop());
  broker.state.groups.get("g").protocolType = "consumer";
  await publish(upTo(3));
  await clock.advance(1_000);
  expect(await lag()).toBe(3);
});

it("a PermanentJobError dead-letters its job in the first attempt", async () => {
  const { clock, connect, publish, deadLetters } = await virtualQueue();
  await publish([1]);
  class InvalidOrder extends PermanentJobError {}
  (await connect()).work({}, () => Promise.reject(new InvalidOrder("no such customer")));
  await clock.advance(100);
  const headers = {
    "quorate-attempts": "1",
    "quorate-error": "PermanentJobError: no such customer",
  };
  expect(await deadLetters()).toMatchObject([{ headers }]);
});

describe("a group at its limit of unfinished jobs", () => {
  it("runs due jobs past the long delays, and runs each job once", async () => {
    const world = await withJobs();
    const { clock, connect, publish, broker, counts, lag } = world;
    broker.maxUnfinishedJobs = 5;
    const started = [];
    const options = { concurrency: 3, sessionTimeoutMs: 60_000 };
    (await connect()).work(options, ({ value }) => started.push(value));
    for (const value of upTo(30)) {
      await publish([value], { delayMs: 70_000 });
      await publish([`urgent ${value}`], { delayMs: value % 2 });
      await clock.advance(10);
    }
    await clock.advance(1_000);
    expect(started.splice(0)).toEqual(upTo(30).map((value) => `urgent ${value}`));
    expect([await counts(), await lag()]).toMatchObject([{ delayed: 30, waiting: 0 }, 30]);
    await clock.advance(70_000);
    expect([started, await lag()]).toEqual([upTo(30), 0]);
  });

  it("makes publish reject only the messages with that maxLag, and frees their job IDs", async () => {
    const { publish, queue, run } = await withJobs();
    const topic = queue.topic("t");
    const limited = (value) => topic.publish({ value, jobId: `${value}`, maxLag: 2 });
    const outcomes = await run(Promise.all([...upTo(3).map(limited), topic.publish({ value: 3 })]));
    const rejected = { kind: "rejected", reason: "too-many" };
    expect(outcomes).toMatchObject([{ offset: 0 }, { offset: 1 }, rejected, { offset: 2 }]);
    expect(await run(limited(1))).toMatchObject({ offset: 1, duplicate: true });
    expect(await publish([2], { jobId: "2" })).toEqual([
      { kind: "committed", partition: 0, offset: 3 },
    ]);
  });
});

it("a backup keeps cancellations, deferred jobs and the protection from retention", async () => {
  const fileSystem = new MemoryFileSystem();
  await using source = await createMessageQueue({ directory: "/source" }, { fileSystem });
  const { broker } = MessageQueue.partsOf(source);
  broker.maxUnfinishedJobs = 1;
  await source.createTopic("t", { groups: ["g"] });
  const topic = source.topic("t");
  const runNext = async (queue, value) => {
    await queue.topic("t").publish({ value });
    const started = [];
    const worker = queue.topic("t").work({ group: "g" }, (job) => {
      started.push(job.value);
      if (job.value === value) void worker.stop();
    });
    await worker.done;
    return started;
  };
  for (const value of ["first", "second"]) {
    await topic.publish({ value: "reminder", delayMs: DAY_MS });
    await runNext(source, value);
  }
  await topic.jobs({ group: "g" }).cancel(await topic.publish({ value: "cancelled" }));
  const group = broker.state.groups.get("g");
  expect([...group.positions.values()]).toMatchObject([{ ahead: { deferred: 1 } }]);
  group.protocolType = "consumer";
  await source.backup("/backup");

  await using target = await createMessageQueue({ directory: "/target" }, { fileSystem });
  await target.restore("/backup");
  const jobs = target.topic("t").jobs({ group: "g" });
  expect(await jobs.counts()).toMatchObject({ delayed: 2, waiting: 0 });
  expect(await runNext(target, "third")).toEqual(["third"]);
});
