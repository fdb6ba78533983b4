import { setImmediate } from "node:timers/promises";
import { afterAll, afterEach, beforeAll, describe, expect, it, vi } from "vitest";
import {
  type KafkaMessage,
  type KafkaProgram,
  type KafkaProgramOptions,
  kafkaSink,
  kafkaSource,
  type KafkaSourceOptions,
  runOnKafka,
} from "../../../src/connectors/kafka/index.ts";
import type { KafkaSource } from "../../../src/connectors/kafka/kafka-source.ts";
import {
  boundedDisorder,
  createPipeline,
  type DataStream,
  type Pipeline,
  tumbling,
} from "../../../src/index.ts";
import { Broker } from "./broker.ts";
import { batchesOf, contentOf, fill, textsOf } from "./topics.ts";

interface Order {
  readonly id: string;
  readonly district: string;
  readonly atMs?: number;
}

const COUNT = { create: () => 0, add: (sum: number) => sum + 1, result: (sum: number) => sum };
const SPLIT = /^operator total received the key "north" from partitions \d and \d.*second pipeline/;
const WAIT = { timeout: 60_000, interval: 20 };
const north = (id: string): Order => ({ id, district: "north" });

let broker: Broker;
let topics = 0;
const programs: KafkaProgram[] = [];

beforeAll(async () => {
  broker = await Broker.start();
});
afterEach(async () => {
  await Promise.all(programs.splice(0).map((program) => program.stop()));
  vi.restoreAllMocks();
});
afterAll(() => broker.stop());

/** Creates a topic with one partition per argument. The records have no Kafka keys. */
async function topicOf(...partitions: readonly (readonly Order[])[]): Promise<string> {
  const topic = `topic-${topics++}`;
  await broker.createTopic(topic, partitions.length);
  for (const [partition, orders] of partitions.entries()) await append(topic, partition, orders);
  return topic;
}

async function append(topic: string, partition: number, orders: readonly Order[]): Promise<void> {
  const values = orders.map((order) => JSON.stringify(order));
  if (values.length > 0) await fill(broker.address, topic, values, partition);
}

function source(topic: string, options: Partial<KafkaSourceOptions<Order>> = {}) {
  return kafkaSource<Order>({
    brokers: [broker.address],
    topics: [topic],
    decode: ({ value }) => JSON.parse(String(value)) as Order,
    maxWaitMs: 20,
    ...options,
  });
}

function sink<T>(topic: string, encode = (value: T): KafkaMessage => ({ value: String(value) })) {
  return kafkaSink({ brokers: [broker.address], topic, encode });
}

function countByDistrict(orders: DataStream<Order>): DataStream<string> {
  return orders
    .keyBy(({ district }) => district)
    .aggregate(COUNT, (count, district) => `${district} ${count}`)
    .named("total");
}

/** A pipeline with its own output topic and application name. */
async function application(build: (pipeline: Pipeline) => DataStream<string>) {
  const output = await topicOf([]);
  const pipeline = createPipeline();
  build(pipeline).to(sink(output), "out");
  const name = `writes-${output}`;
  return {
    name,
    output,
    start: (options?: Partial<KafkaProgramOptions>) => start(pipeline, name, options),
    committed: async () => (await contentOf(broker.address, output)).toSorted(),
  };
}

async function start(
  pipeline: Pipeline,
  name: string,
  options?: Partial<KafkaProgramOptions>,
): Promise<KafkaProgram> {
  const connection = { brokers: [broker.address], application: name };
  const program = await runOnKafka(pipeline, { ...connection, commitEveryMs: 20, ...options });
  programs.push(program);
  return program;
}

function splitKey(message = SPLIT): object {
  return { code: "invalid-graph", message: expect.stringMatching(message) };
}

describe("a key that reaches an operator in two partitions", () => {
  it("fails the program before anything is committed, and at every restart", async () => {
    const input = await topicOf([north("a")], [north("b")], [north("c")], [north("d")]);
    const app = await application((pipeline) => countByDistrict(pipeline.from(source(input))));
    await expect((await app.start({ commitEveryMs: 1 })).done).rejects.toMatchObject(splitKey());
    await expect(app.start()).rejects.toMatchObject(splitKey());
    expect(await app.committed()).toEqual([]);
  });

  it("keeps a fast task from committing while another has not read its first records", async () => {
    const input = await topicOf([north("a")], [north("b")]);
    let release = (): void => {};
    const released = new Promise<void>((resolve) => (release = resolve));
    const orders = source(input) as KafkaSource<Order>;
    const slow = orders.restrictedTo(1);
    const fast = orders.restrictedTo(0);
    const open = slow.open.bind(slow);
    slow.open = (context) => released.then(() => open(context));
    orders.restrictedTo = (partition) => (partition === 0 ? fast : slow);
    const app = await application((pipeline) => countByDistrict(pipeline.from(orders)));
    const program = await app.start({ commitEveryMs: 1, sessionTimeoutMs: 30_000 });
    const written = async (): Promise<unknown[]> => {
      const batches = await batchesOf(textsOf(broker.address, app.output, "uncommitted"));
      return batches.flatMap(({ records }) => records);
    };
    try {
      await expect.poll(written, WAIT).toEqual(["north 1"]);
      // Each read takes several round trips, in which the fast task would have committed.
      for (let read = 0; read < 5; read++) expect(await app.committed()).toEqual([]);
    } finally {
      release();
    }
    await expect(program.done).rejects.toMatchObject(splitKey());
    // The marker is visible only if the fast task has aborted its transaction.
    await fill(broker.address, app.output, ["marker"]);
    expect(await app.committed()).toEqual(["marker"]);
  });

  it("stops the commits of a process that has seen no new key itself", async () => {
    const input = await topicOf([north("a")], [{ id: "b", district: "south" }]);
    const app = await application((pipeline) => countByDistrict(pipeline.from(source(input))));
    const program = await app.start();
    await expect.poll(app.committed, WAIT).toHaveLength(2);
    // Write the claim that another process would write. This also pins the topic's format.
    const claims = sink(`${app.name}-key-claims`, (key: string) => ({ key, value: "1" }));
    const writer = await claims.open({ id: "claims", subtask: 0, subtasks: 1 });
    await writer.write(['["key",1,"total","string","north"]']);
    await writer.close?.();
    await append(input, 0, [north("c")]);
    await expect(program.done).rejects.toMatchObject(splitKey());
    expect(await app.committed()).toEqual(["north 1", "south 1"]);
  });

  it("fails when the partitions belong to different processes", async () => {
    const input = await topicOf([], []);
    const app = await application((pipeline) => countByDistrict(pipeline.from(source(input))));
    const both = [
      await app.start({ sessionTimeoutMs: 1_500 }),
      await app.start({ sessionTimeoutMs: 1_500 }),
    ];
    await expect.poll(() => both.map(({ partitions }) => partitions.length), WAIT).toEqual([1, 1]);
    await append(input, 0, [north("a")]);
    await expect.poll(app.committed, WAIT).toEqual(["north 1"]);
    await append(input, 1, [north("b")]);
    for (const { done } of both) await expect(done).rejects.toMatchObject(splitKey());
    expect(await app.committed()).toEqual(["north 1"]);
  });

  it("fails at a second keyBy", async () => {
    const input = await topicOf([north("a")], [north("b")]);
    const app = await application((pipeline) => {
      const byId = pipeline.from(source(input)).keyBy(({ id }) => id);
      return countByDistrict(byId.reduce((_, latest) => latest));
    });
    await expect((await app.start()).done).rejects.toMatchObject(splitKey());
    expect(await app.committed()).toEqual([]);
  });

  it.each(["union", "intervalJoin", "window join"])(
    "fails when differently partitioned topics are combined by %s",
    async (kind) => {
      const topicA = await topicOf([north("a")], []);
      const topicB = await topicOf([], [north("b")]);
      const app = await application((pipeline) => combine(kind, pipeline, topicA, topicB));
      await expect((await app.start()).done).rejects.toMatchObject(splitKey());
      expect(await app.committed()).toEqual([]);
    },
  );

  it("fails when the key is in state that was stored without claims", async () => {
    const input = await topicOf([north("a")], []);
    const app = await application((pipeline) => countByDistrict(pipeline.from(source(input))));
    const unchecked = await app.start({ perPartition: ["total"] });
    await expect.poll(app.committed, WAIT).toEqual(["north 1"]);
    await unchecked.stop();
    await append(input, 1, [north("b")]);
    await expect((await app.start()).done).rejects.toMatchObject(splitKey());
    expect(await app.committed()).toEqual(["north 1"]);
  });

  it("is counted correctly after a first pipeline has written a topic with that key", async () => {
    const orders = Array.from({ length: 12 }, (_, id) => ({ id: `${id}`, district: `d${id % 3}` }));
    const input = await topicOf(orders.slice(0, 4), orders.slice(4, 8), orders.slice(8));
    const byDistrict = await topicOf([], []);
    const encode = (order: Order) => ({ key: order.district, value: JSON.stringify(order) });
    const rekey = createPipeline().from(source(input)).to(sink(byDistrict, encode), "by district");
    await start(rekey, `rekeys-${input}`);
    const app = await application((pipeline) => countByDistrict(pipeline.from(source(byDistrict))));
    await app.start();
    const expected = ["d0", "d1", "d2"].flatMap((key) => [1, 2, 3, 4].map((n) => `${key} ${n}`));
    await expect.poll(app.committed, WAIT).toEqual(expected);
  });

  it("is allowed in the operators that perPartition lists", async () => {
    const input = await topicOf([north("a"), north("b")], [north("c")]);
    const app = await application((pipeline) => countByDistrict(pipeline.from(source(input))));
    await expect(app.start({ perPartition: ["totl"] })).rejects.toThrow(/"totl".*\["total"\]/);
    await app.start({ perPartition: ["total"] });
    await expect.poll(app.committed, WAIT).toEqual(["north 1", "north 1", "north 2"]);
  });
});

function combine(kind: string, pipeline: Pipeline, a: string, b: string): DataStream<string> {
  const left = pipeline.from(source(a));
  const right = pipeline.from(source(b));
  if (kind === "union") return countByDistrict(left.union(right));
  const lefts = left.keyBy(({ district }) => district);
  const rights = right.keyBy(({ district }) => district);
  const pair = (one: Order, other: Order): string => `${one.id}${other.id}`;
  if (kind === "window join")
    return lefts.join(rights).window(tumbling(10)).apply(pair).named("total");
  return lefts.intervalJoin(rights, { fromMs: -10, toMs: 10 }, pair).named("total");
}

describe("keys that stay in their partitions", () => {
  const south: Order = { id: "s", district: "south" };

  it("keep their state when the check is first applied, with any partitioner", async () => {
    const input = await topicOf([south], [north("a")]);
    const app = await application((pipeline) => countByDistrict(pipeline.from(source(input))));
    const unchecked = await app.start({ perPartition: ["total"] });
    await expect.poll(app.committed, WAIT).toEqual(["north 1", "south 1"]);
    await unchecked.stop();
    await append(input, 0, [south]);
    await append(input, 1, [north("b")]);
    await app.start();
    await expect.poll(app.committed, WAIT).toEqual(["north 1", "north 2", "south 1", "south 2"]);
  });

  it("are joined across co-partitioned topics", async () => {
    const topicA = await topicOf([south], [north("a")]);
    const topicB = await topicOf([south], [north("b")]);
    const app = await application((pipeline) => combine("intervalJoin", pipeline, topicA, topicB));
    await app.start();
    await expect.poll(app.committed, WAIT).toEqual(["ab", "ss"]);
  });

  it("are sampled beyond maxCheckedKeys, with one warning", async () => {
    const warn = vi.spyOn(process, "emitWarning").mockImplementation(() => {});
    const orders = Array.from({ length: 40 }, (_, id) => ({ id: "", district: `d${id}` }));
    const input = await topicOf(orders.slice(0, 20), orders.slice(20));
    const app = await application((pipeline) => countByDistrict(pipeline.from(source(input))));
    await app.start({ maxCheckedKeys: 10 });
    await expect.poll(app.committed, WAIT).toHaveLength(40);
    expect(warn).toHaveBeenCalledExactlyOnceWith(
      expect.stringContaining("more than maxCheckedKeys (10) keys"),
      expect.objectContaining({ code: "QUORATE_KAFKA_KEY_SAMPLE" }),
    );
  });
});

describe("a broadcast stream", () => {
  const rule: Order = { id: "rule", district: "" };

  /** Emits the ID of every rule in every task. */
  async function withRules(rules: string) {
    const input = await topicOf([north("a")], [{ id: "b", district: "south" }]);
    return application((pipeline) =>
      pipeline
        .from(source(input))
        .keyBy(({ district }) => district)
        .connect(
          pipeline
            .from(source(rules))
            .map(({ id }) => id)
            .broadcast(),
        )
        .process<string, string, string>((context) => ({
          onRecord: () => {},
          onBroadcast: (id) => context.emit(id),
        }))
        .named("rules"),
    );
  }

  it("from a topic with one partition reaches every task once, even across a restart", async () => {
    const rules = await topicOf([rule]);
    const app = await withRules(rules);
    const first = await app.start();
    await expect.poll(app.committed, WAIT).toEqual(["rule", "rule"]);
    await first.stop();
    await append(rules, 0, [{ ...rule, id: "second" }]);
    await app.start();
    await expect.poll(app.committed, WAIT).toEqual(["rule", "rule", "second", "second"]);
  });

  it("from several partitions is rejected, or gets a warning if the operator has state", async () => {
    const app = await withRules(await topicOf([rule], [rule]));
    const message = /^each task of operator rules would receive only one partition/;
    await expect(app.start()).rejects.toMatchObject(splitKey(message));
    const allowed = await app.start({ perPartition: ["rules"] });
    await expect.poll(app.committed, WAIT).toEqual(["rule", "rule"]);
    await allowed.stop();
    const warn = vi.spyOn(process, "emitWarning").mockImplementation(() => {});
    await app.start();
    expect(warn).toHaveBeenCalledWith(expect.stringMatching(message), expect.anything());
  });
});

describe("runOnKafka", () => {
  it("fails when an input topic gets more partitions, and at every restart", async () => {
    const input = await topicOf([north("a")], [{ id: "b", district: "south" }]);
    const app = await application((pipeline) => countByDistrict(pipeline.from(source(input))));
    const program = await app.start();
    await expect.poll(app.committed, WAIT).toHaveLength(2);
    await broker.admin.createPartitions({ topics: [{ name: input, count: 3 }] });
    await append(input, 0, [north("c")]);
    const failure = {
      code: "incompatible-state",
      message: expect.stringContaining("has 3 partitions, but the application started with 2"),
    };
    await expect(program.done).rejects.toMatchObject(failure);
    await expect(app.start()).rejects.toMatchObject(failure);
    expect(await app.committed()).toEqual(["north 1", "south 1"]);
  });

  it("counts late, invalid and skipped records, and warns of them", async () => {
    const warn = vi.spyOn(process, "emitWarning").mockImplementation(() => {});
    const input = await topicOf([100, 1, 2].map((atMs) => ({ ...north("a"), atMs })));
    await fill(broker.address, input, ["{", "{", "{", JSON.stringify({ id: "bad", atMs: 100 })]);
    const watermarks = boundedDisorder(({ atMs = 0 }: Order) => atMs, 0);
    const app = await application((pipeline) =>
      pipeline
        .from(source(input, { onInvalid: () => {} }), { watermarks })
        .map(({ district }) => district.toUpperCase())
        .onError("skip")
        .keyBy((district) => district)
        .window(tumbling(10))
        .aggregate(COUNT, String),
    );
    const program = await app.start();
    await expect.poll(() => program.dropped.total, WAIT).toBe(6);
    await program.stop();
    expect(program.dropped).toMatchObject({ late: 2, invalid: 3, skipped: 1 });
    expect(warn).toHaveBeenLastCalledWith(
      expect.stringContaining("dropped 6 records"),
      expect.objectContaining({ code: "QUORATE_RECORDS_DROPPED" }),
    );
  });

  it("commits while a batch waits for asynchronous calls", async () => {
    const input = await topicOf(Array.from({ length: 50 }, (_, id) => north(`${id}`)));
    const app = await application((pipeline) =>
      pipeline.from(source(input)).asyncMap(({ id }) => setImmediate(id), { maxInFlight: 1 }),
    );
    await app.start({ commitEveryMs: 0.001 });
    await expect.poll(app.committed, WAIT).toHaveLength(50);
  });

  it("rejects done if the commit at stop fails", async () => {
    const input = await topicOf([north("a")]);
    let seen = 0;
    const app = await application((pipeline) =>
      pipeline
        .from(source(input))
        .keyBy(({ district }) => district)
        // State with a function cannot be serialized.
        .aggregate({
          create: () => ({}),
          add: () => ({ seen: seen++, fail() {} }),
          result: () => "",
        }),
    );
    const program = await app.start({ commitEveryMs: 50_000 });
    await expect.poll(() => seen, WAIT).toBe(1);
    await program.stop();
    await expect(program.done).rejects.toThrow(/aggregate/);
  });
});
