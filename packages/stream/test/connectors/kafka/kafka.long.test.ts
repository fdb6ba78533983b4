import { freePort } from "@quorate/servers";
import { afterAll, beforeAll, describe, expect, it, vi } from "vitest";
import { type KafkaRecord, kafkaSink, kafkaSource } from "../../../src/kafka.ts";
import type { PreparedTransaction } from "../../../src/connectors/kafka/recovery.ts";
import { createPipeline, runForTest, type Sink, type SinkWriter } from "../../../src/index.ts";
import { Broker, BROKERS } from "./broker.ts";
import { batchesOf, contentOf, fill, textsOf } from "./topics.ts";

const context = { id: "out", subtask: 0, subtasks: 1 };

describe.each(BROKERS)("on a real broker: %s", (kind) => {
  let broker: Broker;
  let topics = 0;
  beforeAll(async () => {
    broker = await Broker[kind]();
  });
  afterAll(() => broker.stop());

  async function newTopic(partitions = 1): Promise<string> {
    const topic = `topic-${topics++}`;
    await broker.createTopic(topic, partitions);
    return topic;
  }

  describe("kafkaSource", () => {
    it("announces all partitions first, then reads each to its end", async () => {
      const topic = await newTopic(3);
      await fill(broker.address, topic, ["a", "b"], 0);
      await fill(broker.address, topic, ["c"], 2);
      const batches = await batchesOf(textsOf(broker.address, topic));
      const announced = batches.slice(0, 3);
      expect(announced.map(({ split, position, records }) => [split, position, records])).toEqual([
        [`${topic}/0`, 0, []],
        [`${topic}/1`, 0, []],
        [`${topic}/2`, 0, []],
      ]);
      expect(announced.map(({ isLast }) => isLast)).toEqual([false, true, false]);
      const rest = batches.slice(3).toSorted((a, b) => (a.split! < b.split! ? -1 : 1));
      expect(rest).toMatchObject([
        { split: `${topic}/0`, records: ["a", "b"], position: 2, isLast: true },
        { split: `${topic}/2`, records: ["c"], position: 1, isLast: true },
      ]);
    });

    it("replays the same records from a position, even in the middle of a batch", async () => {
      const topic = await newTopic();
      const texts = Array.from({ length: 100 }, (_, at) => `record ${at}`);
      await fill(broker.address, topic, texts);
      for (const position of [0, 1, 57, 99, 100]) {
        const positions = new Map([[`${topic}/0`, position]]);
        const batches = await batchesOf(textsOf(broker.address, topic), positions);
        expect(batches.flatMap(({ records }) => records)).toEqual(texts.slice(position));
      }
    });

    it("assigns each partition to one subtask", async () => {
      const topic = await newTopic(5);
      for (let partition = 0; partition < 5; partition++) {
        await fill(broker.address, topic, [`of ${partition}`], partition);
      }
      const { signal } = new AbortController();
      const read: string[][] = [];
      for (const subtask of [0, 1]) {
        const source = textsOf(broker.address, topic);
        const reader = await source.open({
          id: "source",
          subtask,
          subtasks: 2,
          positions: new Map(),
          signal,
        });
        const records: string[] = [];
        for await (const batch of reader) records.push(...batch.records);
        read.push(records.toSorted());
      }
      expect(read).toEqual([
        ["of 0", "of 2", "of 4"],
        ["of 1", "of 3"],
      ]);
    });

    it("commits the offsets of a stored checkpoint to its group, and can start from them", async () => {
      const topic = await newTopic(2);
      await fill(broker.address, topic, ["a", "b", "c"], 0);
      const options = {
        brokers: [broker.address],
        topics: [topic],
        group: `group of ${topic}`,
        decode: ({ value }: KafkaRecord) => String(value),
        until: "end" as const,
      };
      const { signal } = new AbortController();
      const positions = new Map<string, unknown>();
      const reader = await kafkaSource(options).open({ ...context, positions, signal });
      const iterator = (reader as AsyncIterable<unknown>)[Symbol.asyncIterator]();
      await iterator.next();
      await reader.checkpointed?.(new Map([[`${topic}/0`, 2]]));
      await iterator.return?.();
      const groups = [{ groupId: options.group }];
      const [lag] = await broker.admin.listConsumerGroupOffsets({ groups });
      expect(lag?.topics[0]?.partitions[0]?.committedOffset).toBe(2n);
      const batches = await batchesOf(kafkaSource({ ...options, from: "committed" }));
      expect(batches.flatMap(({ records }) => records)).toEqual(["c"]);
    });

    it("starts at a time, or at the end", async () => {
      const topic = await newTopic();
      const encode = (timestampMs: number): { value: string; timestampMs: number } => ({
        value: `at ${timestampMs}`,
        timestampMs,
      });
      const sink = kafkaSink<number>({ brokers: [broker.address], topic, encode });
      const writer = await sink.open(context);
      await writer.write([1_000, 2_000, 3_000]);
      await writer.close?.();
      const options = { brokers: [broker.address], topics: [topic], until: "end" as const };
      const timed = kafkaSource({
        ...options,
        decode: ({ timestampMs }) => timestampMs,
        from: { timeMs: 1_500 },
      });
      const batches = await batchesOf(timed);
      expect(batches.flatMap(({ records }) => records)).toEqual([2_000, 3_000]);
      const late = kafkaSource({ ...options, decode: String, from: "latest" });
      const [announced, ...others] = await batchesOf(late);
      expect(announced).toMatchObject({ position: 3, isLast: true });
      expect(others).toEqual([]);
    });

    it("fails at a position that retention has deleted, unless afterLoss allows skipping", async () => {
      const topic = await newTopic();
      await fill(broker.address, topic, ["a", "b", "c"]);
      const partitions = [{ partition: 0, offset: 2n }];
      await broker.admin.deleteRecords({ topics: [{ name: topic, partitions }] });
      const positions = new Map([[`${topic}/0`, 0]]);
      await expect(batchesOf(textsOf(broker.address, topic), positions)).rejects.toMatchObject({
        code: "position-lost",
        message: expect.stringContaining(`${topic}/0 at offset 0`),
      });
      const warn = vi.spyOn(process, "emitWarning").mockImplementation(() => {});
      const options = { brokers: [broker.address], topics: [topic], until: "end" as const };
      const decode = ({ value }: KafkaRecord): string => String(value);
      const source = kafkaSource({ ...options, decode, afterLoss: "earliest" });
      const batches = await batchesOf(source, positions);
      expect(batches.flatMap(({ records }) => records)).toEqual(["c"]);
      expect(warn).toHaveBeenCalledOnce();
      warn.mockRestore();
    });

    it("fails at an invalid record and names its offset, or skips it and calls onInvalid", async () => {
      const topic = await newTopic();
      await fill(broker.address, topic, ["1", "{", "3"]);
      const options = {
        brokers: [broker.address],
        topics: [topic],
        until: "end" as const,
        decode: ({ value }: KafkaRecord): number => JSON.parse(String(value)) as number,
      };
      await expect(batchesOf(kafkaSource(options))).rejects.toMatchObject({
        code: "invalid-record",
        message: expect.stringContaining(`${topic}/0 at offset 1`),
      });
      const dead: string[] = [];
      const tolerant = kafkaSource({
        ...options,
        onInvalid: (_, { value }) => dead.push(String(value)),
      });
      const batches = await batchesOf(tolerant);
      expect(batches.flatMap(({ records }) => records)).toEqual([1, 3]);
      expect(dead).toEqual(["{"]);
    });

    it("skips aborted transactions, even several of one producer", async () => {
      const topic = await newTopic();
      const sink = transactional(topic);
      for (const round of [1, 2, 3]) {
        const dropped = await sink.open(context);
        await dropped.write([`dropped ${round}`]);
        await dropped.close?.(); // Aborts.
        const writer = await sink.open(context);
        await writer.write([`kept ${round}`]);
        await writer.commit(await writer.prepare(round));
        await writer.close?.();
      }
      expect(await contentOf(broker.address, topic)).toEqual(["kept 1", "kept 2", "kept 3"]);
      const all = await batchesOf(textsOf(broker.address, topic, "uncommitted"));
      expect(all.flatMap(({ records }) => records)).toHaveLength(6);
    });

    it("stops before an open transaction, unless it reads uncommitted records", async () => {
      const topic = await newTopic();
      await fill(broker.address, topic, ["before"]);
      const writer = await transactional(topic).open(context);
      await writer.write(["open"]);
      await fill(broker.address, topic, ["after"]);
      expect(await contentOf(broker.address, topic)).toEqual(["before"]);
      const all = await batchesOf(textsOf(broker.address, topic, "uncommitted"));
      expect(all.flatMap(({ records }) => records)).toEqual(["before", "open", "after"]);
      await writer.close?.();
    });

    it("ends a pending read when its signal aborts", async () => {
      const topic = await newTopic();
      const stop = new AbortController();
      const source = kafkaSource({
        brokers: [broker.address],
        topics: [topic],
        decode: String,
        maxWaitMs: 30_000,
      });
      const { signal } = stop;
      const reader = await source.open({ ...context, positions: new Map(), signal });
      const iterator = (reader as AsyncIterable<unknown>)[Symbol.asyncIterator]();
      await iterator.next();
      const waiting = iterator.next();
      stop.abort();
      expect(await waiting).toMatchObject({ done: true });
    });
  });

  function transactional(
    topic: string,
    prefix = `sink of ${topic}`,
    timeoutMs = 60_000,
  ): Sink<string> {
    return kafkaSink<string>({
      brokers: [broker.address],
      topic,
      encode: (value) => ({ value }),
      transactionalIdPrefix: prefix,
      transactionTimeoutMs: timeoutMs,
    });
  }

  describe("kafkaSink, exactly once", () => {
    it("a prepared transaction is invisible until it is committed", async () => {
      const topic = await newTopic();
      const sink = transactional(topic);
      await sink.recover(context, []);
      const writer = await sink.open(context);
      await writer.write(["a", "b"]);
      const transaction = await writer.prepare(1);
      await writer.write(["c"]);
      expect(await contentOf(broker.address, topic)).toEqual([]);
      await writer.commit(transaction);
      expect(await contentOf(broker.address, topic)).toEqual(["a", "b"]);
      await writer.close?.();
    });

    it("recovery commits the prepared transaction and aborts the next one", async () => {
      const topic = await newTopic();
      const { prepared } = await crashed(transactional(topic));
      expect(await contentOf(broker.address, topic)).toEqual([]);
      // Recover from the serialized name, as another process would.
      const stored = JSON.parse(JSON.stringify(prepared)) as PreparedTransaction;
      await transactional(topic).recover(context, [stored]);
      expect(await contentOf(broker.address, topic)).toEqual(["prepared"]);
    });

    it("repeated recovery changes nothing, even after the transactional ID was reused", async () => {
      const topic = await newTopic();
      const { prepared } = await crashed(transactional(topic));
      const sink = transactional(topic);
      await sink.recover(context, [prepared]);
      await sink.recover(context, [prepared]);
      const writer = await sink.open(context);
      await writer.write(["of a run that crashed, too"]);
      await sink.recover(context, [prepared]);
      expect(await contentOf(broker.address, topic)).toEqual(["prepared"]);
      await expect(writer.close?.()).rejects.toMatchObject({ code: "fenced" });
    });

    it("recovery aborts the transaction of a checkpoint that was not stored", async () => {
      const topic = await newTopic();
      await crashed(transactional(topic));
      await transactional(topic).recover(context, []);
      expect(await contentOf(broker.address, topic)).toEqual([]);
      await fill(broker.address, topic, ["readers do not wait for it"]);
      expect(await contentOf(broker.address, topic)).toEqual(["readers do not wait for it"]);
    });

    it("repeating the last commit does not commit a newer transaction with the same ID", async () => {
      const topic = await newTopic();
      const writer = await transactional(topic).open(context);
      await writer.write(["first"]);
      const first = await writer.prepare(1);
      await writer.commit(first);
      await writer.write(["not stored"]);
      await writer.prepare(2);
      await writer.write(["not stored either"]);
      // Checkpoint 2 was not stored when the program died.
      await transactional(topic).recover(context, [first]);
      expect(await contentOf(broker.address, topic)).toEqual(["first"]);
    });

    it("an old run is fenced once another run has recovered", async () => {
      const topic = await newTopic();
      const zombie = await transactional(topic).open(context);
      await zombie.write(["before"]);
      await transactional(topic).recover(context, []);
      await expect(zombie.write(["after"])).rejects.toMatchObject({ code: "fenced" });
      await expect(zombie.close?.()).rejects.toMatchObject({ code: "fenced" });
      expect(await contentOf(broker.address, topic)).toEqual([]);
    });

    it("a transaction that timed out is reported as lost", async () => {
      const topic = await newTopic();
      const sink = transactional(topic, `short ${topic}`, 2_000);
      const { prepared } = await crashed(sink);
      await aborted(prepared.transactionalId);
      await expect(sink.recover(context, [prepared])).rejects.toMatchObject({
        code: "transaction-lost",
        message: expect.stringContaining("checkpoint 1"),
      });
    });

    it("two subtasks write separate transactions", async () => {
      const topic = await newTopic(2);
      const sink = transactional(topic);
      await sink.recover(context, []);
      const writers: SinkWriter<string>[] = [];
      for (const subtask of [0, 1]) {
        writers.push(await sink.open({ id: "out", subtask, subtasks: 2 }));
      }
      const names = await Promise.all(
        writers.map(async (writer, subtask) => {
          await writer.write([`of ${subtask}`]);
          return writer.prepare(1);
        }),
      );
      await sink.recover(context, names);
      const content = await contentOf(broker.address, topic);
      expect(content.toSorted()).toEqual(["of 0", "of 1"]);
    });

    it("each record takes effect once, despite crashes in batches and before commits", async () => {
      const [input, output] = [await newTopic(2), await newTopic()];
      const texts = Array.from({ length: 300 }, (_, at) => `key ${at % 7}`);
      for (let at = 0; at < texts.length; at += 30) {
        await fill(broker.address, input, texts.slice(at, at + 30), (at / 30) % 2);
      }
      const source = kafkaSource({
        brokers: [broker.address],
        topics: [input],
        until: "end" as const,
        decode: ({ value }: KafkaRecord) => String(value),
        maxPartitionBytes: 200,
      });
      const pipeline = createPipeline();
      const count = {
        create: () => 0,
        add: (sum: number) => sum + 1,
        result: (sum: number) => sum,
      };
      pipeline
        .from(source)
        .keyBy((key) => key)
        .aggregate(count, (sum, key) => `${key}: ${sum}`)
        .to(transactional(output), "out");
      const crashes = [
        { afterBatches: 5, at: "batch" },
        { afterBatches: 3, at: "before-commit" },
        { afterBatches: 1, at: "before-commit" },
        { afterBatches: 4, at: "batch" },
      ] as const;
      await runForTest(pipeline, { checkpointEvery: 2, crashes });
      const counts = new Map<string, number>();
      const expected = texts.map((key) => {
        counts.set(key, (counts.get(key) ?? 0) + 1);
        return `${key}: ${counts.get(key)}`;
      });
      expect((await contentOf(broker.address, output)).toSorted()).toEqual(expected.toSorted());
    });

    /** Simulates a crash with checkpoint 1 prepared and the next transaction open. */
    async function crashed(
      sink: Sink<string>,
    ): Promise<{ readonly prepared: PreparedTransaction }> {
      const writer = await sink.open(context);
      await writer.write(["prepared"]);
      const prepared = (await writer.prepare(1)) as PreparedTransaction;
      await writer.write(["never prepared"]);
      return { prepared };
    }

    async function aborted(transactionalId: string): Promise<void> {
      for (;;) {
        const states = await transactionStates();
        if (states.get(transactionalId) === "CompleteAbort") return;
        await new Promise((resolve) => setTimeout(resolve, 50));
      }
    }

    async function transactionStates(): Promise<ReadonlyMap<string, string>> {
      const { listTransactionsV0 } = await import("@platformatic/kafka/apis");
      const connections = await broker.admin.connectToBrokers();
      const [connection] = [...connections.values()];
      const found = await listTransactionsV0.api.async(connection!, [], [], -1n, null);
      return new Map(
        found.transactionStates.map((one) => [one.transactionalId, one.transactionState]),
      );
    }
  });

  describe("kafkaSink", () => {
    it("assigns keys to the same partitions as Java producers", async () => {
      const topic = await newTopic(16);
      // The keys and their murmur2 hashes come from Apache Kafka's own tests.
      const keys = [
        "21",
        "foobar",
        "a-little-bit-long-string",
        "abc",
        "lkjh234lh9fiuh90y23oiuhsafujhadof229phr9h19h89h8",
      ];
      const hashes = [-973932308, -790332482, -985981536, 479470107, -58897971];
      const sink = kafkaSink<string>({
        brokers: [broker.address],
        topic,
        encode: (key) => ({ key, value: key, headers: { of: key } }),
      });
      const writer = await sink.open(context);
      await writer.write(keys);
      await writer.close?.();
      const source = kafkaSource({
        brokers: [broker.address],
        topics: [topic],
        until: "end" as const,
        decode: ({ partition, key, headers }) =>
          `${String(key)} in ${partition}, of ${String(headers[0]?.[1])}`,
      });
      const records = (await batchesOf(source)).flatMap((batch) => batch.records);
      const expected = keys.map(
        (key, at) => `${key} in ${(hashes[at]! & 0x7fffffff) % 16}, of ${key}`,
      );
      expect(records.toSorted()).toEqual(expected.toSorted());
    });

    it("writes in requests of a bounded size, in order", async () => {
      const topic = await newTopic();
      const texts = Array.from({ length: 3_000 }, (_, at) => `${at}`.padEnd(1_000, "."));
      await fill(broker.address, topic, texts);
      expect(await contentOf(broker.address, topic)).toEqual(texts);
    });

    it("splits batches for a topic with a low size limit, and reports a record that exceeds it", async () => {
      const topic = `topic-${topics++}`;
      const configs = [{ name: "max.message.bytes", value: "10000" }];
      await broker.admin.createTopics({ topics: [topic], partitions: 1, replicas: 1, configs });
      const texts = Array.from({ length: 300 }, (_, at) => `${at}`.padEnd(1_000, "."));
      const writer = await transactional(topic).open(context);
      await writer.write(texts);
      await writer.commit(await writer.prepare(1));
      expect(await contentOf(broker.address, topic)).toEqual(texts);
      await expect(writer.write(["x".repeat(10_000)])).rejects.toThrow(
        /rejected a record of 10032/,
      );
      await writer.close?.();
    });

    it("a tombstone is a record without a value", async () => {
      const topic = await newTopic();
      const sink = kafkaSink<string>({
        brokers: [broker.address],
        topic,
        encode: (key) => ({ key, value: null }),
      });
      const writer = await sink.open(context);
      await writer.write(["gone"]);
      await writer.close?.();
      const source = kafkaSource({
        brokers: [broker.address],
        topics: [topic],
        until: "end" as const,
        decode: ({ key, value }) => [String(key), value],
      });
      expect((await batchesOf(source)).flatMap(({ records }) => records)).toEqual([["gone", null]]);
    });

    it("an unreachable broker fails with unavailable and its address", async () => {
      const address = `127.0.0.1:${await freePort()}`;
      const options = { brokers: [address], topics: ["any"], retryForMs: 100 };
      await expect(batchesOf(kafkaSource({ ...options, decode: String }))).rejects.toMatchObject({
        code: "unavailable",
        message: expect.stringContaining(address),
      });
    });
  });
});
