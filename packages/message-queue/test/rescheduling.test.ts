import { MemoryFileSystem } from "@quorate/runtime/testing";
import * as fc from "fast-check";
import { describe, expect, it, onTestFinished, vi } from "vitest";
import { captureState } from "../src/backup/captured-state.ts";
import { queueBackup } from "../src/backup/queue-backup.ts";
import { QueueClient } from "../src/client/queue-client.ts";
import { recordBuried, REMEMBERED_DEAD_LETTERS, wasBuried } from "../src/core/buried-jobs.ts";
import { MAX_REPLACED_RANGES } from "../src/core/job-owners.ts";
import { addReplaced, countReplaced, isReplaced } from "../src/core/replaced-ranges.ts";
import { PermanentJobError, QueueError } from "../src/index.ts";
import { JobPlanner } from "../src/jobs/job-planner.ts";
import { pack } from "../src/packing.ts";
import { started, upTo } from "./fixtures.ts";
import { never, virtualQueue } from "./worker-fixtures.ts";

const DAY_MS = 86_400_000;
const fail = () => Promise.reject(new Error("failed"));

async function withJobs(settings = {}) {
  const world = await virtualQueue({ groups: ["g"], ...settings });
  const { clock, run, broker } = world;
  const app = await world.connect();
  const topic = app.client.topic("t");
  const wallTime = clock.wallTime.bind(clock);
  const runs = [];
  return {
    ...world,
    app,
    runs,
    partition: [...broker.state.partitions.values()][0],
    jobs: topic.jobs({ group: "g" }),
    replace: (value, fields = {}) =>
      topic.publish({ value, jobId: "id", replace: true, ...fields }),
    work: async (options = {}, handle = ({ value }) => runs.push(value)) => {
      const other = await world.connect();
      const worker = other.work(options, handle);
      await clock.advance(100);
      return { other, worker };
    },
    skipDays: async (days) => {
      clock.wallTime = () => wallTime() + days * DAY_MS;
      await run(broker.command("forgetIdle", {}));
    },
  };
}

describe.each([undefined, 1])("with deduplicateForMs %s, an ID", (deduplicateForMs) => {
  it.each([
    ["a delay", 30 * DAY_MS, () => {}],
    ["stopped workers", 0, undefined],
    ["a backlog", 0, never],
    ["a retry", 0, fail],
  ])("finds and cancels a job that waits for %s, and is then freed", async (_, delayMs, handle) => {
    const { publish, work, skipDays, run, jobs, partition } = await withJobs();
    await publish(["earlier"]);
    await publish(["job"], { jobId: "id", delayMs, deduplicateForMs });
    if (handle) await work({ backoffMs: 60_000 }, handle);
    await skipDays(20);
    expect(await run(jobs.get("id"))).toMatchObject({ value: "job" });
    expect(await run(jobs.cancel("id"))).toBe("cancelled");
    await skipDays(20);
    expect(partition.jobIdTable).toBeUndefined();
  });
});

describe("publish with replace", () => {
  it("runs the last of concurrent calls in every group, whatever their partitions", async () => {
    const { replace, run, work, runs, lag, jobs } = await withJobs({ partitions: 3 });
    const outcomes = await run(Promise.all(upTo(9).map((at) => replace(at, { key: `${at}` }))));
    expect(outcomes.map(({ replaced = false }) => replaced)).toEqual(upTo(9).map(Boolean));
    expect([await lag(), await run(jobs.counts())]).toMatchObject([1, { waiting: 1 }]);
    expect(await run(jobs.cancel(outcomes[0]))).toBe("not-found");
    for (const group of ["g", "later"]) await work({ group });
    expect(runs).toEqual([8, 8]);
  });

  it.each([
    ["runs", never, () => {}],
    ["has finished", () => {}, () => {}],
    ["has failed", fail, () => {}],
    ["has abandoned", never, ({ worker }) => void worker.stop()],
    ["has lost", never, ({ other }) => (other.isCutOff = true)],
  ])("stores nothing if another group %s the job", async (_, handle, disturb) => {
    const { replace, run, work, clock } = await withJobs();
    const first = await run(replace(1));
    disturb(await work({ group: "h", backoffMs: 60_000, stopTimeoutMs: 10 }, handle));
    await clock.advance(3_000);
    expect(await run(replace(2))).toEqual({ ...first, duplicate: true });
  });

  it("is not prevented by maxLag, a lost response or a group that skipped the job", async () => {
    const { replace, run, work, app } = await withJobs();
    await run(replace(1));
    await work({ group: "h", from: "latest" });
    app.loses = vi.fn<() => boolean>().mockReturnValueOnce(true);
    expect(await run(replace(2, { maxLag: 1 }))).toMatchObject({ offset: 1, replaced: true });
  });

  it("is not undone by an earlier call that timed out and arrives late", async () => {
    const { replace, run, app, broker, jobs } = await withJobs({ partitions: 3 });
    await run(replace(1));
    const request = vi.spyOn(app.transport, "request").mockRejectedValue(new Error("delayed"));
    expect(await run(replace(2))).toMatchObject({ kind: "unknown" });
    const { name, argument } = app.calls.at(-1);
    request.mockRestore();
    await run(replace(3));
    await expect(run(broker.command(name, argument))).rejects.toThrow("fenced");
    expect(await run(jobs.get("id"))).toMatchObject({ value: 3 });
  });

  it("does not let a job escape a concurrent cancel", async () => {
    const { replace, run, broker, jobs, lag } = await withJobs();
    await run(replace(1));
    vi.spyOn(broker, "command").mockImplementationOnce(async (...call) => {
      await replace(2);
      return broker.command(...call);
    });
    expect([await run(jobs.cancel("id")), await lag()]).toEqual(["cancelled", 0]);
  });

  it("does not grow the state while no worker reads", async () => {
    const { replace, run, broker, lag } = await withJobs();
    const fields = (at) => ({ jobId: `${at % 5}`, delayMs: (at % 2) * DAY_MS });
    await run(Promise.all(upTo(3_000).map((at) => replace(at, fields(at)))));
    expect(await lag()).toBe(5);
    expect(pack(broker.state).length).toBeLessThan(6_000);
  });

  it("does not grow the leader's index of the jobs that wait for a key", async () => {
    const { replace, publish, run, work, clock } = await withJobs();
    await publish(["running"], { key: "k" });
    await work({ concurrency: 2 }, never);
    const load = vi.spyOn(JobPlanner.prototype, "load");
    onTestFinished(() => load.mockRestore());
    for (const round of upTo(8)) {
      await run(Promise.all(upTo(1_000).map((at) => replace(round, { jobId: `${at}`, key: "k" }))));
      await clock.advance(10);
    }
    expect(load).toHaveBeenCalledOnce();
  });

  it("is rejected at the limit of ranges, until all groups have read the oldest", async () => {
    const { replace, publish, run, work, partition } = await withJobs();
    await publish([0]);
    await run(replace(1, { delayMs: DAY_MS }));
    partition.replaced = upTo(MAX_REPLACED_RANGES).map((at) => [10 * at, 10 * at + 1, 0]);
    expect(await run(replace(2))).toMatchObject({ kind: "rejected", reason: "too-many" });
    await work();
    expect(await run(replace(3))).toMatchObject({ replaced: true });
  });

  it("is reported at the limit of ranges", async () => {
    const { partition, clock, queue } = await withJobs();
    partition.replaced = upTo(MAX_REPLACED_RANGES).map((at) => [10 * at, 10 * at + 1, 0]);
    await clock.advance(60_000);
    expect(queue.explain()).toEqual([expect.stringContaining("new or rewound group")]);
  });

  it("does not remove a job from a backup that has already begun", async () => {
    const { replace, run, broker, clock } = await withJobs();
    for (const value of upTo(2)) await run(replace(value));
    const write = captureState(broker.state);
    await run(replace(2));
    const { topics } = JSON.parse(Buffer.concat(await run(write(clock))).toString());
    expect(topics[0].partitions).toMatchObject([{ end: 2, replaced: [[0, 1, 0]] }]);
  });

  it("leaves one version in a backup", async () => {
    const fileSystem = new MemoryFileSystem();
    const source = await started({ directory: "/source" }, { fileSystem });
    await source.createTopic("t", { groups: ["g"] });
    for (const value of upTo(3))
      await source.topic("t").publish({ value, jobId: "id", replace: true });
    await source.backup("/backup");
    const target = await started({ directory: "/target" }, { fileSystem });
    await target.restore("/backup");
    expect(await target.topic("t").jobs({ group: "g" }).counts()).toMatchObject({ waiting: 1 });
  });
});

it.each([
  [1, 3, ["g"]],
  [3, 20, ["g"]],
  [3, 20, []],
  [1, 10_001, ["g"]],
])(
  "a restore has the job IDs of the captured instant: %i partitions, %i jobs, groups %j",
  async (partitions, count, groups) => {
    const start = () => started({ directory: "/queue" }, { fileSystem: new MemoryFileSystem() });
    const [source, target] = [await start(), await start()];
    await source.createTopic("t", { partitions, groups });
    const replace = (queue, at, value) =>
      queue
        .topic("t")
        .publish({ value, key: value, jobId: `${at}`, delayMs: (at % 2) * DAY_MS, replace: true });
    for (let at = 0; at < count; at += 1_000)
      await Promise.all(
        upTo(Math.min(1_000, count - at)).map((each) => replace(source, at + each, "first")),
      );
    const backup = queueBackup(source);
    const full = await backup.capture();
    await replace(source, 0, "second");
    const incremental = await backup.capture();
    await replace(source, 0, "too late");
    const parts = [[full], [incremental, full]].map(
      ([state, since]) =>
        async function* () {
          yield* (await backup.export(state, since)).chunks;
        },
    );
    await queueBackup(target).import(parts);

    expect(await replace(target, count - 1, "new")).toMatchObject({ replaced: true });
    await target.createTopic("t", { partitions, groups: ["g"] });
    const jobs = target.topic("t").jobs({ group: "g" });
    expect(await jobs.get("0")).toMatchObject({ value: "second" });
    expect(await jobs.cancel("1")).toBe("cancelled");
    const { waiting, delayed } = await jobs.counts();
    expect(waiting + delayed).toBe(count - 1);
  },
);

it("a restore fails rather than omit job IDs, and can be repeated once the nodes agree on a version", async () => {
  const fileSystem = new MemoryFileSystem();
  const source = await started({ directory: "/source" }, { fileSystem });
  await source.createTopic("t", { groups: ["g"] });
  await source.topic("t").publish({ value: 0, jobId: "id" });
  await source.backup("/backup");
  const target = await started({ directory: "/target" }, { fileSystem });
  const link = QueueClient.linkOf(target);
  const call = link.call.bind(link);
  const gated = new QueueError("unavailable", "cannot use restoreJobIds until every node knows it");
  const spy = vi
    .spyOn(link, "call")
    .mockImplementation((name, ...rest) =>
      name === "restoreJobIds" ? Promise.reject(gated) : call(name, ...rest),
    );
  await expect(target.restore("/backup")).rejects.toThrow("until every node knows it");
  spy.mockRestore();
  await target.restore("/backup");
  const jobs = target.topic("t").jobs({ group: "g" });
  expect([await jobs.counts(), await jobs.get("id")]).toMatchObject([
    { waiting: 1 },
    { offset: 0 },
  ]);
});

it("a restored ID names the latest unfinished job", async () => {
  const fileSystem = new MemoryFileSystem();
  const source = await started({ directory: "/source" }, { fileSystem });
  await source.createTopic("t", { partitions: 3, groups: ["g"] });
  const topic = source.topic("t");
  await topic.publish({ value: 0, jobId: "id", partition: 2, timestampMs: 1_000 });
  await source.backup("/first");
  const copy = await started({ directory: "/copy" }, { fileSystem });
  await copy.restore("/first");
  const again = { value: 1, jobId: "id", partition: 0 };
  expect(await copy.topic("t").publish(again)).toMatchObject({ duplicate: true });
  // Before command version 7, a second job could take the ID of an unfinished one.
  for (const partition of QueueClient.linkOf(copy).options.broker.state.partitions.values())
    delete partition.jobIdTable;
  await copy.topic("t").publish(again);
  await copy.topic("t").publish({ value: 2, jobId: "cancelled" });
  await copy.topic("t").jobs({ group: "g" }).cancel("cancelled");
  await copy.backup("/second");
  const target = await started({ directory: "/target" }, { fileSystem });
  await target.restore("/second");
  const jobs = target.topic("t").jobs({ group: "g" });
  expect([await jobs.get("id"), await jobs.get("cancelled")]).toMatchObject([
    { value: 1 },
    undefined,
  ]);
});

it("a job with the shortest window can be published again as soon as it has finished", async () => {
  const { replace, run, work, clock, runs } = await withJobs();
  let finish;
  const promise = new Promise((resolve) => (finish = resolve));
  const debounce = (value) => run(replace(value, { deduplicateForMs: 1 }));
  await debounce(1);
  await work({}, ({ value }) => promise.then(() => runs.push(value)));
  expect(await debounce(2)).toMatchObject({ duplicate: true });
  finish();
  await clock.advance(250);
  await debounce(2);
  await clock.advance(250);
  expect(runs).toEqual([1, 2]);
});

it("replaced ranges match a set, and are merged", async () => {
  const property = fc.property(fc.shuffledSubarray(upTo(20)), fc.nat(20), (offsets, from) => {
    const partition = { replaced: [] };
    for (const offset of offsets) addReplaced(partition, offset, true);
    expect(new Set(upTo(21).filter((at) => isReplaced(partition, at)))).toEqual(new Set(offsets));
    expect(partition.replaced.length).toBe(
      offsets.filter((at) => !offsets.includes(at - 1)).length,
    );
    const all = offsets.filter((at) => at >= from && at < 15).length;
    expect(countReplaced(partition, from, 15)).toEqual({ all, longDelays: all });
  });
  await fc.assert(property, { seed: 1 });
});

describe("a lookup", () => {
  it("distinguishes a dead letter from a success, per group", async () => {
    const { publish, work, run, queue } = await withJobs();
    await publish([1], { jobId: "id" });
    await work({}, () => Promise.reject(new PermanentJobError("invalid")));
    await work({ group: "h" });
    const get = (group) => run(queue.topic("t").jobs({ group }).get("id"));
    expect(await get("g")).toMatchObject({ state: "finished", deadLettered: true });
    expect(await get("h")).toMatchObject({ state: "finished", deadLettered: false });
  });

  it("never reports an evicted or unrecorded dead letter as a success", () => {
    const position = { offset: 5, metadata: "" };
    for (const at of upTo(REMEMBERED_DEAD_LETTERS + 1)) recordBuried(position, 10 + 2 * at);
    expect([4, 10, 11, 12].map((at) => wasBuried(position, at))).toEqual([
      undefined,
      undefined,
      false,
      true,
    ]);
  });
});
