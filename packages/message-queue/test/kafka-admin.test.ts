import { systemClock } from "@quorate/runtime";
import { gzipSync } from "node:zlib";
import { describe, expect, it, onTestFinished } from "vitest";
import { DEAD_LETTER_GROUP } from "../src/core/dead-letters.ts";
import { HEADER_BYTES, withMaxTimestamp, withRecords } from "../src/core/record-batch.ts";
import { emptyState } from "../src/core/state.ts";
import { createTopic, deleteTopic, wasJustDeleted } from "../src/core/topics.ts";
import { ERROR } from "../src/kafka/handlers.ts";
import { serveKafka } from "../src/kafka/serve-kafka.ts";
import { MessageQueue } from "../src/message-queue.ts";
import { batchOf, started, until, valuesOf } from "./fixtures.ts";
import { framed, frameClient } from "./kafka-fixtures.ts";

const entries = (configs) => Object.entries(configs).map(([name, value]) => ({ name, value }));

async function served(configs = {}, options = {}, dependencies = {}) {
  const queue = await started({}, dependencies);
  const { port } = await serveKafka(queue, { port: 0, ...options });
  const connect = async () => {
    const client = await frameClient(port);
    onTestFinished(() => void client.socket.destroy());
    return client;
  };
  const { ask } = await connect();
  const topic = { name: "t", numPartitions: 1, replicationFactor: -1, configs: entries(configs) };
  if (!options.users) await ask("CreateTopics", { topics: [topic] });
  const resource = { resourceType: 2, resourceName: "t" };
  return {
    queue,
    ask,
    connect,
    topic,
    retention: async () => (await queue.describeTopic("t")).retention,
    alter: async (changes, { api = "IncrementalAlterConfigs", by = ask, ...more } = {}) => {
      const resources = [{ ...resource, configs: entries(changes) }];
      return (await by(api, { resources, ...more })).responses[0].errorCode;
    },
    explicit: async () => {
      const { results } = await ask("DescribeConfigs", { resources: [resource] });
      const own = results[0].configs.filter(({ configSource }) => configSource === 1);
      return Object.fromEntries(own.map(({ name, value }) => [name, value]));
    },
    produce: async (records, transactionalId = null) => {
      const topicData = [{ name: "t", partitionData: [{ index: 0, records }] }];
      const { responses } = await ask("Produce", { acks: -1, transactionalId, topicData });
      return responses[0].partitionResponses[0].errorCode;
    },
  };
}

describe("topic configs", () => {
  it("are reported as given, including those without effect", async () => {
    const configs = {
      "cleanup.policy": "delete, compact",
      "retention.bytes": "-1",
      "delete.retention.ms": "9223372036854775807",
      "min.compaction.lag.ms": "60000",
      "segment.ms": "5",
    };
    expect(await (await served(configs)).explicit()).toEqual(configs);
  });

  it("apply a retention.ms whenever the policy includes delete", async () => {
    const { alter, retention } = await served({ "cleanup.policy": "compact" });
    await alter({ "retention.ms": "60000" });
    expect((await retention()).ageMs).toBeUndefined();
    await alter({ "cleanup.policy": "compact,delete" });
    expect(await retention()).toEqual({ ageMs: 60_000, byKey: true, tombstoneMs: 86_400_000 });
  });

  it("follow changeTopic, which leaves unrelated ones alone", async () => {
    const { queue, alter, explicit, retention } = await served({
      "retention.ms": "5",
      "segment.ms": "5",
    });
    await queue.changeTopic("t", { retention: { bytes: 9 } });
    expect(await explicit()).toEqual({ "retention.bytes": "9", "segment.ms": "5" });
    await alter({ "flush.ms": "1" });
    expect((await retention()).ageMs).toBeUndefined();
  });

  it("keep both of two concurrent incremental changes", async () => {
    const { queue, alter, connect, retention } = await served();
    const other = await connect();
    // Holds both commands back until both requests have read the topic.
    const { broker } = MessageQueue.partsOf(queue);
    const propose = broker.command.bind(broker);
    const held = [];
    broker.command = async (name, ...rest) => {
      if (name === "changeTopic")
        await new Promise((resolve) => held.push(resolve) === 2 && held.forEach((go) => go()));
      return propose(name, ...rest);
    };
    await Promise.all([
      alter({ "retention.ms": "1000" }),
      alter({ "retention.bytes": "2000" }, { by: other.ask }),
    ]);
    expect(await retention()).toMatchObject({ ageMs: 1_000, bytes: 2_000 });
  });

  it("are all replaced by AlterConfigs, and unchanged by a dry run or an error", async () => {
    const { alter, explicit } = await served({ "retention.bytes": "9" });
    expect(await alter({ "retention.ms": "1" }, { validateOnly: true })).toBe(0);
    expect(await alter({ "retention.ms": "1", unknown: "1" })).toBe(ERROR.INVALID_CONFIG);
    expect(await explicit()).toEqual({ "retention.bytes": "9" });
    await alter({ "retention.ms": "1" }, { api: "AlterConfigs" });
    expect(await explicit()).toEqual({ "retention.ms": "1" });
  });

  it("start from topicDefaults, which the broker's configs report", async () => {
    const { ask, explicit } = await served({}, { topicDefaults: { retention: { ageMs: 7 } } });
    expect(await explicit()).toEqual({ "retention.ms": "7" });
    const configurationKeys = ["log.retention.ms"];
    const { results } = await ask("DescribeConfigs", {
      resources: [{ resourceType: 4, resourceName: "1", configurationKeys }],
    });
    expect(results[0].configs).toMatchObject([{ value: "7", readOnly: true }]);
  });
});

describe("topics", () => {
  it("are not created by a request that names them twice", async () => {
    const { queue, ask, topic } = await served();
    const twice = { ...topic, name: "u" };
    const { topics } = await ask("CreateTopics", { topics: [twice, twice] });
    expect(topics).toMatchObject([{ errorCode: ERROR.INVALID_REQUEST }]);
    expect(await queue.topics()).toHaveLength(1);
  });

  it("are not recreated by a metadata request that follows their deletion", async () => {
    const clock = Object.create(systemClock, { wallTime: { value: () => 0 } });
    const { queue, ask } = await served({}, {}, { clock });
    await queue.deleteTopic("t");
    await ask("Metadata", { topics: [{ name: "t" }], allowAutoTopicCreation: true });
    expect(await queue.topics()).toEqual([]);
  });

  it("can be created automatically again two seconds after their deletion", () => {
    const step = { state: emptyState(), atMs: 0, version: 2, store() {} };
    deleteTopic(step, createTopic(step, { name: "t", id: "1" }));
    expect(wasJustDeleted(step.state, "t", 1_999)).toBe(true);
    expect(wasJustDeleted(step.state, "t", 2_000)).toBe(false);
  });

  it.each([
    ["compact", ERROR.POLICY_VIOLATION],
    ["compact,delete", 0],
  ])("with the policy %s respond to DeleteRecords with %i", async (policy, errorCode) => {
    const { queue, ask } = await served({ "cleanup.policy": policy });
    await queue.topic("t").publish({ key: "k", value: 1 });
    const request = { topics: [{ name: "t", partitions: [{ offset: -1 }] }] };
    expect((await ask("DeleteRecords", request)).topics[0].partitions).toMatchObject([
      { errorCode },
    ]);
    expect(await valuesOf(queue.topic("t").read())).toEqual(errorCode ? [1] : []);
  });

  it("report the bytes that they store", async () => {
    const { ask, produce } = await served();
    await produce(batchOf([1]));
    expect((await ask("DescribeLogDirs", {})).results[0].topics).toMatchObject([
      { name: "t", partitions: [{ partitionSize: batchOf([1]).length }] },
    ]);
  });
});

it.each(["none", "gzip"])(
  "a search by time finds a batch without a maximum timestamp (compression: %s)",
  async (codec) => {
    const { ask, produce } = await served();
    const plain = withMaxTimestamp(batchOf([1]), -1);
    const gzipped = withRecords(plain, 1, gzipSync(plain.subarray(HEADER_BYTES)), 1);
    expect(await produce(codec === "gzip" ? gzipped : plain)).toBe(0);
    for (const timestamp of [1, -3]) {
      const request = { topics: [{ name: "t", partitions: [{ timestamp }] }] };
      const { topics } = await ask("ListOffsets", request);
      expect(topics[0].partitions).toMatchObject([{ offset: 0, timestamp: 1 }]);
    }
    const partitions = [{ partitionMaxBytes: 1_000 }];
    const { responses } = await ask("Fetch", { topics: [{ topic: "t", partitions }] }, 12);
    expect(responses[0].partitions[0].records.readBigInt64BE(35)).toBe(1n);
  },
);

it("an open transaction appears in DescribeTransactions and DescribeProducers", async () => {
  const { ask, produce } = await served();
  const { producerId: producer, producerEpoch: epoch } = await ask("InitProducerId", {
    transactionalId: "x",
    transactionTimeoutMs: 60_000,
  });
  await ask("AddPartitionsToTxn", {
    v3AndBelowTransactionalId: "x",
    v3AndBelowProducerId: producer,
    v3AndBelowTopics: [{ name: "t", partitions: [0] }],
  });
  await produce(batchOf([1, 2], { producer, epoch, sequence: 0 }, 0x10), "x");
  expect(await ask("DescribeTransactions", { transactionalIds: ["x"] })).toMatchObject({
    transactionStates: [{ transactionState: "Ongoing", topics: [{ topic: "t", partitions: [0] }] }],
  });
  const request = { topics: [{ name: "t", partitionIndexes: [0] }] };
  expect((await ask("DescribeProducers", request)).topics[0].partitions).toMatchObject([
    { activeProducers: [{ producerId: producer, lastSequence: 1, currentTxnStartOffset: 0 }] },
  ]);
});

describe("groups", () => {
  const subscriptionToT = Buffer.from("000000000001000174ffffffff", "hex");
  const joining = {
    groupId: "g",
    groupInstanceId: "i",
    sessionTimeoutMs: 60_000,
    protocolType: "consumer",
    protocols: [{ name: "range", metadata: subscriptionToT }],
  };
  const topics = [{ name: "t", partitions: [{ partitionIndex: 0 }] }];

  it("of workers appear as consumers, and reject classic members while jobs are pending", async () => {
    const { queue, ask } = await served();
    await queue.topic("t").publish({ value: 1, delayMs: 86_400_000 });
    const worker = queue.topic("t").work({ group: "g" }, () => {});
    await until(async () => expect(await queue.lag("g")).toMatchObject([{ jobs: 1 }]));
    const [running] = (await ask("DescribeGroups", { groups: ["g"] })).groups;
    expect(running.members[0].memberAssignment.toString("hex")).toBe(
      "000000000001000174000000010000000000000000",
    );
    await worker.stop();
    expect((await ask("ListGroups", {})).groups).toMatchObject([{ protocolType: "consumer" }]);
    expect((await ask("JoinGroup", joining)).errorCode).toBe(ERROR.INCONSISTENT_GROUP_PROTOCOL);
  });

  it("lose offsets to OffsetDelete only if no member subscribes to the topic", async () => {
    const { queue, ask } = await served();
    const deleteOffsets = async () =>
      (await ask("OffsetDelete", { groupId: "g", topics })).topics[0].partitions[0].errorCode;
    await ask("OffsetCommit", { groupId: "g", topics });
    const { memberId } = await ask("JoinGroup", joining);
    expect(await deleteOffsets()).toBe(ERROR.GROUP_SUBSCRIBED_TO_TOPIC);
    expect(await queue.lag("g")).toHaveLength(1);
    await ask("LeaveGroup", { groupId: "g", members: [{ memberId }] });
    expect(await deleteOffsets()).toBe(0);
    expect(await queue.lag("g")).toEqual([]);
  });

  it("cannot use the name that is reserved for dead letters", async () => {
    const { ask } = await served();
    const groupId = DEAD_LETTER_GROUP;
    for (const [name, request] of Object.entries({
      JoinGroup: { ...joining, groupId },
      ConsumerGroupHeartbeat: { groupId },
      OffsetCommit: { groupId, topics },
      OffsetFetch: { groups: [{ groupId }] },
      OffsetDelete: { groupId, topics },
      DeleteGroups: { groupsNames: [groupId] },
    })) {
      const response = JSON.stringify(await ask(name, request));
      expect(response, name).toContain(`"errorCode":${ERROR.INVALID_GROUP_ID}`);
    }
  });

  it("reject a session timeout below minSessionTimeoutMs", async () => {
    const { ask } = await served({}, { minSessionTimeoutMs: 60_001 });
    expect((await ask("JoinGroup", joining)).errorCode).toBe(ERROR.INVALID_SESSION_TIMEOUT);
  });
});

describe("serveKafka", () => {
  it("accepts a bare token after SaslHandshake version 0, with the right password only", async () => {
    const { connect } = await served({}, { users: { ada: "right" } });
    const authenticate = async (password) => {
      const client = await connect();
      await client.ask("SaslHandshake", { mechanism: "PLAIN" }, 0);
      await client.send(framed(`\0ada\0${password}`));
      return client.ask("Metadata", {});
    };
    expect((await authenticate("right")).brokers).toHaveLength(1);
    await expect(authenticate("wrong")).rejects.toThrow("closed");
  });

  it.each([
    [9_092, "options object"],
    [{ port: "0" }, "port"],
    [{ port: 0, user: { ada: "sesame" } }, "unknown option"],
    [{ port: 0, ssl: {} }, "unknown option"],
    [{ port: 0, users: "ada:sesame" }, "users"],
    [{ port: 0, users: new Map([["ada", "sesame"]]) }, "users"],
    [{ port: 0, insecure: "false" }, "insecure"],
    [{ port: 0, advertise: "example" }, "advertise"],
  ])("rejects the options %o without revealing a password", async (options, text) => {
    const error = await serveKafka(await started(), options).catch((thrown) => thrown);
    expect(error).toMatchObject({ code: "invalid-option", message: expect.stringContaining(text) });
    expect(error.message).not.toContain("sesame");
  });

  it("releases its port on stop(), and rejects a closed queue", async () => {
    const queue = await started();
    await using first = await serveKafka(queue, { port: 0 });
    await first.stop();
    await using second = await serveKafka(queue, { port: first.port });
    await queue.close();
    await expect(frameClient(second.port)).rejects.toThrow("ECONNREFUSED");
    await expect(serveKafka(queue, { port: 0 })).rejects.toMatchObject({ code: "closed" });
  });
});
