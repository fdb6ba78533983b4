import { TimeoutError } from "@platformatic/kafka";
import { VirtualClock } from "@quorate/runtime/testing";
import { describe, expect, it, vi } from "vitest";
import type { Batch } from "../../../src/index.ts";
import { type KafkaRecord, kafkaSink, kafkaSource } from "../../../src/kafka.ts";
import { KafkaClient } from "../../../src/connectors/kafka/kafka-client.ts";
import { LATEST, offsetAt } from "../../../src/connectors/kafka/offsets.ts";
import { endTransaction } from "../../../src/connectors/kafka/transactions.ts";
import { FakeBroker } from "./fake-broker.ts";
import { batchesOf, contentOf, fill, textsOf } from "./topics.ts";

describe("kafkaSource", () => {
  it("is caught up only without an open transaction, as of the time of its request", async () => {
    await using broker = await FakeBroker.start();
    await fill(broker.address, "t", ["a"]);
    await fill(broker.address, "t", ["of an open transaction"]);
    broker.lastStableOffset = 1;
    let fetches = 0;
    broker.isSilentTo = (apiKey) => {
      if (apiKey === 1 && ++fetches === 5) broker.lastStableOffset = undefined;
      return false;
    };
    const clock = Object.assign(new VirtualClock(), { wallTime: () => fetches });
    const source = kafkaSource(
      { brokers: [broker.address], topics: ["t"], decode: ({ offset }) => offset },
      { clock },
    );
    const { signal } = new AbortController();
    const context = { id: "t", subtask: 0, subtasks: 1, positions: new Map(), signal };
    const events: unknown[] = [];
    for await (const { records, caughtUpAtMs } of await source.open({
      ...context,
      followsClock: true,
    })) {
      events.push(...records);
      if (caughtUpAtMs !== undefined && events.push({ caughtUpAtMs }) >= 4) break;
    }
    expect(events).toEqual([0, 1, { caughtUpAtMs: 4 }, { caughtUpAtMs: 5 }]);
  });

  it("with until: end, stops at the end offset for its isolation level", async () => {
    await using broker = await FakeBroker.start();
    await fill(broker.address, "t", ["a", "b"]);
    await fill(broker.address, "t", ["of an open transaction"]);
    broker.lastStableOffset = 2;
    expect(await contentOf(broker.address, "t")).toEqual(["a", "b"]);
    const all = await batchesOf(textsOf(broker.address, "t", "uncommitted"));
    expect(all.flatMap(({ records }) => records)).toEqual(["a", "b", "of an open transaction"]);
    expect(all.at(-1)).toMatchObject({ position: 3, isLast: true });
  });
});

describe("a group's offset that retention has deleted", () => {
  async function shortened(): Promise<FakeBroker> {
    const broker = await FakeBroker.start();
    for (const text of ["deleted", "deleted, too", "first", "second"]) {
      await fill(broker.address, "t", [text]);
    }
    broker.firstOffset = 2;
    broker.committed.set("readers", 1);
    return broker;
  }

  function read(
    { address }: FakeBroker,
    afterLoss?: "earliest" | "latest",
  ): Promise<readonly Batch<string>[]> {
    const options = { brokers: [address], topics: ["t"], group: "readers", until: "end" as const };
    const decode = ({ value }: KafkaRecord): string => String(value);
    const source = { ...options, decode, from: "committed" as const };
    return batchesOf(kafkaSource({ ...source, ...(afterLoss && { afterLoss }) }));
  }

  it("fails with position-lost, naming the available offsets and the remedy", async () => {
    await using broker = await shortened();
    await expect(read(broker)).rejects.toMatchObject({
      code: "position-lost",
      message: expect.stringMatching(
        /^t\/0 at offset 1 does not exist.* 2 to 4.*afterLoss: "earliest"/,
      ),
    });
  });

  it.each([
    ["earliest", ["first", "second"], 2],
    ["latest", [], 4],
  ] as const)("is skipped with a warning under afterLoss: %s", async (afterLoss, texts, at) => {
    const warn = vi.spyOn(process, "emitWarning").mockImplementation(() => {});
    await using broker = await shortened();
    const batches = await read(broker, afterLoss);
    expect(batches.flatMap(({ records }) => records)).toEqual(texts);
    // The new position reaches the next checkpoint even if no record follows.
    expect(batches[1]).toMatchObject({ records: [], position: at, dropped: { skipped: at - 1 } });
    const text = expect.stringContaining(`t/0 at offset 1 does not exist`);
    expect(warn).toHaveBeenCalledExactlyOnceWith(
      text,
      expect.objectContaining({ code: "QUORATE_KAFKA_LOSS" }),
    );
    warn.mockRestore();
  });
});

describe("kafkaSink", () => {
  async function write(
    broker: FakeBroker,
    texts: readonly string[],
    header = "",
    maxRequestBytes = 1_000,
  ): Promise<void> {
    const sink = kafkaSink<string>({
      brokers: [broker.address],
      topic: "t",
      maxRequestBytes,
      encode: (value) => ({ key: value.slice(0, 3), value, headers: { trace: header } }),
    });
    const writer = await sink.open({ id: "out", subtask: 0, subtasks: 1 });
    try {
      await writer.write(texts);
    } finally {
      await writer.close?.();
    }
  }

  const ten = Array.from({ length: 10 }, (_, at) => `text ${at}`);

  it("counts headers in the size of a request", async () => {
    await using broker = await FakeBroker.start();
    await write(broker, ten, "x".repeat(300));
    expect(Math.max(...broker.sizes)).toBeLessThanOrEqual(1_000);
    expect(await contentOf(broker.address, "t")).toEqual(ten);
  });

  it("MESSAGE_TOO_LARGE: halves a rejected batch and keeps its order", async () => {
    await using broker = await FakeBroker.start();
    broker.maxMessageBytes = 500;
    await write(broker, ten, "x".repeat(100), 100_000);
    expect(await contentOf(broker.address, "t")).toEqual(ten);
  });

  it("MESSAGE_TOO_LARGE: names the key of a single record that is too large", async () => {
    await using broker = await FakeBroker.start();
    broker.maxMessageBytes = 500;
    await expect(write(broker, [...ten, `big${"x".repeat(500)}`, "after"])).rejects.toMatchObject({
      code: "unavailable",
      message: expect.stringMatching(/^t\/0 rejected a record .*key "big".*/),
    });
    expect(await contentOf(broker.address, "t")).toEqual(ten);
  });
});

describe("a commit that causes an exception in the broker", () => {
  const UNKNOWN_SERVER_ERROR = -1;
  const PRODUCER_FENCED = 90;

  it.each([
    ["committed", [UNKNOWN_SERVER_ERROR]],
    ["fenced", [UNKNOWN_SERVER_ERROR, UNKNOWN_SERVER_ERROR, PRODUCER_FENCED]],
  ])("is repeated until the broker reports it as %s", async (expected, errors) => {
    await using broker = await FakeBroker.start();
    broker.endErrors = errors;
    const client = new KafkaClient({ brokers: [broker.address] });
    const name = { transactionalId: "words/1", producerId: "7", epoch: 0 };
    const outcome = await endTransaction(client, name, "commit").then(
      () => "committed",
      (error) => error.code,
    );
    await client.close();
    expect(outcome).toBe(expected);
  });
});

describe("a broker that does not respond", () => {
  const PRODUCE = 0;
  const FETCH = 1;
  const LIST_OFFSETS = 2;
  const METADATA = 3;

  it.each([PRODUCE, METADATA])("is retried for retryForMs (writing, request %i)", async (api) => {
    await using broker = await FakeBroker.start();
    broker.isSilentTo = (apiKey) => apiKey === api && broker.silences < 2;
    const options = { brokers: [broker.address], topic: "t", requestTimeoutMs: 50 };
    const sink = kafkaSink<string>({ ...options, encode: (value) => ({ value }) });
    const writer = await sink.open({ id: "out", subtask: 0, subtasks: 1 });
    await writer.write(["a"]);
    await writer.close?.();
    expect(broker.silences).toBe(2);
    expect(await contentOf(broker.address, "t")).toEqual(["a"]);
  });

  it.each([FETCH, LIST_OFFSETS])("is retried for retryForMs (reading, request %i)", async (api) => {
    await using broker = await FakeBroker.start();
    await fill(broker.address, "t", ["a"]);
    broker.isSilentTo = (apiKey) => apiKey === api && broker.silences < 2;
    const options = { brokers: [broker.address], topics: ["t"], requestTimeoutMs: 50 };
    const decode = ({ value }: KafkaRecord): string => String(value);
    const batches = await batchesOf(kafkaSource({ ...options, decode, until: "end" }));
    expect(batches.flatMap(({ records }) => records)).toEqual(["a"]);
    expect(broker.silences).toBe(2);
  });

  it("on a half-open connection is retried on a new one", async () => {
    await using broker = await FakeBroker.start();
    const client = new KafkaClient({ brokers: [broker.address], requestTimeoutMs: 50 });
    const place = { topic: "t", partition: 0 };
    expect(await offsetAt(client, place, LATEST)).toBe(0);
    broker.silenceConnections();
    await fill(broker.address, "t", ["a"]);
    expect(await offsetAt(client, place, LATEST)).toBe(1);
    expect(broker.silences).toBe(1);
    await client.close();
  });

  it("to a connection attempt is retried for retryForMs, and is then unavailable", async () => {
    const clock = new VirtualClock();
    const options = { brokers: ["127.0.0.1:1"], retryForMs: 1_000 };
    const client = new KafkaClient(options, clock);
    let attempts = 0;
    const attempt = client.retrying("connect", async () => {
      attempts++;
      // The client library's error for a connection that is never accepted.
      throw new TimeoutError("Connection to broker:9092 timed out.");
    });
    const failed = expect(attempt).rejects.toMatchObject({
      code: "unavailable",
      message: expect.stringMatching(
        /^cannot connect: Connection to broker:9092 timed out. Check that/,
      ),
    });
    await clock.advance(999);
    expect(attempts).toBeGreaterThan(1);
    await clock.advance(1_000);
    await failed;
    await client.close();
  });
});
