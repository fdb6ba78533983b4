import { createMemoryNetwork } from "@quorate/transport";
import { expect, it, onTestFinished, vi } from "vitest";
import { QueueClient } from "../src/client/queue-client.ts";
import { bytes, connectMessageQueue, json, text } from "../src/index.ts";
import { started, valuesOf } from "./fixtures.ts";

async function withTopic() {
  const queue = await started();
  await queue.createTopic("t");
  return { queue, topic: queue.topic("t") };
}

async function expectInvalid(call, message) {
  await expect((async () => call())()).rejects.toMatchObject({
    code: "invalid-option",
    message: expect.stringContaining(message),
  });
}

it("publish rejects a wrong type or a misspelled option, and stores nothing", async () => {
  const { queue, topic } = await withTopic();
  for (const [fields, message] of [
    [{ delayMs: "3000" }, 'not "3000"'],
    [{ delayMs: Number.NaN }, "delayMs must be"],
    [{ delay: 3_000 }, "unknown option"],
    [{ jobID: "a" }, "unknown option"],
    [{ jobId: 7 }, "jobId must be"],
    [{ jobId: "" }, "jobId must be"],
    [{ jobId: "\ud800" }, "jobId must be"],
    [{ jobId: "x".repeat(1_025) }, "jobId must be"],
    [{ jobId: "a", deduplicateForMs: 0 }, "deduplicateForMs must be"],
    [{ deduplicateForMs: 5 }, "without a jobId"],
    [{ key: 7 }, "key must be"],
    [{ partition: "0" }, "partition must be"],
    [{ timestampMs: new Date(0) }, "timestampMs must be"],
    [{ headers: new Map([["a", "b"]]) }, "headers must be"],
    [{ headers: "ab" }, "headers must be"],
    [{ headers: { tries: 1 } }, "headers.tries must be"],
    [{ value: undefined }, "value must be"],
    [{ value: 1n }, "cannot be encoded as JSON"],
  ])
    await expectInvalid(() => topic.publish({ value: 1, ...fields }), message);
  for (const message of ["text", null, undefined, [{ value: 1 }]])
    await expectInvalid(() => topic.publish(message), "object");
  await expectInvalid(() => queue.topic("t", text()).publish({ value: 1 }), "value must be");
  await expectInvalid(() => queue.topic("t", bytes()).publish({ value: [1] }), "value must be");
  const stringCodec = { encode: JSON.stringify, decode: JSON.parse };
  await expectInvalid(() => queue.topic("t", stringCodec).publish({ value: 1 }), "not a string");
  expect(await valuesOf(topic.read())).toEqual([]);
});

it("publish accepts a received message, and null for an absent key or partition", async () => {
  const warn = vi.spyOn(process, "emitWarning").mockImplementation(() => {});
  onTestFinished(() => warn.mockRestore());
  const { topic } = await withTopic();
  await topic.publish({ value: 1, key: null, partition: null, delayMs: 0.5 });
  await topic.publish((await topic.read().next()).value);
  expect(await valuesOf(topic.read({ from: "1" }))).toEqual([1]);
  expect(warn).not.toHaveBeenCalled();
});

it("the other calls name the argument that is wrong", async () => {
  const { queue, topic } = await withTopic();
  const transport = createMemoryNetwork().transport("app");
  for (const [call, message] of [
    [() => topic.publish({ value: 1 }, { delayMs: 5 }), "publish takes one argument"],
    [() => topic.publish("hi"), "{ value: ... }"],
    [() => queue.createTopic("u", { retention: { ageMs: "5" } }), 'not "5"'],
    [() => topic.read("latest").next(), "read takes an options object"],
    [() => topic.read({ from: "" }).next(), "from must be"],
    [() => topic.read({ from: new Date("never") }).next(), "from must be"],
    [() => topic.read({ follow: "false" }).next(), "follow must be"],
    [() => topic.read({ signal: new AbortController() }).next(), "signal must be"],
    [() => topic.read({ partition: 1 }).next(), "partition must be"],
    [() => topic.deadLetters("t.dead"), "deadLetters takes an options object"],
    [() => topic.deadLetters({ groups: "g" }), "unknown option"],
    [() => topic.deadLetters().discard(), "an ID from list()"],
    [() => topic.deadLetters().retry(["all"]), 'not "all"'],
    [() => queue.topic("t", json), "codec must be"],
    [() => queue.createTopic("u", 4), "createTopic takes an options object"],
    [() => queue.createTopic("u", { retention: null }), "retention must be"],
    [() => queue.createTopic("u", { retention: { byKey: "false" } }), "retention.byKey must be"],
    [() => queue.changeTopic("t", { ageMs: 1 }), "unknown option"],
    [() => queue.changeTopic("t"), "settings must be"],
    [() => queue.deleteTopic(topic), "name must be"],
    [() => queue.lag(), "group must be"],
    [() => connectMessageQueue({ nodes: "n1" }, { transport }), "nodes must be"],
    [() => connectMessageQueue({ nodes: () => [] }, { transport }), "nodes must be"],
    [() => connectMessageQueue({ nodes: ["n1"], timeoutMs: "5" }, { transport }), "timeoutMs"],
    [() => connectMessageQueue({ nodes: ["n1"] }), "transport must be"],
  ])
    await expectInvalid(call, message);
});

it("a topic's internal fields can be neither set nor read", async () => {
  const queue = await started();
  await expect(queue.createTopic("t", { kafkaConfigs: new Map() })).rejects.toThrow(
    "unknown option",
  );
  await queue.createTopic("t");
  const { topics } = QueueClient.linkOf(queue).options.broker.state;
  topics.set("t", { ...topics.get("t"), kafkaConfigs: new Map([["a", "b"]]) });
  for (const info of [await queue.describeTopic("t"), ...(await queue.topics())])
    expect(info).not.toHaveProperty("kafkaConfigs");
});

it("read throws if the queue is closed before the last message", async () => {
  const { queue, topic } = await withTopic();
  await Promise.all([1, 2].map((value) => topic.publish({ value })));
  const messages = topic.read();
  await messages.next();
  await queue.stop();
  await expect(messages.next()).rejects.toMatchObject({ code: "closed" });
});
