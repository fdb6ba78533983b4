import { join } from "node:path";
import { createMessageQueue } from "@quorate/message-queue";
import { serveKafka } from "@quorate/message-queue/kafka";
import { createPipeline, MemorySink, runPipeline } from "@quorate/stream";
import { kafkaSource } from "@quorate/stream/kafka";
import { lmdbState } from "@quorate/stream/lmdb";
import { describe, expect, it, vi } from "vitest";
import { releases, storedData } from "./releases.ts";

/** The timeout catches hangs only. */
const WAIT = { timeout: 60_000, interval: 200 };

/** Reads a topic of `LABEL: NUMBER` records, and returns each label's numbers in order. */
async function read(
  address: string,
  topic: string,
  isolation: "committed" | "uncommitted" = "committed",
): Promise<Record<string, number[]>> {
  const source = kafkaSource({
    brokers: [address],
    topics: [topic],
    decode: ({ value }) => String(value).split(": ") as [string, string],
    until: "end",
    isolation,
  });
  const sink = new MemorySink<[string, string]>();
  const pipeline = createPipeline();
  pipeline.from(source).to(sink, "records");
  await runPipeline(pipeline).done;
  const numbers: Record<string, number[]> = {};
  for (const [label, number] of sink.committed) (numbers[label] ??= []).push(Number(number));
  return numbers;
}

describe.each(releases("kafka-application"))("a Kafka application of $release", (recording) => {
  it("resumes its totals and open windows exactly once after a crash", async () => {
    const { publishOrders, startApplication } = await import(join(recording.folder, "program.mjs"));
    await using queue = await createMessageQueue({
      directory: join(await storedData(recording), "queue"),
    });
    const { address } = await serveKafka(queue, { port: 0 });
    const offsets = async () =>
      (await queue.lag("revenue"))
        .filter(({ topic }) => topic === "orders")
        .toSorted((a, b) => a.partition - b.partition)
        .map(({ offset }) => offset);

    /** Runs the application until it has committed these windows. Returns its late records. */
    async function runUntil(...windows: readonly string[]): Promise<number> {
      await using application = await startApplication(address, { onDropped() {} });
      const committed = vi.waitFor(async () => {
        const labels = Object.keys(await read(address, "windows"));
        expect(labels).toEqual(expect.arrayContaining([...windows]));
      }, WAIT);
      await Promise.race([committed, application.done]);
      await application.stop();
      await application.done;
      return application.dropped.late;
    }

    // The crash left a transaction with two orders open.
    expect(await offsets()).toEqual([3, 3]);
    expect(await read(address, "totals")).toMatchObject({ north: [1, 3] });
    expect(await read(address, "totals", "uncommitted")).toMatchObject({ north: [1, 3, 11, 27] });

    await publishOrders(queue, 0, ["east", 2_100, 32]);
    await publishOrders(queue, 1, ["south", 1_600, 800], ["south", 2_200, 1_600]);
    expect(await runUntil("north from 1000", "south from 1000")).toBe(1);

    // The second run needs new state, and the total of "west", which only the release wrote.
    await publishOrders(queue, 0, ["north", 3_100, 64]);
    await publishOrders(queue, 1, ["west", 3_200, 3_200]);
    expect(await runUntil("east from 2000", "south from 2000")).toBe(0);

    expect(await read(address, "totals")).toEqual({
      north: [1, 3, 11, 27, 91],
      east: [4, 36],
      south: [100, 300, 1_100, 2_700],
      west: [400, 3_600],
    });
    expect(await read(address, "windows")).toEqual({
      "north from 0": [1],
      "south from 0": [100],
      "north from 1000": [18],
      "east from 1000": [4],
      "south from 1000": [1_000],
      "west from 1000": [400],
      "east from 2000": [32],
      "south from 2000": [1_600],
    });
    expect(await read(address, "subtotals")).toEqual({
      "partition 0": [1, 3, 7, 15, 31, 63, 127],
      "partition 1": [100, 300, 700, 1_500, 3_100, 6_300],
    });
    expect(await offsets()).toEqual([7, 6]);
  });
});

describe.each(releases("repartition"))("a repartition topic of $release", (recording) => {
  it("delivers its records and watermarks to the tasks that have their keys", async () => {
    const program = await import(join(recording.folder, "program.mjs"));
    await using queue = await createMessageQueue({
      directory: join(await storedData(recording), "queue"),
    });
    const { address } = await serveKafka(queue, { port: 0 });
    const windows = (startMs: number, count: number) =>
      Object.fromEntries(
        program.DISTRICTS.map((key: string) => [`${key} from ${startMs}`, [count]]),
      );
    expect(await read(address, "windows")).toEqual({});

    await using application = await program.startApplication(address, 100);
    await expect.poll(() => read(address, "windows"), WAIT).toEqual(windows(0, 2));
    await program.publishOrders(queue, 1_200);
    await program.publishOrders(queue, 2_000);
    await expect
      .poll(() => read(address, "windows"), WAIT)
      .toEqual({ ...windows(0, 2), ...windows(1_000, 4) });
    expect(application.dropped.total).toBe(0);
  });
});

describe.each(releases("split-rows"))("the split rows of $release", (recording) => {
  it.each(["changelog", "checkpoints"])("resume whole and in order from its %s", async (kind) => {
    const { publish, start, VIEWS } = await import(join(recording.folder, "program.mjs"));
    const directory = await storedData(recording);
    await using queue = await createMessageQueue({ directory: join(directory, "queue") });
    const { address } = await serveKafka(queue, { port: 0 });
    // Without its state, the program would have to read the views again, and emit these twice.
    const all = Array.from({ length: VIEWS }, (_, atMs) => atMs);
    const matched = all.slice(0, 50);
    expect(await read(address, kind)).toEqual({ matched });

    for (const topic of ["views", "purchases"]) await publish(queue, topic, [{ atMs: 5_000 }]);
    await using run = await start(address, directory, kind);
    await expect
      .poll(() => read(address, kind), WAIT)
      .toEqual({
        matched: [...matched, 5_000],
        unmatched: all.slice(50),
        window: all,
        list: all,
        map: all,
        timer: all,
      });
    await run.stop();
  });
});

describe.each(releases("chunked-entries"))(
  "the chunks and joined rows of $release",
  (recording) => {
    it.each(["in memory", "on disk"])("resume whole %s", async (place) => {
      const { publish, start } = await import(join(recording.folder, "program.mjs"));
      const directory = await storedData(recording);
      await using queue = await createMessageQueue({ directory: join(directory, "queue") });
      const { address } = await serveKafka(queue, { port: 0 });
      await publish(queue, [
        { visitors: ["name 7", "new"] },
        { order: 1, of: "b" },
        { product: "a" },
      ]);
      const state =
        place === "on disk" ? lmdbState({ directory: join(directory, "state") }) : undefined;
      await using run = await start(address, { state });
      await expect
        .poll(() => read(address, "out"), WAIT)
        .toEqual({
          visitors: [1_000, 1_001],
          rules: [500, 500],
          "order 1": [3, -3, 5],
          "order 2": [3, -3],
        });
      await run.stop();
    });
  },
);

describe.each(releases("moving-rows"))("a table join on two tasks of $release", (recording) => {
  it("emits the results that were waiting or moving, with their timestamps", async () => {
    const { MOVES, start } = await import(join(recording.folder, "program.mjs"));
    await using queue = await createMessageQueue({
      directory: join(await storedData(recording), "queue"),
    });
    const { address } = await serveKafka(queue, { port: 0 });
    const prices = async () =>
      new Map(
        Object.entries(await read(address, "out")).map(([order, changes]) => [
          order,
          changes.reduce((sum, change) => sum + change),
        ]),
      );
    const expected = new Map(MOVES.map(({ order, to }) => [order, 10 * to]));
    expect(await prices()).not.toEqual(expected);

    await using run = await start(address, 100);
    await expect.poll(prices, WAIT).toEqual(expected);
    expect(run.dropped.total).toBe(0);
  });
});
