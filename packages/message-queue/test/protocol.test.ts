import * as fc from "fast-check";
import { Partitioners } from "kafkajs";
import { describe, expect, it } from "vitest";
import { partitionFor } from "../src/client/messages.ts";
import { batchesIn, encodeBatch, requireBatch, withRecords } from "../src/core/record-batch.ts";
import { ERROR } from "../src/kafka/handlers.ts";
import { serveKafka } from "../src/kafka/serve-kafka.ts";
import { recordsOf } from "../src/records.ts";
import { batchOf, rawClient, started, until, upTo, valuesOf } from "./fixtures.ts";

async function served(options = {}) {
  const queue = await started();
  await queue.createTopic("t");
  const refusals = [];
  const { port } = await serveKafka(queue, {
    port: 0,
    onClientError: ({ message }) => refusals.push(message),
    ...options,
  });
  return {
    queue,
    port,
    refusals,
    ...(await rawClient(port)),
    values: () => valuesOf(queue.topic("t").read()),
  };
}

it("decodes the records that it encodes", async () => {
  const some = fc.uint8Array({ maxLength: 200, size: "max" }).map((each) => Buffer.from(each));
  const headers = fc.array(fc.tuple(some, fc.option(some)), { maxLength: 2 });
  const record = fc.record(
    {
      key: fc.option(some),
      value: fc.option(some),
      headers,
      timestampMs: fc.integer({ min: 0, max: 2e14 }),
    },
    { noNullPrototype: true },
  );
  const property = fc.property(fc.array(record, { minLength: 1 }), (records) => {
    requireBatch(encodeBatch(records));
    expect(recordsOf(encodeBatch(records))).toMatchObject(records);
  });
  await fc.assert(property, { numRuns: 30 });
});

it("puts a key into the partition that Kafka's clients choose", async () => {
  const theirs = Partitioners.DefaultPartitioner();
  const partitionMetadata = upTo(97).map((partitionId) => ({ partitionId, leader: 1 }));
  await fc.assert(
    fc.property(fc.string({ unit: "grapheme" }), (key) => {
      expect(partitionFor(Buffer.from(key), 97)).toBe(
        theirs({ topic: "t", partitionMetadata, message: { key } }),
      );
    }),
  );
});

describe("a producer", () => {
  const from = (sequence, values) => batchOf(values, { producer: 1, epoch: 0, sequence });

  it("gets the original offsets for five retried batches, and cannot skip a sequence number", async () => {
    const { produce, values } = await served();
    expect(await produce(from(1, [1]))).toMatchObject({
      errorCode: ERROR.OUT_OF_ORDER_SEQUENCE_NUMBER,
    });
    const twice = [...upTo(5), ...upTo(5)];
    const responses = await Promise.all(twice.map((at) => produce(from(at, [at]))));
    expect(responses.map(({ baseOffset }) => baseOffset)).toEqual(twice);
    expect(await produce(from(6, [6]))).toMatchObject({
      errorCode: ERROR.OUT_OF_ORDER_SEQUENCE_NUMBER,
    });
    expect(await values()).toEqual(upTo(5));
  });

  it("continues after its state is evicted, and when its sequence numbers wrap around", async () => {
    const { queue, ask, produce, values } = await served();
    await ask("InitProducerId", {});
    await queue.deleteTopic("t");
    await queue.createTopic("t");
    await produce(from(2 ** 31 - 1, [1, 2]));
    await produce(from(1, [3]));
    expect(await values()).toEqual([1, 2, 3]);
  });

  it("gets the original offset for a retry even after the batch was deleted", async () => {
    const { ask, produce, fetch } = await served();
    await produce(from(0, [1, 2]));
    await ask("DeleteRecords", { topics: [{ name: "t", partitions: [{ offset: -1 }] }] });
    expect(await produce(from(0, [1, 2]))).toMatchObject({ errorCode: 0, baseOffset: 0 });
    for (const offset of [1, 3])
      expect(await fetch(offset)).toMatchObject({ errorCode: ERROR.OFFSET_OUT_OF_RANGE });
  });

  it("learns which record lacks the key that compaction needs", async () => {
    const { queue, produce } = await served();
    await queue.changeTopic("t", { retention: { byKey: true } });
    expect((await produce(batchOf([1]))).recordErrors).toMatchObject([{ batchIndex: 0 }]);
    await expect(queue.topic("t").publish({ value: 1 })).rejects.toThrow("without a key");
  });

  it("cannot store a malformed batch", async () => {
    const { produce, values } = await served();
    const good = batchOf([1]);
    for (const bad of [
      null,
      good.subarray(0, -1),
      Buffer.from(good).fill(7, 66),
      withRecords(good, 1, Buffer.from("no record"), 0),
      batchOf([1], undefined, 0x20),
    ]) {
      expect(await produce(bad)).toMatchObject({ errorCode: ERROR.INVALID_RECORD });
    }
    expect(await values()).toEqual([]);
  });
});

describe("a fetch", () => {
  it("returns a first batch that exceeds its limit, and does not wait for more", async () => {
    const { produce, fetch } = await served();
    for (const value of [1, 2]) await produce(batchOf([value]));
    const { records } = await fetch(0, {
      partitionMaxBytes: 1,
      maxBytes: 1,
      minBytes: 1e6,
      maxWaitMs: 1e9,
    });
    expect([...batchesIn(records)]).toHaveLength(1);
  });

  it("waits for minBytes, and gets its response before later requests", async () => {
    const { queue, ask, fetch } = await served();
    const responses = Promise.all([
      fetch(0, { minBytes: 100, maxWaitMs: 1e9 }),
      ask("Metadata", {}),
    ]);
    for (const value of [1, 2]) await queue.topic("t").publish({ value });
    expect([...batchesIn((await responses)[0].records)]).toHaveLength(2);
  });
});

describe("a group", () => {
  const joining = {
    groupId: "g",
    sessionTimeoutMs: 1e6,
    rebalanceTimeoutMs: 1e6,
    protocolType: "consumer",
    protocols: [{ name: "range" }],
  };
  const join = async ({ ask }, more = {}) =>
    ask("JoinGroup", { ...joining, ...more, memberId: (await ask("JoinGroup", joining)).memberId });

  it("ignores an unused member ID, and removes a member whose session expires", async () => {
    const client = await served();
    expect(await client.ask("JoinGroup", joining)).toMatchObject({
      errorCode: ERROR.MEMBER_ID_REQUIRED,
    });
    const silent = await join(client, { sessionTimeoutMs: 500 });
    expect((await join(client)).members).toHaveLength(1);
    expect(await client.ask("Heartbeat", { groupId: "g", ...silent })).toMatchObject({
      errorCode: ERROR.UNKNOWN_MEMBER_ID,
    });
  });

  it("returns its assignment to a restarted static member, and fences the old member ID", async () => {
    const { ask } = await served();
    const own = { ...joining, groupInstanceId: "i" };
    const first = { ...own, ...(await ask("JoinGroup", own)) };
    const assignment = Buffer.from("its share");
    await ask("SyncGroup", { ...first, assignments: [{ ...first, assignment }] });
    const second = { ...own, ...(await ask("JoinGroup", own)) };
    expect(second.generationId).toBe(first.generationId);
    expect(await ask("SyncGroup", second)).toMatchObject({ assignment });
    expect(await ask("Heartbeat", first)).toMatchObject({ errorCode: ERROR.FENCED_INSTANCE_ID });
  });
});

describe("a transaction", () => {
  async function producerOf({ ask }, transactionTimeoutMs = 600_000) {
    const holder = {
      transactionalId: "x",
      ...(await ask("InitProducerId", { transactionalId: "x", transactionTimeoutMs })),
    };
    const { producerId: producer, producerEpoch: epoch } = holder;
    const v3AndBelowTopics = [{ name: "t", partitions: [0] }];
    const write = async (by, sequence) => {
      await by.ask("AddPartitionsToTxn", {
        v3AndBelowTransactionalId: "x",
        v3AndBelowProducerId: producer,
        v3AndBelowProducerEpoch: epoch,
        v3AndBelowTopics,
      });
      await by.produce(batchOf([sequence], { producer, epoch, sequence }, 0x10), "x");
    };
    return { write, end: (by, committed) => by.ask("EndTxn", { ...holder, committed }) };
  }

  it("is not ended by a late request on an abandoned connection", async () => {
    const old = await served();
    const { write, end } = await producerOf(old);
    await write(old, 0);
    const next = await rawClient(old.port);
    await end(next, true);
    await write(next, 1);
    expect(await end(old, true)).toBe("closed");
    await end(next, false);
    expect(await old.values()).toEqual([0]);
  });

  it("is aborted at its timeout, and readers continue after it", async () => {
    const client = await served();
    const { write, end } = await producerOf(client, 300);
    await write(client, 0);
    await client.produce(batchOf([7]));
    await until(async () => expect(await client.values()).toEqual([7]));
    expect(await end(client, true)).toMatchObject({ errorCode: ERROR.PRODUCER_FENCED });
  });
});

describe("the server", () => {
  it("reports the advertised address", async () => {
    const { ask } = await served({ advertise: { host: "queue.example", port: 1 } });
    expect((await ask("Metadata", {})).brokers).toMatchObject([{ host: "queue.example", port: 1 }]);
  });

  it("listens beyond loopback only with TLS and users", async () => {
    await expect(served({ host: "0.0.0.0", users: { a: "b" } })).rejects.toThrow(
      "requires `tls` and `users`",
    );
  });

  it("serves only authenticated clients, and allows one attempt per connection", async () => {
    const { ask, refusals } = await served({ users: { ada: "right" } });
    await ask("SaslHandshake", { mechanism: "PLAIN" });
    for (const password of ["wrong", "right"]) {
      const response = await ask("SaslAuthenticate", {
        authBytes: Buffer.from(`\0ada\0${password}`),
      });
      expect(response.errorCode).toBe(ERROR.SASL_AUTHENTICATION_FAILED);
    }
    expect(await ask("Metadata", {})).toBe("closed");
    expect(refusals).toEqual([expect.stringContaining("before authenticating")]);
  });

  it.each(["GET / HTTP/1.1\r\n\r\n", "\0\0\0\0", "\0\0\0\x0a\0\x03\0\x01\0\0\0\0\0\0"])(
    "closes the connection on %j, reports why, and still serves others",
    async (sent) => {
      const { socket, closed, port, refusals } = await served();
      socket.write(sent);
      await closed;
      expect(refusals).toHaveLength(1);
      expect(await (await rawClient(port)).produce(batchOf([1]))).toMatchObject({ errorCode: 0 });
    },
  );

  it("rejects a topic config that it would not honor", async () => {
    const { ask } = await served();
    const configs = [{ name: "message.timestamp.type", value: "LogAppendTime" }];
    const { topics } = await ask("CreateTopics", {
      topics: [{ name: "u", numPartitions: -1, replicationFactor: -1, configs }],
    });
    expect(topics[0].errorMessage).toBe("message.timestamp.type=LogAppendTime is not supported");
  });
});
