import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { type KafkaRecord, kafkaSource, type KafkaSourceOptions } from "../../../src/kafka.ts";
import {
  type Batch,
  boundedDisorder,
  createPipeline,
  MemorySink,
  runPipeline,
  type SourceContext,
} from "../../../src/index.ts";
import { KafkaClient } from "../../../src/connectors/kafka/kafka-client.ts";
import { Outgoing } from "../../../src/connectors/kafka/outgoing.ts";
import { Broker } from "./broker.ts";
import { fill } from "./topics.ts";

describe("partitions added to a topic", () => {
  let broker: Broker;
  let topics = 0;
  beforeAll(async () => {
    broker = await Broker.start();
  });
  afterAll(() => broker.stop());

  async function newTopic(partitions: number): Promise<string> {
    const topic = `topic-${topics++}`;
    await broker.createTopic(topic, partitions);
    return topic;
  }

  const grow = (name: string, count: number): Promise<void> =>
    broker.admin.createPartitions({ topics: [{ name, count }] });

  function texts(topic: string, from: "earliest" | "latest" = "earliest") {
    const options: KafkaSourceOptions<string> = {
      brokers: [broker.address],
      topics: [topic],
      from,
      discoverEveryMs: 20,
      maxWaitMs: 20,
      decode: ({ value }: KafkaRecord) => String(value),
    };
    return kafkaSource(options);
  }

  /** Reads the batches of one subtask. */
  class Reading {
    readonly #stop = new AbortController();
    readonly #batches: Promise<AsyncIterator<Batch<string>>>;

    constructor(source: ReturnType<typeof texts>, context: Partial<SourceContext> = {}) {
      const { signal } = this.#stop;
      const whole = { id: "in", subtask: 0, subtasks: 1, positions: new Map(), signal, ...context };
      const opened = Promise.resolve(source.open(whole));
      this.#batches = opened.then((reader) =>
        (reader as AsyncIterable<Batch<string>>)[Symbol.asyncIterator](),
      );
    }

    /** Returns the next `count` batches as split, records and position, sorted by split. */
    async take(count: number): Promise<readonly (readonly [string, readonly string[], unknown])[]> {
      const taken: [string, readonly string[], unknown][] = [];
      const batches = await this.#batches;
      while (taken.length < count) {
        const { value, done } = (await batches.next()) as IteratorResult<Batch<string>, undefined>;
        if (done) throw new Error("the source has ended");
        taken.push([value.split ?? "", value.records, value.position]);
      }
      return taken.toSorted(([a], [b]) => (a < b ? -1 : 1));
    }

    async [Symbol.asyncDispose](): Promise<void> {
      this.#stop.abort();
      await (await this.#batches).return?.();
    }
  }

  it("are discovered by a running source and read from their start, even with from: latest", async () => {
    const topic = await newTopic(1);
    await fill(broker.address, topic, ["before"]);
    const reading = new Reading(texts(topic, "latest"));
    const initial = await reading.take(2);
    expect(initial).toEqual([
      [topic, [], 1], // the initial number of partitions
      [`${topic}/0`, [], 1],
    ]);
    await grow(topic, 3);
    await fill(broker.address, topic, ["new"], 2);
    expect(await reading.take(3)).toEqual([
      [`${topic}/1`, [], 0],
      [`${topic}/2`, [], 0],
      [`${topic}/2`, ["new"], 1],
    ]);
    await reading[Symbol.asyncDispose]();

    // After a crash, the checkpoint has none of the added partitions.
    const positions = new Map(initial.map(([split, , position]) => [split, position]));
    const again = new Reading(texts(topic, "latest"), { positions });
    expect(await again.take(5)).toEqual([
      [topic, [], 1],
      [`${topic}/0`, [], 1],
      [`${topic}/1`, [], 0],
      [`${topic}/2`, [], 0],
      [`${topic}/2`, ["new"], 1],
    ]);
    await again[Symbol.asyncDispose]();
  });

  it("are written to by a sink once its metadata is refreshed", async () => {
    const topic = await newTopic(1);
    const client = new KafkaClient({ brokers: [broker.address] });
    const outgoing = new Outgoing(client, topic, () => ({ value: "" }));
    const partitions = async (): Promise<readonly number[]> => {
      const records = await outgoing.records([1, 2, 3, 4]);
      return records.map(({ partition }) => partition);
    };
    expect(await partitions()).toEqual([0, 0, 0, 0]);
    await grow(topic, 2);
    // The cache would expire on its own after 5 seconds.
    await client.freshTopic(topic);
    expect(await partitions()).toEqual([0, 1, 0, 1]);
    await client.close();
  });

  it("are each assigned to one subtask, even one that had no partition", async () => {
    const topic = await newTopic(1);
    const readings = [0, 1, 2].map(
      (subtask) => new Reading(texts(topic), { subtask, subtasks: 3 }),
    );
    const initial = await Promise.all(readings.map((reading) => reading.take(1)));
    expect(initial.map(([first]) => first?.[0])).toEqual([`${topic}/0`, topic, topic]);
    await grow(topic, 4);
    for (let at = 0; at < 4; at++) await fill(broker.address, topic, [`of ${at}`], at);
    const [first, ...others] = readings as [Reading, Reading, Reading];
    const splits = (await first.take(3)).map(([split, records]) => `${split} ${records.join()}`);
    expect(splits).toEqual([`${topic}/0 of 0`, `${topic}/3 `, `${topic}/3 of 3`]);
    for (const [at, reading] of others.entries()) {
      const [, [split, records] = []] = await reading.take(2);
      expect([split, records]).toEqual([`${topic}/${at + 1}`, [`of ${at + 1}`]]);
    }
    for (const reading of readings) await reading[Symbol.asyncDispose]();
  });

  it("do not make the watermark go back, and their records are processed", async () => {
    const topic = await newTopic(1);
    await fill(broker.address, topic, ["100", "200"]);
    const late = new MemorySink<string>();
    const pipeline = createPipeline();
    const seen: (() => void)[] = [];
    const times: number[] = [];
    pipeline
      .from(texts(topic), { watermarks: boundedDisorder(Number, 0) })
      .named("times")
      .map((text) => {
        times.push(Number(text));
        for (const notify of seen.splice(0)) notify();
        return text;
      })
      .to(late, "texts");
    const run = runPipeline(pipeline);
    const after = async (count: number): Promise<number> => {
      while (times.length < count) await new Promise<void>((resolve) => seen.push(resolve));
      return (await run.metrics()).operators.get("times")?.watermarkMs ?? Number.NaN;
    };
    expect(await after(2)).toBe(199);
    await grow(topic, 2);
    await fill(broker.address, topic, ["150"], 1);
    expect(await after(3)).toBe(199);
    await fill(broker.address, topic, ["300"], 0);
    expect(await after(4)).toBe(199);
    await fill(broker.address, topic, ["250"], 1);
    expect(await after(5)).toBe(249);
    await run.stop();
    expect(times).toEqual([100, 200, 150, 300, 250]);
    expect(late.committed).toEqual(times.map(String));
  });
});
