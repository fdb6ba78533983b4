import { afterAll, beforeAll, describe, expect, it, onTestFinished } from "vitest";
import { combine } from "../../sim/downtime-run.ts";
import { kafkaSink, kafkaSource, runOnKafka } from "../../src/kafka.ts";
import {
  boundedDisorder,
  createPipeline,
  memoryCheckpoints,
  runPipeline,
  tumbling,
} from "../../src/index.ts";
import { Broker } from "../connectors/kafka/broker.ts";
import { fill } from "../connectors/kafka/topics.ts";

const WAIT = { timeout: 60_000, interval: 20 };
const BACKLOG = Array.from({ length: 30 }, (_, at) => 1_000 + 10 * at);

let broker: Broker;
beforeAll(async () => {
  broker = await Broker.start();
});
afterAll(() => broker.stop());

describe.each(["runPipeline", "runOnKafka"])("%s keeps the backlog of a downtime", (runner) => {
  it.each([
    ["union", 1, 100],
    ["union", 3, 1],
    ["intervalJoin", 1, 1],
    ["intervalJoin", 2, 100],
    ["tableJoin", 2, 100],
    ["tableJoinById", 2, 100],
    ["tableJoinAfterKeyBy", 3, 100],
  ] as const)("in a %s of %i partitions, idle after %i ms", async (shape, count, idleAfterMs) => {
    const name = `${runner}-${shape}-${count}`;
    const brokers = [broker.address];
    for (const topic of ["left", "right", "out"]) await broker.createTopic(name + topic, count);
    const write = async (topic: string, times: readonly number[]): Promise<void> => {
      for (let partition = 0; partition < Math.min(count, times.length); partition++) {
        const own = times.filter((_, at) => at % count === partition);
        await fill(broker.address, name + topic, own.map(String), partition);
      }
    };
    const pipeline = createPipeline();
    const watermarks = boundedDisorder<number>(Number, 0, { idleAfterMs });
    const from = (topic: string, isTimed: boolean) => {
      const options = { brokers, topics: [name + topic], maxWaitMs: 50 };
      const source = kafkaSource({ ...options, decode: ({ value }) => Number(String(value)) });
      return pipeline.from(source, isTimed ? { watermarks } : {});
    };
    const windows = new Map<number, number>();
    combine(shape, from("left", true), from("right", !shape.startsWith("tableJoin")))
      .keyBy(() => 0)
      .window(tumbling(10))
      .aggregate(
        { create: () => 0, add: (sum) => sum + 1, result: (sum) => sum },
        (sum, { startMs }) => windows.set(startMs, sum).size,
      )
      .to(kafkaSink({ brokers, topic: `${name}out`, encode: () => ({ value: "" }) }), "out");
    const checkpoints = memoryCheckpoints();
    const runUntilWindow = async (startMs: number): Promise<void> => {
      const run =
        runner === "runPipeline"
          ? runPipeline(pipeline, { checkpoints })
          : await runOnKafka(pipeline, { brokers, application: name, commitEveryMs: 50 });
      onTestFinished(async () => void (await run.stop()));
      await expect.poll(() => windows.has(startMs) || run.dropped.total > 0, WAIT).toBe(true);
      await run.stop();
      expect(run.dropped.total).toBe(0);
    };

    // The first window closes only once the right side is idle.
    await write("left", [0, 100]);
    await write("right", [0]);
    await runUntilWindow(0);
    await write("left", [...BACKLOG, 2_000]);
    await write("right", BACKLOG);
    await runUntilWindow(BACKLOG.at(-1)!);
    expect(BACKLOG.map((ms) => windows.get(ms))).toEqual(
      BACKLOG.map(() => (shape === "union" ? 2 : 1)),
    );
  });
});

it("runOnKafka closes the last window with followClock, and truncates a table in every task", async () => {
  const brokers = [broker.address];
  for (const topic of ["quiet", "quiet-out"]) await broker.createTopic(topic, 3);
  await fill(broker.address, "quiet", ["1", "2", "3", "4", "5", "6", "0", "7"], 0);
  const source = kafkaSource({
    brokers,
    topics: ["quiet"],
    maxWaitMs: 50,
    decode: ({ value }) => Number(String(value)),
  });
  const watermarks = boundedDisorder<number>(Number, 10, { followClock: true });
  const ids = createPipeline().from(source, { watermarks }).keyBy(Number);
  const side = { idOf: Number, isTruncated: (id: number) => id === 0 };
  const sums: number[] = [];
  const pipeline = ids
    .tableJoin(ids, Number, { left: side, right: side })
    .map(({ before = 0, after = 0 }) => after - before)
    .keyBy(() => 0)
    .window(tumbling(10))
    .reduce((sum, change) => sum + change)
    .map((sum) => sums.push(sum))
    .to(kafkaSink({ brokers, topic: "quiet-out", encode: () => ({ value: "" }) }), "out");
  const run = await runOnKafka(pipeline, { brokers, application: "quiet", commitEveryMs: 50 });
  onTestFinished(() => run.stop());
  await expect.poll(() => sums, WAIT).toEqual([7]);
});
