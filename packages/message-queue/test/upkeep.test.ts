import { VirtualClock } from "@quorate/runtime/testing";
import { setImmediate } from "node:timers/promises";
import { expect, it, onTestFinished, vi } from "vitest";
import { createMessageQueue } from "../src/index.ts";
import { upTo, valuesOf } from "./fixtures.ts";

async function startWith(settings) {
  const clock = new VirtualClock();
  const queue = await clock.until(createMessageQueue({ cleanEveryMs: 100 }, { clock }));
  onTestFinished(() => clock.until(queue.close()));
  await clock.until(queue.createTopic("t", settings));
  const topic = queue.topic("t");
  // Unlike `advance` alone, this lets long chains of promises finish in no virtual time.
  const pass = async (ms) => {
    for (let passedMs = 0; passedMs < ms; passedMs += 50) {
      await clock.advance(50);
      await setImmediate();
    }
  };
  const run = async (promise) => {
    await setImmediate();
    return clock.until(promise);
  };
  return {
    pass,
    machine: queue.raft.machine,
    publish: (...messages) => run(Promise.all(messages.map((each) => topic.publish(each)))),
    read: () => run(valuesOf(topic.read())),
  };
}

it("removes a deleted key's value within tombstoneMs, although the partition has not doubled", async () => {
  const { pass, publish, read } = await startWith({
    retention: { byKey: true, tombstoneMs: 1_000 },
  });
  await publish({ key: "deleted", value: "secret" }, { key: "large", value: "x".repeat(9_000) });
  await pass(300);
  await publish({ key: "deleted", value: null });
  await pass(500);
  expect(await read()).toContain("secret");
  await pass(700);
  expect(await read()).not.toContain("secret");
});

it("compacts no message that is younger than min.compaction.lag.ms", async () => {
  const { pass, machine, publish, read } = await startWith({ retention: { byKey: true } });
  const kafkaConfigs = new Map([["min.compaction.lag.ms", "2000"]]);
  machine.state.topics.set("t", { ...machine.state.topics.get("t"), kafkaConfigs });
  await publish({ key: "k", value: 1 }, { key: "k", value: 2 });
  await pass(1_900);
  expect(await read()).toEqual([1, 2]);
  await publish({ key: "k", value: 3 }, { key: "k", value: 4 });
  await pass(500);
  expect(await read()).toEqual([2, 3, 4]);
});

it.each([{ ageMs: 5_000 }, { ageMs: 5_000, byKey: true }])(
  "visits no partition of an idle queue until the retention %o is due",
  async (retention) => {
    const { pass, machine, publish, read } = await startWith({ partitions: 50, retention });
    await publish(...upTo(50).map((partition) => ({ partition, key: "k", value: partition })));
    await pass(1_000);
    const logOf = vi.spyOn(machine, "logOf");
    const list = vi.spyOn(machine.options.fileSystem, "list");
    await pass(3_000);
    expect(logOf).not.toHaveBeenCalled();
    expect(list).not.toHaveBeenCalled();
    await pass(1_500);
    expect(await read()).toEqual([]);
  },
);
