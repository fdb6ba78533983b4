import * as fc from "fast-check";
import { describe, expect, it } from "vitest";
import type { CheckpointLayer, OperatorLayer } from "../../../src/core/state/layer.ts";
import {
  boundedDisorder,
  type Crash,
  createPipeline,
  fromArray,
  MemorySink,
  runForTest,
  tumbling,
} from "../../../src/index.ts";
import { Job } from "../../../src/job/job.ts";
import { v8Codec } from "../../../src/checkpoint/v8-codec.ts";

const crashAt: fc.Arbitrary<Crash["at"]> = fc.constantFrom("batch", "before-commit");

interface Mark {
  readonly atMs: number;
}

interface Part {
  readonly subtask?: number;
  readonly subtasks?: number;
  readonly restored?: readonly CheckpointLayer[];
}

/** A job with one source, which records the watermark that the next operator sees. */
function watched(part: Part = {}): { job: Job; push: (split: string, ...times: number[]) => void } {
  const pipeline = createPipeline();
  pipeline
    .from(fromArray<Mark>([]), {
      watermarks: boundedDisorder<Mark>(({ atMs }) => atMs, 0, { idleAfterMs: 100 }),
    })
    .named("marks")
    .to(new MemorySink<Mark>(), "sink");
  const job = new Job(pipeline.graph, { codec: v8Codec, keyGroups: 16, nowMs: 0, ...part });
  return {
    job,
    push: (split, ...times) => {
      const records = times.map((atMs) => ({ atMs }));
      job.sources.get("marks")?.push({ records, split, position: times.at(-1) ?? "start" });
    },
  };
}

function watermarkMs(job: Job): number | undefined {
  return job.sources.get("marks")?.watermarkMs;
}

/** Combines the layers of all subtasks, as a checkpoint does. */
function together(layers: readonly CheckpointLayer[]): CheckpointLayer {
  const all = layers.flatMap(({ operators }) => operators.get("marks") as OperatorLayer);
  const layer = { groups: new Map(), own: all.flatMap(({ own }) => own) };
  return { id: 1, operators: new Map([["marks", layer]]) };
}

describe("splits of a source", () => {
  it("hold the watermark at the lowest of the announced splits that are neither idle nor ended", () => {
    const { job, push } = watched();
    push("a");
    push("b");
    push("a", 100);
    expect(watermarkMs(job)).toBe(-Infinity);
    push("b", 50);
    expect(watermarkMs(job)).toBe(49);
    job.tick(60);
    push("a", 200);
    job.tick(100); // b is idle
    expect(watermarkMs(job)).toBe(199);
    push("b", 60); // late, and b counts again
    push("a", 300);
    expect(watermarkMs(job)).toBe(199);
    const b = { records: [], split: "b", position: 60, isLast: true };
    job.sources.get("marks")?.push(b);
    expect(watermarkMs(job)).toBe(299);
  });

  it("that are announced late hold the watermark in place until they catch up or become idle", () => {
    const { job, push } = watched();
    push("a");
    push("a", 500);
    job.tick(1_000);
    push("b");
    push("a", 600);
    expect(watermarkMs(job)).toBe(499);
    push("b", 10); // late
    expect(watermarkMs(job)).toBe(499);
    push("b", 550);
    expect(watermarkMs(job)).toBe(549);
    push("c");
    job.tick(1_050);
    push("a", 700);
    push("b", 710);
    expect(watermarkMs(job)).toBe(549); // c is not idle yet: it has not been there for long
    job.tick(1_100);
    expect(watermarkMs(job)).toBe(699);
  });

  it("do not hold the watermark back while a reader reports that it has none", () => {
    const { job, push } = watched();
    const source = job.sources.get("marks");
    source?.push({ records: [], position: undefined, isLast: true, isIdle: true });
    expect(source?.isIdle).toBe(true);
    push("a");
    expect(source?.isIdle).toBe(false);
    expect(watermarkMs(job)).toBe(-Infinity);
    push("a", 5);
    expect(watermarkMs(job)).toBe(4);
  });

  it("resume at their checkpointed positions with any change of parallelism", async () => {
    const times = fc.uniqueArray(fc.nat(1_000), { minLength: 1, maxLength: 10 });
    const subtasks = fc.integer({ min: 1, max: 4 });
    await fc.assert(
      fc.property(times, fc.array(subtasks, { minLength: 2, maxLength: 5 }), (splits, runs) => {
        const read = new Map<string, number>();
        let restored: CheckpointLayer[] = [];
        runs.forEach((count, run) => {
          const parts = Array.from({ length: count }, (_, subtask) =>
            watched({ subtask, subtasks: count, restored }),
          );
          for (const { job } of parts) {
            const positions = job.sources.get("marks")?.positions ?? new Map();
            expect(new Map(positions)).toEqual(read);
          }
          // Each run leaves some splits unread, and their positions must carry over.
          splits.forEach((atMs, at) => {
            if ((at + run) % 3 === 0) return;
            parts[at % count]?.push(`${at}`, atMs + run);
            read.set(`${at}`, atMs + run);
          });
          restored = [together(parts.map(({ job }) => job.checkpoint(1)))];
        });
      }),
    );
  });

  it("of an array deliver each record once across crashes", async () => {
    await fc.assert(
      fc.property(
        fc.array(fc.nat(20), { maxLength: 40 }),
        fc.array(fc.record({ afterBatches: fc.integer({ min: 1, max: 20 }), at: crashAt })),
        async (values, crashes) => {
          const sink = new MemorySink<number>();
          const pipeline = createPipeline();
          pipeline
            .from(fromArray(values, { batchSize: 2, splits: (value) => `${value % 3}` }))
            .to(sink, "sink");
          await runForTest(pipeline, { crashes, checkpointEvery: 3 });
          const sorted = (list: readonly number[]): readonly number[] =>
            list.toSorted((a, b) => a - b);
          expect(sorted(sink.committed)).toEqual(sorted(values));
        },
      ),
    );
  });
});

describe("a restart with splits that have ended", () => {
  it("does not advance the watermark before the other splits are announced", async () => {
    // The first split ends far ahead of the second, and is announced first after each crash.
    const times = [1_000, 1, 2, 3, 4, 5];
    for (let afterBatches = 1; afterBatches <= 7; afterBatches++) {
      const source = fromArray(times, { batchSize: 1, splits: (ms) => (ms < 1_000 ? "b" : "a") });
      const pipeline = createPipeline();
      pipeline
        .from(source, { watermarks: boundedDisorder((ms) => ms, 0, { idleAfterMs: 60_000 }) })
        .keyBy(() => 0)
        .window(tumbling(1))
        .reduce((first) => first)
        .to(new MemorySink(), "sink");
      const crashes = [{ afterBatches, at: "batch" as const }];
      const { dropped } = await runForTest(pipeline, { checkpointEvery: 1, batchMs: 1, crashes });
      expect(dropped.total).toBe(0);
    }
  });
});
