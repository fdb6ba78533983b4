import { FileSystemError, seededRandom } from "@quorate/runtime";
import { MemoryFileSystem, VirtualClock } from "@quorate/runtime/testing";
import * as fc from "fast-check";
import { describe, expect, it } from "vitest";
import {
  createPipeline,
  fileCheckpoints,
  fromArray,
  memoryCheckpoints,
  MemorySink,
  noRestart,
  type Pipeline,
  runPipeline,
  savepointDirectory,
  type Sink,
} from "../../src/index.ts";
import { Fed } from "./fed.ts";
import { pump, pumpUntil } from "./pump.ts";

const numbers = Array.from({ length: 300 }, (_, at) => at);
const counted = numbers.map((value) => `${value % 3} ${Math.floor(value / 3) + 1}`);

function counting(sink: Sink<string>, name = "count"): Pipeline {
  const pipeline = createPipeline();
  pipeline
    .from(fromArray(numbers, { batchSize: 5 }))
    .named("numbers")
    .keyBy((value) => value % 3)
    .aggregate(
      { create: () => 0, add: (count) => count + 1, result: (count) => count },
      (count, key) => `${key} ${count}`,
    )
    .named(name)
    .to(sink, "sink");
  return pipeline;
}

describe("a run with checkpoints in files", () => {
  it("applies each record once across repeated power losses at any operation", async () => {
    await fc.assert(
      fc.property(
        fc.array(fc.integer({ min: 1, max: 150 }), { maxLength: 5 }),
        fc.nat(),
        async (losses, seed) => {
          const disk = new MemoryFileSystem();
          const random = seededRandom(seed);
          const sink = new MemorySink<string>();
          for (const powerLossAt of [...losses, Infinity]) {
            let operations = 0;
            disk.onOperation = ({ path }) => {
              if (++operations >= powerLossAt) throw new FileSystemError("io-error", path, "off");
            };
            const clock = new VirtualClock();
            const run = runPipeline(counting(sink), {
              clock,
              checkpointIntervalMs: 2,
              checkpoints: fileCheckpoints({ directory: "/ck", fileSystem: disk, maxLayers: 4 }),
              restart: noRestart,
            });
            await pump(
              clock,
              run.done.catch(() => {}),
            );
            disk.onOperation = () => {};
            disk.crash(random);
          }
          expect(sink.committed).toEqual(counted);
        },
      ),
      { numRuns: 60 },
    );
  });

  it("does not mark a checkpoint that has only receipts as committed", async () => {
    const fileSystem = new MemoryFileSystem();
    const sink = Object.assign(new MemorySink<number>(), { receiptOf: () => "receipt" });
    for (let run = 0; run < 3; run++) {
      const pipeline = createPipeline();
      pipeline
        .from(fromArray([1]))
        .named("numbers")
        .to(sink, "sink");
      const checkpoints = fileCheckpoints({ directory: "/ck", fileSystem });
      await runPipeline(pipeline, { checkpoints }).done;
    }
    for (const id of [2, 3]) await fileSystem.remove(`/ck/checkpoint-00000000000${id}`);
    expect((await fileCheckpoints({ directory: "/ck", fileSystem }).latest())?.id).toBe(1);
  });
});

describe("a savepoint", () => {
  const saved = async (): Promise<MemoryFileSystem> => {
    const disk = new MemoryFileSystem();
    const clock = new VirtualClock();
    const source = new Fed<number>();
    const pipeline = createPipeline();
    const counts = pipeline
      .from(source)
      .named("numbers")
      .keyBy((value) => value % 3)
      .aggregate(
        { create: () => 0, add: (n) => n + 1, result: (n) => n },
        (n, key) => `${key} ${n}`,
      );
    counts.named("count").to(new MemorySink(), "sink");
    const run = runPipeline(pipeline, { clock });
    source.feed(...numbers.slice(0, 30));
    await pumpUntil(clock, () => source.taken === 1);
    await pump(clock, run.savepoint(savepointDirectory("/save", { fileSystem: disk })));
    await pump(clock, run.cancel());
    return disk;
  };

  it("is the starting point of a run without a checkpoint", async () => {
    const from = savepointDirectory("/save", { fileSystem: await saved() });
    const sink = new MemorySink<string>();
    const pipeline = createPipeline();
    pipeline
      .from(fromArray([0, 1, 2]))
      .keyBy((value) => value)
      .aggregate(
        { create: () => 0, add: (n) => n + 1, result: (n) => n },
        (n, key) => `${key} ${n}`,
      )
      .named("count")
      .to(sink, "sink");
    const checkpoints = memoryCheckpoints();
    await runPipeline(pipeline, { from, checkpoints, allowDropped: ["numbers"] }).done;
    expect(sink.committed).toEqual(["0 11", "1 11", "2 11"]);
    expect((await checkpoints.latest())?.layers).toHaveLength(2);
  });

  it("written by stop() covers everything that was read and committed", async () => {
    const disk = new MemoryFileSystem();
    const clock = new VirtualClock();
    const sink = new MemorySink<string>();
    const source = new Fed<number>();
    const pipeline = createPipeline();
    pipeline
      .from(source)
      .keyBy(() => "all")
      .aggregate({ create: () => 0, add: (n) => n + 1, result: (n) => `${n}` })
      .named("count")
      .to(sink, "sink");
    const run = runPipeline(pipeline, { clock });
    source.feed(1, 2, 3);
    await pumpUntil(clock, () => source.taken === 1);
    const target = savepointDirectory("/save", { fileSystem: disk });
    expect(await pump(clock, run.stop(target))).toBe("stopped");
    expect(sink.committed).toEqual(["1", "2", "3"]);
    const [layer] = await target.read();
    expect([...(layer?.operators.keys() ?? [])]).toContain("count");
  });

  it("with a removed operator is rejected, unless allowDropped names it", async () => {
    const from = savepointDirectory("/save", { fileSystem: await saved() });
    const sink = new MemorySink<string>();
    const refused = runPipeline(counting(sink, "sums"), { from });
    await expect(refused.done).rejects.toMatchObject({
      code: "incompatible-state",
      message: expect.stringMatching(/operator count .*allowDropped/),
    });
    const dropping = runPipeline(counting(sink, "sums"), { from, allowDropped: ["count"] });
    expect(await dropping.done).toBe("finished");
  });

  it("is migrated from an older state version, and rejected if it has a newer one", async () => {
    const disk = await saved();
    const from = savepointDirectory("/save", { fileSystem: disk });
    const asText = (values: readonly number[], version: number, sink: Sink<string>): Pipeline => {
      const pipeline = createPipeline();
      const counts = pipeline
        .from(fromArray(values))
        .keyBy((value) => value)
        .aggregate({ create: () => "", add: (text) => `${text}+`, result: (text) => text })
        .named("count");
      if (version > 1) {
        counts.migrateState("accumulator", { version, migrate: (n: number) => `${n}` });
      }
      return counts.to(sink, "sink");
    };
    const checkpoints = fileCheckpoints({ directory: "/ck", fileSystem: disk, maxLayers: 2 });
    const sink = new MemorySink<string>();
    const options = { from, checkpoints, allowDropped: ["numbers"] };
    await runPipeline(asText([0, 1], 2, sink), options).done;
    expect(sink.committed).toEqual(["10+", "10+"]);
    await runPipeline(asText([0, 1, 0, 2], 2, sink), options).done;
    expect(sink.committed).toEqual(["10+", "10+", "10++", "10+"]);
    await expect(runPipeline(asText([1], 1, sink), options).done).rejects.toMatchObject({
      code: "incompatible-state",
      message: expect.stringContaining(
        "operator count: state accumulator has version 2, but this program supports only version 1",
      ),
    });
  });
});
