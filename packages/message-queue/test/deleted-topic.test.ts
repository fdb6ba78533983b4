import { expect, it } from "vitest";
import { createMessageQueue } from "../src/index.ts";

it("keeps the order, the counts and the flush of a handle that outlives its topic", async () => {
  const queue = await createMessageQueue();
  await queue.createTopic("orders");
  const old = queue.topic("orders");
  await old.publish({ value: "deleted" });
  await queue.deleteTopic("orders");
  await queue.createTopic("orders");

  const outcomes = [old, queue.topic("orders"), old].map((topic) => topic.publish({ value: 1 }));
  await queue.stop();

  expect(await Promise.all(outcomes)).toMatchObject([{ offset: 0 }, { offset: 1 }, { offset: 2 }]);
  expect(queue.metrics().published).toBe(4);
});
