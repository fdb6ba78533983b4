import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { setImmediate } from "node:timers/promises";
import { expect, it, onTestFinished, vi } from "vitest";
import { createMessageQueue } from "../src/index.ts";

const until = (check) => vi.waitFor(check, { timeout: 60_000, interval: 5 });

async function scratch() {
  const directory = await mkdtemp(join(tmpdir(), "quorate-programs-"));
  onTestFinished(() => rm(directory, { recursive: true }));
  return directory;
}

function processWarnings() {
  const spy = vi.spyOn(process, "emitWarning").mockImplementation(() => {});
  onTestFinished(() => spy.mockRestore());
  return () => spy.mock.calls.map(([warning]) => String(warning));
}

/** Runs two workers that add each deposit to one balance, and yield between the read and the write. */
async function balanceAfter(queue, count) {
  let balance = 0;
  let finished = 0;
  for (const _ of [1, 2]) {
    queue.topic("deposits").work({ group: "ledger", concurrency: 1 }, async ({ value }) => {
      const before = balance;
      await setImmediate();
      balance = before + value;
      finished++;
    });
  }
  await until(() => expect(finished).toBe(count));
  return balance;
}

it("jobs of one explicit partition do not run on two workers at once", async () => {
  await using queue = await createMessageQueue();
  await queue.createTopic("deposits", { partitions: 2 });
  for (let count = 0; count < 20; count++)
    await queue.topic("deposits").publish({ partition: 1, value: 100 });
  expect(await balanceAfter(queue, 20)).toBe(2_000);
});

it("a retired group that holds back retention is named in a warning, with a remedy that works", async () => {
  const warnings = processWarnings();
  await using queue = await createMessageQueue({ cleanEveryMs: 20 });
  await queue.createTopic("events", { retention: { bytes: 1_000 } });
  const events = queue.topic("events");
  await events.publish({ value: "first" });
  const retired = events.work({ group: "mailer-v1" }, () => void retired.stop());
  await retired.done;

  events.work({ group: "mailer-v2" }, () => {});
  await until(async () => {
    await events.publish({ value: "x".repeat(10_000) });
    expect(warnings()).toContainEqual(expect.stringContaining('deleteGroup("mailer-v1")'));
  });
  expect((await events.read({ from: 1 }).next()).value).toBeDefined();
  await queue.deleteGroup("mailer-v1");
  await until(async () =>
    expect((await events.read().next()).value?.offset ?? Infinity).toBeGreaterThan(1),
  );
});

it.each(["127.0.0.1:9092", { port: 9_092 }, 9_092])(
  "a directory that was created while listen %j was ignored opens with a warning",
  async (listen) => {
    const warnings = processWarnings();
    const directory = await scratch();
    const created = await createMessageQueue({ directory });
    await created.createTopic("orders");
    await created.topic("orders").publish({ value: "soup" });
    await created.close();

    await using queue = await createMessageQueue({ directory, listen });
    expect(await queue.topic("orders").read().next()).toMatchObject({ value: { value: "soup" } });
    expect(warnings()).toEqual([expect.stringMatching(/ignores listen.*restore a backup/)]);
  },
);

it("a queue in memory ignores listen with a warning", async () => {
  const warnings = processWarnings();
  await using queue = await createMessageQueue({ listen: "127.0.0.1:9092" });
  expect(await queue.topics()).toEqual([]);
  expect(warnings()).toEqual([expect.stringMatching(/ignores listen.*directory/)]);
});
