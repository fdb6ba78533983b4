import { inspect } from "node:util";
import { createMessageQueue } from "@quorate/message-queue";
import { serveKafka } from "@quorate/message-queue/kafka";
import { VirtualClock } from "@quorate/runtime/testing";
import { freePort } from "@quorate/servers";
import { afterEach, describe, expect, it, vi } from "vitest";
import { kafkaSink, kafkaSource, runOnKafka } from "../../../src/kafka.ts";
import { KafkaClient } from "../../../src/connectors/kafka/kafka-client.ts";
import { createPipeline, fromArray, MemorySink } from "../../../src/index.ts";
import { FakeBroker } from "./fake-broker.ts";
import { batchesOf, fill } from "./topics.ts";

const PASSWORD = "hunter2-secret";
/** For calls that fail before they connect. */
const brokers = ["127.0.0.1:1"];
const encode = (): { value: string } => ({ value: "" });

afterEach(() => vi.restoreAllMocks());

async function write(options: object): Promise<void> {
  const sink = kafkaSink<unknown>({ brokers, topic: "t", encode, ...options });
  const writer = await sink.open({ id: "out", subtask: 0, subtasks: 1 });
  try {
    await writer.write([{ district: "north" }]);
  } finally {
    await writer.close?.();
  }
}

async function read(options: object): Promise<unknown> {
  return batchesOf(
    kafkaSource({ brokers, topics: ["t"], decode: String, until: "end", ...options }),
  );
}

function run(options: object): Promise<unknown> {
  const pipeline = createPipeline()
    .from(fromArray([1]))
    .to(new MemorySink(), "out");
  return runOnKafka(pipeline, { brokers, application: "totals", ...options });
}

describe("an invalid option is rejected by name before connecting:", () => {
  it.each([
    [read, { brokers: "localhost:9092" }, 'brokers must be a non-empty array such as ["local'],
    [read, { brokers: [] }, "brokers must be a non-empty array"],
    [read, { brokers: ["kafka://host:1"] }, "brokers[0] must be host:port without a scheme"],
    [read, { ssl: true }, 'unknown option "ssl"'],
    [
      read,
      { topics: "orders" },
      'topics must be a non-empty array such as ["orders"], not "orders"',
    ],
    [read, { topics: ["t", "t"] }, "topics lists t twice"],
    [read, { decode: undefined }, "decode must be a function"],
    [read, { from: "beginning" }, 'from must be "earliest" or'],
    [read, { from: { timeMs: Number.NaN } }, "from must be"],
    [read, { from: "committed" }, "requires the option group"],
    [read, { isolation: "read_uncommitted" }, "isolation must be"],
    [read, { partitions: ["1"] }, 'partitions[0] must be an integer of at least 0, not "1"'],
    [write, { transactionalId: "totals" }, 'unknown option "transactionalId"'],
    [write, { guarantee: "exactly_once" }, "guarantee must be"],
    [write, { guarantee: "exactly-once" }, "requires transactionalIdPrefix"],
    [write, { compression: "zip" }, "compression must be"],
    [run, { application: "" }, "application must be a non-empty string"],
    [
      run,
      { commitEveryMs: "3000" },
      'commitEveryMs must be a finite number greater than 0, not "3',
    ],
    [run, { commitEveryMs: 60_000 }, "transactionTimeoutMs (60000) must exceed commitEveryMs"],
    [run, { replicationFactor: 3 }, 'unknown option "replicationFactor"'],
    [run, { state: "/var/lib/state" }, "state must be a state backend"],
  ])("%# %o %j", async (call, options, message) => {
    await expect(call(options)).rejects.toMatchObject({
      code: "invalid-option",
      message: expect.stringContaining(message),
    });
  });
});

describe("a password appears in no error:", () => {
  it.each([
    { sasl: `ada:${PASSWORD}` },
    { sasl: { username: "ada", password: PASSWORD } },
    { password: PASSWORD },
    { tls: PASSWORD },
    { brokers: [`ada:${PASSWORD}@host:9092`] },
    { brokers: `ada:${PASSWORD}@host:9092` },
  ])("invalid options %j", async (options) => {
    for (const call of [read, write, run]) {
      const error = await call(options).catch((thrown: unknown) => thrown);
      expect(error).toMatchObject({ code: "invalid-option" });
      expect(inspect(error, { depth: Infinity })).not.toContain(PASSWORD);
    }
  });

  it.each(["PLAIN", "SCRAM-SHA-256"])("a rejected login with %s", async (mechanism) => {
    await using queue = await createMessageQueue();
    const { address } = await serveKafka(queue, { port: 0, users: { ada: "another" } });
    const sasl = { mechanism, username: "ada", password: PASSWORD };
    const error = await read({ brokers: [address], sasl, retryForMs: 1 }).catch((e: unknown) => e);
    expect(error).toMatchObject({ code: "unavailable", message: expect.stringMatching(/sasl/) });
    expect(inspect(error, { depth: Infinity })).not.toContain(PASSWORD);
  });

  it("an inspected source or sink", () => {
    const sasl = { mechanism: "PLAIN", username: "ada", password: PASSWORD } as const;
    const source = kafkaSource({ brokers, sasl, topics: ["t"], decode: String });
    const sink = kafkaSink({ brokers, sasl, topic: "t", encode });
    expect(inspect([source, sink], { depth: Infinity })).not.toContain(PASSWORD);
  });
});

describe("an error names its cause and the remedy:", () => {
  it("no broker listens", async () => {
    const address = `127.0.0.1:${await freePort()}`;
    const options = { brokers: [address], retryForMs: 1 };
    const refused = `Connection to ${address} failed (ECONNREFUSED). Check that Kafka is running`;
    await expect(read(options)).rejects.toThrow(`cannot list the partitions of t: ${refused}`);
    await expect(write(options)).rejects.toThrow(`cannot start a producer: ${refused}`);
  });

  it("a topic does not exist", async () => {
    await using broker = await FakeBroker.start();
    const options = { brokers: [broker.address], retryForMs: 1 };
    const message = "Unknown topic orders. Create the topic, or correct its name";
    await expect(read({ ...options, topics: ["orders"] })).rejects.toThrow(message);
    await expect(write({ ...options, topic: "orders" })).rejects.toThrow(message);
  });

  it("long retries emit one warning", async () => {
    const warn = vi.spyOn(process, "emitWarning").mockImplementation(() => {});
    const clock = new VirtualClock();
    const client = new KafkaClient({ brokers, retryForMs: 9_000 }, clock);
    const attempt = client.retrying("read orders", async () => {
      throw new Error("Unknown topic orders.");
    });
    const message =
      "cannot read orders: Unknown topic orders. Create the topic, or correct its name";
    await expect(clock.until(attempt)).rejects.toThrow(message);
    expect(warn).toHaveBeenCalledExactlyOnceWith(
      `${message}. Retrying for 9000 ms`,
      expect.objectContaining({ code: "QUORATE_KAFKA_RETRY" }),
    );
    await client.close();
  });

  it("a record cannot be decoded", async () => {
    await using broker = await FakeBroker.start();
    await fill(broker.address, "t", ["{}", "no JSON"]);
    const decode = ({ value }: { value: Buffer }): unknown => JSON.parse(String(value));
    await expect(read({ brokers: [broker.address], decode })).rejects.toThrow(
      /^t\/0 at offset 1: Unexpected token .*onInvalid/,
    );
  });

  it("a record cannot be encoded", async () => {
    await using broker = await FakeBroker.start();
    const send = (message: unknown): Promise<void> =>
      write({ brokers: [broker.address], encode: () => message });
    for (const [message, problem] of [
      ["text", 'the result must be { key, value }, not "text"'],
      [{ value: undefined }, "value must be a string or bytes, not undefined"],
      [{ key: 1, value: "" }, "key must be a string or bytes, not 1"],
      [{ topic: 1, value: "" }, "topic must be a string, not 1"],
      [{ value: "", headers: { a: 1 } }, "header a must be a string or bytes, not 1"],
      [{ value: "", timestampMs: 0.5 }, "timestampMs must be an integer, not 0.5"],
      [{ value: "", partition: -1 }, "partition must be an integer of at least 0, not -1"],
    ] as const) {
      await expect(send(message)).rejects.toThrow(`{ district: 'north' }: ${problem}.`);
    }
    await send({ key: null, value: null, partition: "0" });
  });

  it("runOnKafka is given another source than Kafka's", async () => {
    await expect(run({})).rejects.toMatchObject({
      code: "invalid-graph",
      message: expect.stringContaining("source source-0 is not a Kafka source"),
    });
  });
});
