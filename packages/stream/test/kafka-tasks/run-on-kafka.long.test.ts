import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { setImmediate } from "node:timers/promises";
import { systemClock } from "@quorate/runtime";
import { afterAll, afterEach, beforeAll, describe, expect, it, onTestFinished, vi } from "vitest";
import {
  type KafkaMessage,
  type KafkaProgram,
  type KafkaProgramOptions,
  type KafkaRecord,
  kafkaSink,
  kafkaSource,
  type KafkaSourceOptions,
  runOnKafka,
} from "../../src/kafka.ts";
import { EARLIEST, offsetAt } from "../../src/connectors/kafka/offsets.ts";
import { KafkaClient } from "../../src/connectors/kafka/kafka-client.ts";
import { taskOf } from "../../src/kafka-tasks/repartition.ts";
import {
  boundedDisorder,
  createPipeline,
  type DataStream,
  fromArray,
  MemorySink,
  type Pipeline,
  runPipeline,
  tumbling,
} from "../../src/index.ts";
import { startProducer } from "../../src/connectors/kafka/transactions.ts";
import { lmdbState } from "../../src/lmdb.ts";
import { Broker } from "../connectors/kafka/broker.ts";
import { contentOf, fill } from "../connectors/kafka/topics.ts";

interface Order {
  readonly id: string;
  readonly district: string;
  readonly atMs?: number;
}

const COUNT = { create: () => 0, add: (sum: number) => sum + 1, result: (sum: number) => sum };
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
  // A fetch returns whole record batches.
  for (let at = 0; at < values.length; at += 1_000) {
    await fill(broker.address, topic, values.slice(at, at + 1_000), partition);
  }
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
    start: (options?: Partial<KafkaProgramOptions>, clock = systemClock) =>
      start(pipeline, name, options, clock),
    committed: async () => (await contentOf(broker.address, output)).toSorted(),
  };
}

async function start(
  pipeline: Pipeline,
  name: string,
  options?: Partial<KafkaProgramOptions>,
  clock = systemClock,
): Promise<KafkaProgram> {
  const connection = { brokers: [broker.address], application: name };
  const settings = { ...connection, commitEveryMs: 20, ...options };
  const program = await runOnKafka(pipeline, settings, { clock });
  programs.push(program);
  return program;
}

const timed = (idleAfterMs = Infinity) => ({
  watermarks: boundedDisorder(({ atMs = 0 }: Order) => atMs, 0, { idleAfterMs }),
});

function countPerTen(orders: DataStream<Order>): DataStream<string> {
  return orders
    .keyBy(({ district }) => district)
    .window(tumbling(10))
    .aggregate(COUNT, (count, { key, startMs }) => `${key} ${startMs} ${count}`)
    .named("total");
}

const byDistrict = ({ district }: Order): string => district;
const pair = (one: Order, other: Order): string => `${one.id} ${other.id}`;

const PROGRAMS: Record<string, (a: DataStream<Order>, b: DataStream<Order>) => DataStream<string>> =
  {
    "a running count": (a, b) => countByDistrict(a.union(b)),
    "a window over a union": (a, b) => countPerTen(a.union(b)),
    "a window after a window with another key": (a, b) =>
      a
        .union(b)
        .keyBy(({ id }) => id.slice(-1))
        .window(tumbling(5))
        .aggregate(COUNT, (count) => count)
        .keyBy((count) => count)
        .window(tumbling(50))
        .aggregate(COUNT, (count, { key, startMs }) => `${key} ${startMs} ${count}`),
    "an interval join": (a, b) =>
      a.keyBy(byDistrict).intervalJoin(b.keyBy(byDistrict), { fromMs: -10, toMs: 10 }, pair),
    "a window join": (a, b) =>
      a.keyBy(byDistrict).join(b.keyBy(byDistrict)).window(tumbling(20)).apply(pair),
  };

describe("keys that are spread over the partitions", () => {
  const orders = Array.from({ length: 300 }, (_, atMs) => {
    return { id: `${atMs * 7}`, district: `d${atMs % 11}`, atMs };
  });
  const end: Order = { id: "end", district: "end", atMs: 10_000 };
  /** Each partition has its own period of event time, so a fast task is far ahead of the others. */
  const spread = (count: number): Order[][] =>
    Array.from({ length: count }, (_, at) => [
      ...orders.slice((at * 300) / count, ((at + 1) * 300) / count),
      end,
    ]);

  it.each(Object.entries(PROGRAMS))(
    "give the result of runPipeline for %s, on topics with 4 and 3 partitions",
    async (_, build) => {
      const local = createPipeline();
      const expected = new MemorySink<string>();
      build(local.from(fromArray(orders), timed()), local.from(fromArray(orders), timed())).to(
        expected,
        "out",
      );
      await runPipeline(local).done;
      const [a, b] = [await topicOf(...spread(4)), await topicOf(...spread(3))];
      const app = await application((pipeline) =>
        build(pipeline.from(source(a), timed()), pipeline.from(source(b), timed())),
      );
      const program = await app.start();
      const results = async () => (await app.committed()).filter((one) => !one.startsWith("end"));
      await expect.poll(results, WAIT).toEqual(expected.committed.toSorted());
      expect(program.dropped.total).toBe(0);
    },
  );

  it("of a backlog are not read far ahead of the slowest task", async () => {
    const backlog = Array.from({ length: 30_000 }, (_, atMs) => ({ ...north(""), atMs }));
    const input = await topicOf(
      backlog.map((order) => ({ ...order, id: "slow" })),
      [],
    );
    const small = { maxPartitionBytes: 50_000 };
    let isStuck = true;
    let fast = 0;
    const resumed: (() => void)[] = [];
    const call = (order: Order): Order | Promise<Order> => {
      if (order.id !== "slow") fast++;
      if (!isStuck || order.id !== "slow" || order.atMs! < 2_000) return order;
      return new Promise((resolve) => resumed.push(() => resolve(order)));
    };
    const app = await application((pipeline) =>
      countPerTen(pipeline.from(source(input, small), timed()).asyncMap(call)),
    );
    await app.start();
    await expect.poll(() => resumed.length, WAIT).toBe(100);
    // Once these windows are committed, the slow task's limit has arrived too.
    await append(input, 1, backlog.slice(0, 2_000));
    await expect.poll(app.committed, WAIT).toHaveLength(199);
    await append(input, 1, backlog.slice(2_000));
    await expect.poll(() => fast, WAIT).toBeGreaterThan(4_096);
    for (let read = 0; read < 10; read++) await app.committed();
    expect(fast).toBeLessThan(25_000);
    isStuck = false;
    for (const resume of resumed) resume();
    await expect.poll(() => fast, WAIT).toBe(30_000);
  });

  it("close their windows although a partition is empty, once it is idle", async () => {
    const input = await topicOf([{ ...north("a"), atMs: 1 }, end], []);
    const app = await application((pipeline) =>
      countPerTen(pipeline.from(source(input), timed(500))),
    );
    await app.start();
    await expect.poll(app.committed, WAIT).toEqual(["north 0 1"]);
  });

  /** Orders of a district whose state is in this task, out of two. */
  const ofTask = (task: number, ...times: number[]): Order[] => {
    const district = ["a", "b", "c", "d", "e"].find((key) => taskOf(key, 2) === task)!;
    return times.map((atMs) => ({ id: "", district, atMs }));
  };
  const withoutKeys = async (app: { committed: () => Promise<string[]> }): Promise<string[]> =>
    (await app.committed()).map((result) => result.slice(2)).toSorted();

  it("skip an idle partition that is empty, and count its first records after a restart", async () => {
    const input = await topicOf(ofTask(0, 101, 111), []);
    const app = await application((pipeline) =>
      countPerTen(pipeline.from(source(input), timed(500))),
    );
    const first = await app.start();
    await expect.poll(() => withoutKeys(app), WAIT).toEqual(["100 1"]);
    await first.stop();
    await append(input, 0, ofTask(0, 121));
    const second = await app.start();
    await expect.poll(() => withoutKeys(app), WAIT).toEqual(["100 1", "110 1"]);
    // The last record's window must stay open when this partition is idle again.
    await append(input, 1, ofTask(1, 1, 2, 121));
    await expect.poll(() => withoutKeys(app), WAIT).toEqual(["0 2", "100 1", "110 1"]);
    expect(second.dropped.total).toBe(0);
  });

  it("close the windows of a task whose own partition is empty", async () => {
    const input = await topicOf(ofTask(1, 1, 11), []);
    const app = await application((pipeline) =>
      countPerTen(pipeline.from(source(input), timed(500))),
    );
    await app.start();
    await expect.poll(() => withoutKeys(app), WAIT).toEqual(["0 1"]);
  });

  it("wait for an empty partition by default, however long it takes", async () => {
    const input = await topicOf(ofTask(0, 101, 111), []);
    const fastClock = Object.assign(Object.create(systemClock), {
      now: () => 100 * systemClock.now(),
    });
    const decode = ({ value }: KafkaRecord): Order => JSON.parse(String(value)) as Order;
    const hurried = kafkaSource(
      { brokers: [broker.address], topics: [input], decode, maxWaitMs: 20 },
      { clock: fastClock },
    );
    const app = await application((pipeline) => countPerTen(pipeline.from(hurried, timed())));
    const witness = await application((pipeline) =>
      countPerTen(pipeline.from(source(input), timed(500))),
    );
    const program = await app.start();
    await witness.start();
    await expect.poll(() => withoutKeys(witness), WAIT).toEqual(["100 1"]);
    await append(input, 1, ofTask(0, 1, 111));
    await expect.poll(() => withoutKeys(app), WAIT).toEqual(["0 1", "100 1"]);
    expect(program.dropped.total).toBe(0);
  });

  it("name the empty partition that holds event time back", async () => {
    const warn = vi.spyOn(process, "emitWarning").mockImplementation(() => {});
    const input = await topicOf([{ ...north("a"), atMs: 1 }], []);
    let aheadMs = 0;
    let seen = 0;
    const app = await application((pipeline) =>
      countPerTen(pipeline.from(source(input), timed()).filter(() => ++seen > 0)),
    );
    const clock = Object.assign(Object.create(systemClock), {
      wallTime: () => systemClock.wallTime() + aheadMs,
    });
    await app.start({}, clock);
    await expect.poll(() => seen, WAIT).toBe(1);
    aheadMs = 61_000;
    await append(input, 0, [end]);
    await expect
      .poll(() => JSON.stringify(warn.mock.calls), WAIT)
      .toMatch(/operator total has waited a minute for partition 1.*idleAfterMs/);
  });

  it("are counted on when the topic gets more partitions", async () => {
    const input = await topicOf([north("a")], [north("b")]);
    const app = await application((pipeline) =>
      countByDistrict(pipeline.from(source(input, { discoverEveryMs: 20 }))),
    );
    await app.start();
    await expect.poll(app.committed, WAIT).toHaveLength(2);
    await broker.admin.createPartitions({ topics: [{ name: input, count: 3 }] });
    await append(input, 2, [north("c")]);
    await expect.poll(app.committed, WAIT).toEqual(["north 1", "north 2", "north 3"]);
  });

  it("are deleted from the repartition topic once they are processed", async () => {
    const input = await topicOf([north("a")], [north("b")]);
    const app = await application((pipeline) => countByDistrict(pipeline.from(source(input))));
    const first = await app.start();
    await expect.poll(app.committed, WAIT).toHaveLength(2);
    await first.stop();
    await app.start();
    const client = new KafkaClient({ brokers: [broker.address] });
    const split = { topic: `${app.name}-repartition`, partition: taskOf("north", 2) };
    await expect.poll(() => offsetAt(client, split, EARLIEST), WAIT).toBeGreaterThan(0);
    await client.close();
  });

  it("may be in records of any size, and in objects with methods while they need not move", async () => {
    class Large {
      readonly padding = "x".repeat(200_000);
    }
    class Named {
      name(): string {
        return "north";
      }
    }
    const home = taskOf("north", 2);
    const input = await topicOf([], []);
    const app = await application((pipeline) =>
      pipeline
        .from(source(input))
        .map(({ id }) => (id === "large" ? new Large() : new Named()))
        .keyBy(() => "north")
        .aggregate(COUNT, String)
        .named("total"),
    );
    await append(input, home, [north("named")]);
    await append(input, 1 - home, Array(8).fill(north("large")));
    const program = await app.start();
    await expect.poll(app.committed, WAIT).toHaveLength(9);
    await append(input, 1 - home, [north("named")]);
    await expect(program.done).rejects.toThrow(
      /total.*an instance of Named would lose its methods/,
    );
  });
});

describe("a version of the program with one more keyed operator", () => {
  const orders = Array.from({ length: 20 }, (_, id) => north(`${id}`));
  const counts = orders.map((_, at) => `north ${at + 1}`).toSorted();

  async function versions() {
    const [input, output] = [await topicOf([], []), await topicOf([])];
    const version = (isNew: boolean, options?: Partial<KafkaProgramOptions>) => {
      const pipeline = createPipeline();
      const all = pipeline.from(source(input));
      const unique = isNew
        ? all
            .keyBy(({ id }) => id)
            .deduplicate({ keep: "first" })
            .named("unique")
        : all;
      countByDistrict(unique).to(sink(output), "out");
      return start(pipeline, `writes-${output}`, { sessionTimeoutMs: 1_500, ...options });
    };
    const committed = async () => (await contentOf(broker.address, output)).toSorted();
    return { input, output, version, committed };
  }

  it("loses no record that it sends to a task of the old version", async () => {
    const warn = vi.spyOn(process, "emitWarning").mockImplementation(() => {});
    const { input, output, version, committed } = await versions();
    const old = await version(false);
    await expect
      .poll(() => contentOf(broker.address, `writes-${output}-changelog`), WAIT)
      .not.toEqual([]);
    const next = await version(true);
    await expect.poll(() => [old.partitions.length, next.partitions.length], WAIT).toEqual([1, 1]);
    await append(input, next.partitions[0]!, orders);
    await expect
      .poll(() => JSON.stringify(warn.mock.calls), WAIT)
      .toMatch(/has records for operator unique, which is not in this pipeline/);
    await old.stop();
    await expect.poll(committed, WAIT).toEqual(counts);
  });

  it("is rolled back with allowDropped, which deletes the operator's state", async () => {
    const { input, version, committed } = await versions();
    /** Runs a version until it has counted one more order with the same ID. */
    const count = async (total: number, ...args: Parameters<typeof version>): Promise<void> => {
      await append(input, total % 2, [north("a")]);
      const program = await version(...args);
      await expect.poll(committed, WAIT).toContain(`north ${total}`);
      await program.stop();
    };
    await count(1, true);
    await expect((await version(false)).done).rejects.toThrow(/operator unique.*allowDropped/);
    await count(2, false, { allowDropped: ["unique"] });
    await count(3, false);
    await count(4, true);
  });
});

describe.each(["memory", "LMDB"])("state in %s that takes a dropped name", (backend) => {
  it.each([
    ["state", ["kept"]],
    ["operator", undefined],
  ])("starts empty after the %s was dropped, also at later starts", async (_, between) => {
    const directory = await mkdtemp(join(tmpdir(), "quorate-reused-"));
    onTestFinished(() => rm(directory, { recursive: true }));
    const state = backend === "LMDB" && { state: lmdbState({ directory, maxRowsInMemory: 2 }) };
    const [input, output] = [await topicOf([]), await topicOf([])];
    let written = 0;
    /** Runs a version on one order, and returns its counts. Without names, it is stateless. */
    const run = async (names: string[] | undefined, district: string, allowDropped = false) => {
      await append(input, 0, [{ id: "", district }]);
      const pipeline = createPipeline();
      const orders = pipeline.from(source(input));
      const counted = orders.keyBy((order) => order.district);
      const lines = names
        ? counted.process<string>((context) => {
            const counts = names.map((name) => context.state.value<number>(name));
            return {
              onRecord() {
                for (const count of counts) count.set((count.get() ?? 0) + 1);
                context.emit(counts.map((count) => count.get()).join());
              },
            };
          })
        : orders.map(() => "none");
      lines.named("counts").to(sink(output), "out");
      const options = { ...state, allowDropped: allowDropped ? ["counts"] : [] };
      const program = await start(pipeline, `writes-${output}`, options);
      await expect.poll(() => contentOf(broker.address, output), WAIT).toHaveLength(++written);
      await program.stop();
      return (await contentOf(broker.address, output)).at(-1);
    };
    const both = ["reused", "kept"];
    expect(await run(both, "north")).toBe("1,1");
    await run(between, "south", true);
    expect(await run(both, "east")).toBe("1,1");
    await rm(join(directory, "subtask-0"), { recursive: true, force: true });
    expect(await run(both, "north")).toBe(between ? "1,2" : "1,1");
  });
});

describe("perPartition", () => {
  const districts = Array.from({ length: 12 }, (_, at) => ({ id: "", district: `d${at}` }));

  it("keeps an operator's records in their partitions", async () => {
    const input = await topicOf([north("a"), north("b")], [north("c")]);
    const app = await application((pipeline) => countByDistrict(pipeline.from(source(input))));
    await expect(app.start({ perPartition: ["totl"] })).rejects.toThrow(/"totl".*\["total"\]/);
    await app.start({ perPartition: ["total"] });
    await expect.poll(app.committed, WAIT).toEqual(["north 1", "north 1", "north 2"]);
  });

  it.each(["memory", "LMDB"])(
    "can be removed, which moves the state in %s to the task of each key, but not added",
    async (backend) => {
      const directory = await mkdtemp(join(tmpdir(), "quorate-handover-"));
      onTestFinished(() => rm(directory, { recursive: true }));
      const state = backend === "LMDB" && { state: lmdbState({ directory, maxRowsInMemory: 2 }) };
      const input = await topicOf(districts.slice(0, 6), districts.slice(6), []);
      const app = await application((pipeline) => countByDistrict(pipeline.from(source(input))));
      const local = await app.start({ perPartition: ["total"], ...state });
      await expect.poll(app.committed, WAIT).toHaveLength(12);
      await local.stop();
      // These runs stop during the handover, so the next one repeats it.
      for (let run = 0; run < 2; run++) await (await app.start({ ...state })).stop();
      for (const count of [2, 3]) {
        await append(input, count - 1, districts);
        const program = await app.start({ ...state });
        await expect.poll(app.committed, WAIT).toHaveLength(12 * count);
        await program.stop();
      }
      const expected = districts.flatMap(({ district }) =>
        [1, 2, 3].map((n) => `${district} ${n}`),
      );
      expect(await app.committed()).toEqual(expected.toSorted());
      await expect(app.start({ perPartition: ["total"] })).rejects.toThrow(
        /stored without "total"/,
      );
    },
  );

  it("can be removed from a join and a window whose tasks are at different event times", async () => {
    const at = (atMs: number, orders: readonly Order[]): Order[] =>
      orders.map((order) => ({ ...order, id: `${atMs}`, atMs }));
    const [slow, fast] = [districts.slice(0, 6), districts.slice(6)];
    const [a, b] = [await topicOf(at(11, slow), at(91, fast)), await topicOf([], [])];
    await append(b, 0, at(12, slow));
    await append(b, 1, at(92, fast));
    const app = await application((pipeline) => {
      const left = pipeline.from(source(a), timed());
      const right = pipeline.from(source(b), timed());
      const near = { fromMs: -5, toMs: 5 };
      const pairs = left.keyBy(byDistrict).intervalJoin(right.keyBy(byDistrict), near, pair);
      return countPerTen(left.union(right)).union(pairs.named("pairs"));
    });
    const local = await app.start({ perPartition: ["total", "pairs"] });
    await expect.poll(app.committed, WAIT).toHaveLength(12);
    await local.stop();
    const end = at(1_000, [north("")]);
    await append(a, 0, end);
    await append(a, 1, end);
    await append(b, 0, [...at(13, slow), ...end]);
    await append(b, 1, [...at(93, fast), ...end]);
    const program = await app.start();
    const expected = [
      ...slow.flatMap(({ district }) => ["11 12", "11 13", `${district} 10 3`]),
      ...fast.flatMap(({ district }) => ["91 92", "91 93", `${district} 90 3`]),
      ...Array<string>(4).fill("1000 1000"),
    ];
    await expect.poll(app.committed, WAIT).toEqual(expected.toSorted());
    expect(program.dropped.total).toBe(0);
  });

  it("cannot be removed while a key has state in two partitions", async () => {
    const input = await topicOf([north("a")], [north("b")]);
    const app = await application((pipeline) => countByDistrict(pipeline.from(source(input))));
    const local = await app.start({ perPartition: ["total"] });
    await expect.poll(app.committed, WAIT).toHaveLength(2);
    await local.stop();
    await expect((await app.start()).done).rejects.toMatchObject({
      code: "incompatible-state",
      message: expect.stringMatching(/^operator total has state for the key "north" in partitions/),
    });
  });

  it("fails when its topic gets more partitions, and at every restart", async () => {
    const input = await topicOf([north("a")], [{ id: "b", district: "south" }]);
    const app = await application((pipeline) => countByDistrict(pipeline.from(source(input))));
    const program = await app.start({ perPartition: ["total"] });
    await expect.poll(app.committed, WAIT).toHaveLength(2);
    await broker.admin.createPartitions({ topics: [{ name: input, count: 3 }] });
    await append(input, 0, [north("c")]);
    const failure = {
      code: "incompatible-state",
      message: expect.stringContaining("has 3 partitions, but the application needs 2"),
    };
    await expect(program.done).rejects.toMatchObject(failure);
    await expect(app.start({ perPartition: ["total"] })).rejects.toMatchObject(failure);
    expect(await app.committed()).toEqual(["north 1", "south 1"]);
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

  it("from several partitions reaches every task once", async () => {
    const app = await withRules(await topicOf([rule], [{ ...rule, id: "second" }]));
    await app.start();
    await expect.poll(app.committed, WAIT).toEqual(["rule", "rule", "second", "second"]);
  });

  it("must stay per partition if the operator has state from such a run", async () => {
    const app = await withRules(await topicOf([rule], [rule]));
    const allowed = await app.start({ perPartition: ["rules"] });
    await expect.poll(app.committed, WAIT).toEqual(["rule", "rule"]);
    await allowed.stop();
    await expect(app.start()).rejects.toThrow('Set perPartition: ["rules"]');
  });
});

describe("runOnKafka", () => {
  it("fails if the cluster has fewer brokers than changelogReplicas", async () => {
    const input = await topicOf([]);
    const app = await application((pipeline) => countByDistrict(pipeline.from(source(input))));
    await expect(app.start({ changelogReplicas: 2 })).rejects.toThrow(
      `create topic ${app.name}-changelog`,
    );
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

  it("commits in the middle of a batch whose calls do not return, and resumes there", async () => {
    const ids = Array.from({ length: 50 }, (_, id) => `${id}`);
    const input = await topicOf(ids.map(north), []);
    let allowed = 20;
    const calls: string[] = [];
    const call = ({ id }: Order): Promise<string> => {
      calls.push(id);
      return allowed-- > 0 ? setImmediate(id) : new Promise(() => {});
    };
    const app = await application((pipeline) =>
      pipeline
        .from(source(input))
        // The key belongs to the other task, so the records arrive there in one message.
        .keyBy(() => ids.find((id) => taskOf(id, 2) === 1) as string)
        .reduce((_, latest) => latest)
        .asyncMap(call, { maxInFlight: 1 }),
    );
    const first = await app.start();
    await expect.poll(app.committed, WAIT).toHaveLength(20);
    await first.stop();
    allowed = Infinity;
    await app.start();
    await expect.poll(app.committed, WAIT).toEqual(ids.toSorted());
    expect(calls).toEqual(ids.toSpliced(20, 0, "20"));
  });

  it("counts each invalid record once although it stops in the middle of a batch", async () => {
    const input = await topicOf([]);
    const [a, b] = [JSON.stringify(north("a")), JSON.stringify(north("b"))];
    await fill(broker.address, input, ["{", a, "{", "{", b, a, a, a, "{", a, "{"]);
    let isStuck = true;
    const call = async ({ id }: Order) =>
      id === "b" && isStuck ? new Promise<string>(() => {}) : id;
    const app = await application((pipeline) =>
      pipeline.from(source(input, { onInvalid() {} })).asyncMap(call, { maxInFlight: 1 }),
    );
    const first = await app.start({ onDropped() {} });
    await expect.poll(() => first.dropped.invalid, WAIT).toBe(3);
    await first.stop();
    isStuck = false;
    const second = await app.start({ onDropped() {} });
    await expect.poll(app.committed, WAIT).toEqual(["a", "a", "a", "a", "a", "b"]);
    await expect.poll(() => second.dropped.invalid, WAIT).toBe(2);
  });

  it("warns when a task that it owns is fenced repeatedly", async () => {
    const warn = vi.spyOn(process, "emitWarning").mockImplementation(() => {});
    const input = await topicOf([]);
    const app = await application((pipeline) => countByDistrict(pipeline.from(source(input))));
    await app.start({ sessionTimeoutMs: 1_000 });
    const client = new KafkaClient({ brokers: [broker.address] });
    onTestFinished(() => client.close());
    const fence = async (): Promise<string> => {
      await startProducer(client, `${app.name}/0`, 10_000);
      await append(input, 0, [north("a")]);
      return JSON.stringify(warn.mock.calls);
    };
    await expect
      .poll(fence, { ...WAIT, interval: 200 })
      .toMatch(/partition 0 was fenced 2 times while this process owned it.*transactionTimeoutMs/);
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
