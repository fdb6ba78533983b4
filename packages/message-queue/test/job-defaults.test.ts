import { describe, expect, it, onTestFinished, vi } from "vitest";
import { MAX_JOB_IDS } from "../src/core/job-ids.ts";
import { MAX_UNFINISHED_JOBS } from "../src/core/job-reading.ts";
import { createMessageQueue, PermanentJobError } from "../src/index.ts";
import { pack, unpack } from "../src/packing.ts";
import { upTo, valuesOf } from "./fixtures.ts";
import { never, virtualQueue } from "./worker-fixtures.ts";

const HOUR_MS = 3_600_000;
const DAY_MS = 24 * HOUR_MS;

async function withJobs(settings = { groups: ["g"] }) {
  const world = await virtualQueue(settings);
  const { clock, run, broker, queue } = world;
  const wallTime = clock.wallTime.bind(clock);
  const runs = [];
  return {
    ...world,
    runs,
    topic: queue.topic("t"),
    partition: [...broker.state.partitions.values()][0],
    work: async (options = {}, handle = ({ value }) => runs.push(value)) => {
      const app = await world.connect();
      const worker = app.work(options, handle);
      await clock.advance(100);
      return { app, worker };
    },
    goToDay: async (day) => {
      clock.wallTime = () => wallTime() + day * DAY_MS;
      await run(broker.command("forgetIdle", {}));
    },
    /** Makes the node apply commands as one of 0.2.0 (version 6) or 0.3.0 (version 7) does. */
    useVersion: (version) => {
      const { raft } = broker;
      const propose = raft.propose.bind(raft);
      broker.state.agreedVersion = version;
      broker.command = async (name, argument) => {
        const { result } = await propose(
          pack([name, clock.wallTime(), argument, version, version]),
        );
        return unpack(result).value;
      };
      return () => delete broker.command;
    },
  };
}

describe("a job ID", () => {
  it.each([[["g"]], [[]]])("lasts as long as its delayed job, with groups %j", async (groups) => {
    const { publish, goToDay, run, topic, work, runs } = await withJobs({ groups });
    for (const day of upTo(6)) {
      await goToDay(day);
      const [outcome] = await publish([day], { jobId: "id", delayMs: 7 * DAY_MS });
      expect(outcome).toMatchObject({ offset: 0, ...(day > 0 && { duplicate: true }) });
    }
    await work();
    expect(await run(topic.jobs({ group: "g" }).cancel("id"))).toBe("cancelled");
    await goToDay(20);
    await work();
    expect(runs).toEqual([]);
  });

  it("is free after its window once the last group with workers has finished the job", async () => {
    const { publish, goToDay, work, clock } = await withJobs({ groups: ["g", "h"] });
    await publish([1], { jobId: "id" });
    await work();
    let finish;
    await work({ group: "h" }, () => new Promise((resolve) => (finish = resolve)));
    await goToDay(2);
    expect(await publish([2], { jobId: "id" })).toMatchObject([{ duplicate: true }]);
    finish();
    await clock.advance(100);
    expect(await publish([3], { jobId: "id" })).toMatchObject([{ offset: 1 }]);
  });

  it.each([false, true])("is not held by a renamed group, with replace %j", async (replace) => {
    const { publish, goToDay, work, run, runs } = await withJobs({ groups: ["old", "g"] });
    await publish([1], { jobId: "id", replace });
    await run((await work()).worker.stop());
    expect(await publish(["early"], { jobId: "id", replace })).toMatchObject([{ duplicate: true }]);
    await goToDay(2);
    await publish([2], { jobId: "id", replace });
    await goToDay(4);
    expect(await publish(["waiting"], { jobId: "id" })).toMatchObject([{ duplicate: true }]);
    await work();
    expect(runs).toEqual([1, 2]);
  });

  it("of a renamed group does not keep a table full", async () => {
    const { publish, clock, partition, work } = await withJobs({ groups: ["old", "g"] });
    await publish([1], { jobId: "first", deduplicateForMs: 1 });
    await work();
    partition.jobIdTable.count = MAX_JOB_IDS;
    await clock.advance(1_000);
    expect(await publish([2], { jobId: "second" })).toMatchObject([{ kind: "committed" }]);
  });

  it.each([false, true])("passes to one next run, with replace %j", async (replace) => {
    const { publish, work, topic, clock, sleep, runs } = await withJobs();
    const job = { jobId: "id", delayMs: 5_000, deduplicateForMs: 1, replace };
    await publish([1], job);
    await work({}, async ({ value, attempt }) => {
      await sleep(1_000);
      if (value < 3) await topic.publish({ ...job, value: value + 1 });
      if (attempt === 1) throw new Error("failed after it had published");
      runs.push(value);
    });
    await clock.advance(5_500);
    expect(await publish(["outsider"], job)).toMatchObject([{ duplicate: true }]);
    await clock.advance(30_000);
    expect(runs).toEqual([1, 2, 3]);
  });

  it("stops its own handler within its window, as for a page that links to itself", async () => {
    const { publish, work, topic, runs } = await withJobs();
    await publish([1], { jobId: "id" });
    await work({}, async () => runs.push(await topic.publish({ value: 2, jobId: "id" })));
    expect(runs).toMatchObject([{ duplicate: true }]);
  });

  it("is held by a renamed group and by a running job in a command of version 7", async () => {
    const { publish, goToDay, work, useVersion, topic, runs, clock } = await withJobs({
      groups: ["old", "g"],
    });
    useVersion(7);
    await publish([1], { jobId: "id" });
    await goToDay(2);
    await work({}, async () => runs.push(await topic.publish({ value: 2, jobId: "id" })));
    await clock.advance(100);
    runs.push(...(await publish([3], { jobId: "id" })));
    expect(runs).toMatchObject([{ duplicate: true }, { duplicate: true }]);
  });

  it("is free after its window if a group that reads ahead has finished the job", async () => {
    const { publish, goToDay, work, broker } = await withJobs();
    broker.maxUnfinishedJobs = 1;
    await work();
    for (const value of upTo(2)) await publish([value], { delayMs: 7 * DAY_MS });
    await publish(["first"], { jobId: "id" });
    await work();
    await goToDay(2);
    expect(await publish(["second"], { jobId: "id" })).toMatchObject([{ offset: 3 }]);
  });

  it("ends with its window in a topic without workers", async () => {
    const { publish, goToDay } = await withJobs({ groups: [] });
    await publish([1], { jobId: "id" });
    await goToDay(2);
    expect(await publish([2], { jobId: "id" })).toMatchObject([{ offset: 1 }]);
  });

  it("is not evicted from a full table while its job is unfinished", async () => {
    const { publish, clock, partition, work } = await withJobs();
    await publish([1], { jobId: "old", deduplicateForMs: 1 });
    partition.jobIdTable.count = MAX_JOB_IDS;
    await clock.advance(1_000);
    expect(await publish([2], { jobId: "new" })).toMatchObject([{ reason: "too-many" }]);
    await work();
    await clock.advance(1_000);
    expect(await publish([2], { jobId: "new" })).toMatchObject([{ kind: "committed" }]);
  });

  it("expires while its job waits in a command of version 6", async () => {
    const { publish, goToDay, useVersion } = await withJobs();
    useVersion(6);
    await publish([1], { jobId: "id", delayMs: 7 * DAY_MS });
    await goToDay(2);
    expect(await publish([2], { jobId: "id" })).toMatchObject([{ offset: 1 }]);
  });
});

describe("a worker without options", () => {
  it("keeps the order of a key through a retry, while other jobs run", async () => {
    const { publish, work, clock, runs } = await withJobs();
    await publish(["create", "update", "delete"], { key: "ada" });
    await publish(["other"]);
    await work({}, ({ value, attempt }) => {
      if (value === "update" && attempt === 1) throw new Error("failed");
      runs.push(value);
    });
    await clock.advance(2_000);
    expect(runs).toEqual(["create", "other", "update", "delete"]);
  });

  it("lets partitions be added until its topic has a key", async () => {
    const { publish, work, queue, run } = await withJobs();
    await publish([1, 2]);
    await work({}, never);
    await run(queue.changeTopic("t", { partitions: 2 }));
    await publish([3], { key: "" });
    await expect(run(queue.changeTopic("t", { partitions: 3 }))).rejects.toThrow("has keys");
  });

  it("assumes that the unfinished jobs of version 6 have keys", async () => {
    const { publish, work, queue, run, useVersion } = await withJobs();
    const upgrade = useVersion(6);
    await publish([1]);
    upgrade();
    await publish([2]);
    let finish;
    await work({}, ({ value }) => value === 1 && new Promise((resolve) => (finish = resolve)));
    await expect(run(queue.changeTopic("t", { partitions: 2 }))).rejects.toThrow("has keys");
    finish();
    await work();
    await run(queue.changeTopic("t", { partitions: 2 }));
  });

  it("lets a running job finish when it stops", async () => {
    const { publish, work, run, sleep, runs, lag } = await withJobs();
    await publish([1]);
    const { worker, app } = await work({}, async ({ signal }) => {
      await sleep(19_000);
      runs.push(signal.aborted);
    });
    await run(worker.stop());
    expect([runs, await lag(), app.warnings]).toEqual([[false], 0, []]);
  });

  it("stops within 30 s although a job hangs and the queue is unreachable", async () => {
    const { publish, work, run, clock } = await withJobs();
    await publish([1]);
    const { worker, app } = await work({}, never);
    app.isCutOff = true;
    const startMs = clock.now();
    await run(worker.stop());
    expect(clock.now() - startMs).toBeLessThan(30_000);
    expect(app.warnings).toContainEqual(expect.stringContaining("abandoned"));
  });

  it("does not blame graceMs when it loses its session", async () => {
    const { publish, work, clock } = await withJobs();
    await publish([1]);
    const { app } = await work({}, never);
    app.isCutOff = true;
    await clock.advance(3_000);
    expect(app.warnings).toEqual([expect.stringContaining("lost its jobs")]);
  });
});

describe("behind the limit of delayed jobs", () => {
  const LATE = { kind: "rejected", message: expect.stringContaining("could start late") };

  /** Pretends that the partition's only job is that many. */
  async function atLimit(settings?) {
    const world = await withJobs(settings);
    await world.publish(["first"], { delayMs: DAY_MS, jobId: "first" });
    world.partition.end = MAX_UNFINISHED_JOBS;
    world.partition.delayRuns[0][0] = MAX_UNFINISHED_JOBS;
    return world;
  }

  it.each([[["g"]], [[]]])("only a job that would start late is rejected: %j", async (groups) => {
    const { publish } = await atLimit({ groups });
    expect(await publish([1], { delayMs: HOUR_MS })).toMatchObject([LATE]);
    for (const delayMs of [0, 60_000, 7 * DAY_MS, DAY_MS, DAY_MS - 1_000])
      expect(await publish([1], { delayMs })).toMatchObject([{ kind: "committed" }]);
  });

  it("a rejected replacement leaves its job, and a duplicate is still reported", async () => {
    const { publish } = await atLimit();
    const job = { jobId: "first", delayMs: HOUR_MS };
    expect(await publish([1], { ...job, replace: true })).toMatchObject([LATE]);
    expect(await publish([1], job)).toMatchObject([{ offset: 0, duplicate: true }]);
  });

  it("jobs that have ended or are due do not count", async () => {
    const { publish, partition, goToDay } = await atLimit();
    partition.start = 10;
    expect(await publish([1], { delayMs: HOUR_MS })).toMatchObject([{ kind: "committed" }]);
    partition.start = 0;
    await goToDay(1);
    expect(await publish([1], { delayMs: HOUR_MS })).toMatchObject([{ kind: "committed" }]);
  });

  it("the jobs count that a group read before the upgrade", async () => {
    const { publish, broker, clock } = await withJobs();
    const [position] = broker.state.groups.get("g").positions.values();
    const job = [0, clock.wallTime() + DAY_MS, DAY_MS];
    position.jobs = new Map(upTo(MAX_UNFINISHED_JOBS).map((offset) => [offset, job]));
    expect(await publish([1], { delayMs: HOUR_MS })).toMatchObject([LATE]);
  });
});

it("a value whose data JSON would lose is not published", async () => {
  const { topic, run, partition } = await withJobs();
  await expect(run(topic.publish({ value: { tags: new Set(["a"]) } }))).rejects.toMatchObject({
    code: "invalid-option",
    message: expect.stringContaining('a value of type Set in the property "tags"'),
  });
  expect(partition.end).toBe(0);
});

it("createTopic warns only if an existing topic differs in a given setting", async () => {
  const { queue, run } = await withJobs();
  const warn = vi.spyOn(process, "emitWarning").mockImplementation(() => {});
  onTestFinished(() => warn.mockRestore());
  await run(queue.createTopic("u", { partitions: 2, retention: { ageMs: 1, bytes: 2 } }));
  await run(queue.createTopic("u", { retention: { bytes: 2, ageMs: 1 } }));
  expect(await run(queue.createTopic("u", { partitions: 3 }))).toBe(false);
  expect(warn.mock.calls.map(([message]) => message)).toEqual([
    expect.stringContaining("unchanged: partitions is 2, not 3. Call changeTopic"),
  ]);
});

it("a dead letter of a deleted group stays until it is retried in another group", async () => {
  const { publish, work, run, queue, topic, runs, clock } = await withJobs();
  await publish(["job"]);
  const { worker } = await work({}, () => Promise.reject(new PermanentJobError("failed")));
  await run(worker.stop());
  await work({ group: "renamed", from: "latest" });
  await run(queue.deleteGroup("g"));
  const dead = topic.deadLetters();
  for (const options of [undefined, { toGroup: "misspelled" }])
    await expect(run(dead.retry("all", options))).rejects.toMatchObject({ code: "unknown-group" });
  expect(await run(valuesOf(dead.list()))).toEqual(["job"]);
  expect(await run(dead.retry("all", { toGroup: "renamed" }))).toMatchObject({ resolved: 1 });
  await clock.advance(100);
  expect([runs, await run(valuesOf(dead.list()))]).toEqual([["job"], []]);
});

it.each([
  [{ directory: undefined }, "directory is undefined"],
  [{ listen: "127.0.0.1:0" }, "require a directory"],
])("%o does not start a queue in memory", async (options, message) => {
  await expect(createMessageQueue(options)).rejects.toThrow(message);
});
