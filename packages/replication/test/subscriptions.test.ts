import { expect, test } from "vitest";
import { Subscriptions } from "../src/replicate/topics/subscriptions.ts";

function createLab() {
  const runs = [];
  const subscriptions = new Subscriptions(
    (_, signal) => new Promise((resolve) => runs.push({ resolve, signal })),
    () => {},
  );
  const follow = () => {
    const updates = [];
    const listener = (update) => updates.push(update.result ?? update.event);
    const subscription = { topic: "a", listener, query: ["count", []], gapIndex: Infinity };
    subscriptions.add(subscription);
    subscriptions.start(subscription, 0);
    return { updates, stop: () => subscriptions.remove(subscription) };
  };
  return { runs, subscriptions, follow };
}

test("each subscription of a shared query gets every later event that arrived before the result", async () => {
  const { runs, subscriptions, follow } = createLab();
  const [first, second, gone] = [follow(), follow(), follow()];
  await expect.poll(() => runs).toHaveLength(1);
  gone.stop();
  for (const [index, value] of [
    [5, "included"],
    [6, "one"],
    [6, "two"],
  ])
    subscriptions.received({ topic: "a", index, value, bytes: 1 });
  runs[0].resolve({ index: 5, result: "result" });
  await expect.poll(() => first.updates).toEqual(["result", "one", "two"]);
  expect([second.updates, gone.updates]).toEqual([first.updates, []]);
});

test("a subscription does not get the result of a query that started before it", async () => {
  const { runs, follow } = createLab();
  const early = follow();
  await expect.poll(() => runs).toHaveLength(1);
  const late = [follow(), follow()];
  runs[0].resolve({ index: 1, result: "old" });
  await expect.poll(() => runs).toHaveLength(2);
  runs[1].resolve({ index: 2, result: "new" });
  await expect.poll(() => late.map(({ updates }) => updates)).toEqual([["new"], ["new"]]);
  expect(early.updates).toEqual(["old"]);
});
