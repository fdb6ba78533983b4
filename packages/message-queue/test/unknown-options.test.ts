import { afterAll, expect, it } from "vitest";
import { connectMessageQueue, createMessageQueue } from "../src/index.ts";
import { parseState } from "../src/backup/captured-state.ts";
import { capture } from "../src/backup/export-queue.ts";
import { serveCalls } from "../src/client/leader-link.ts";
import { QueueClient } from "../src/client/queue-client.ts";
import { serveKafka } from "../src/kafka/serve-kafka.ts";
import { QueueError } from "../src/queue-error.ts";
import { createMemoryNetwork } from "@quorate/transport";

const TYPO = { typo: true };
const queue = await createMessageQueue();
await queue.createTopic("t");
const topic = queue.topic("t");
afterAll(() => queue.stop());

it("work throws for a misspelled ordered", () => {
  expect(() => topic.work({ group: "g", orderd: true }, () => {})).toThrow(/"orderd".* ordered/);
});

it("a misspelled listen lists the options of a node with an address", async () => {
  await expect(createMessageQueue({ lisen: "127.0.0.1:0" })).rejects.toThrow(
    /"lisen".* join, .* listen, .* tls/,
  );
  await expect(createMessageQueue({ tls: {} })).rejects.toThrow("unless the node has listen");
});

it("connectMessageQueue names the element that is not an address", () => {
  expect(() => connectMessageQueue({ nodes: [23_301] })).toThrow(/nodes\[0] must be .*, not 23301/);
});

it("a stored state may have fields that this version does not read", async () => {
  const state = await capture(QueueClient.linkOf(queue));
  const topics = state.topics.map((each) => ({ ...each, ...TYPO }));
  expect(parseState({ ...state, ...TYPO, topics }).topics).toHaveLength(1);
  expect(() => parseState({ ...state, topics: [{ id: 1 }] })).toThrow("state.topics[0].id must be");
});

it("a leader that does not know a call is refused by name", async () => {
  const network = createMemoryNetwork();
  await using node = network.transport("node");
  await using transport = network.transport("client");
  await Promise.all([node.start(), transport.start()]);
  const answer = async (name) => {
    if (name === "topic") return queue.describeTopic("t");
    throw new QueueError("invalid-option", `unknown call "${name}"`);
  };
  serveCalls({ answer, leader: "node" }, node, "queue");
  await using client = connectMessageQueue({ nodes: ["node"] }, { transport });
  const worker = client.topic("t").work({ group: "g", ordered: true, onWarning() {} }, () => {});
  await expect(worker.done).rejects.toThrow("runs Quorate 0.2.0 or earlier");
});

it.each([
  ["createMessageQueue", () => createMessageQueue(TYPO)],
  ["createMessageQueue's log", () => createMessageQueue({ log: TYPO })],
  ["createMessageQueue's dependencies", () => createMessageQueue({}, TYPO)],
  ["connectMessageQueue", () => connectMessageQueue(TYPO)],
  ["serveKafka", () => serveKafka(queue, TYPO)],
  ["topicDefaults", () => serveKafka(queue, { port: 0, topicDefaults: TYPO })],
  [
    "advertise",
    () => serveKafka(queue, { port: 0, advertise: { host: "127.0.0.1", port: 1, ...TYPO } }),
  ],
  ["queue.createTopic", () => queue.createTopic("u", TYPO)],
  ["retention", () => queue.createTopic("u", { retention: TYPO })],
  [
    "topicDefaults.retention",
    () => serveKafka(queue, { port: 0, topicDefaults: { retention: TYPO } }),
  ],
  ["queue.changeTopic", () => queue.changeTopic("t", TYPO)],
  ["topic.publish", () => topic.publish({ value: 1, ...TYPO })],
  ["topic.subscribe", () => topic.subscribe(TYPO).next()],
  ["topic.work", () => topic.work(TYPO, () => {})],
  ["topic.read", () => topic.read(TYPO).next()],
  ["topic.jobs", () => topic.jobs(TYPO)],
  ["topic.deadLetters", () => topic.deadLetters(TYPO)],
])("%s throws for an unknown option, and lists the valid ones", async (_, call) => {
  await expect((async () => call())()).rejects.toMatchObject({
    code: "invalid-option",
    message: expect.stringMatching(
      /unknown option "[\w.]*typo"; (valid options: |it has no options)/,
    ),
  });
});
