import { setImmediate } from "node:timers/promises";
import { expect, it, onTestFinished, vi } from "vitest";
import { createMessageQueue } from "../src/index.ts";

const until = (check) => vi.waitFor(check, { timeout: 60_000, interval: 5 });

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
