import { pause } from "@quorate/runtime";
import { VirtualClock } from "@quorate/runtime/testing";
import { describe, expect, it } from "vitest";
import {
  boundedDisorder,
  createPipeline,
  type DataStream,
  MemorySink,
  runPipeline,
  tumbling,
} from "../../src/index.ts";
import { Fed } from "./fed.ts";
import { pump, pumpUntil } from "./pump.ts";

const watermarks = boundedDisorder<number>((atMs) => atMs, 0, { idleAfterMs: 100 });

function counted(times: DataStream<number>): DataStream<number> {
  return times
    .keyBy(() => "all")
    .window(tumbling(10))
    .aggregate({ create: () => 0, add: (count) => count + 1, result: (count) => count })
    .named("counts");
}

describe("a source with unread records does not become idle", () => {
  it("while a slow sink blocks reading", async () => {
    const clock = new VirtualClock();
    const source = {
      *open() {
        for (const split of ["ahead", "behind"]) yield { records: [], position: 0, split };
        for (let atMs = 100; atMs < 130; atMs++) {
          yield { records: [atMs], position: atMs, split: "ahead" };
          yield { records: [atMs - 50], position: atMs, split: "behind" };
        }
      },
    };
    const slow = {
      recover: () => {},
      open: () => ({
        write: () => pause(clock, 200, []),
        prepare: () => undefined,
        commit: () => {},
      }),
    };
    const pipeline = createPipeline();
    const times = pipeline.from(source, { watermarks });
    times.to(slow, "slow");
    counted(times).to(new MemorySink<number>(), "sink");
    const run = runPipeline(pipeline, { clock });
    await pump(clock, run.done);
    expect((await run.metrics()).operators.get("counts")?.lateRecords).toBe(0);
  });

  it("in a split that is marked with hasMore", async () => {
    const clock = new VirtualClock();
    const source = {
      async *open() {
        yield { records: [], position: 0, split: "waiting", hasMore: true };
        yield { records: [500], position: 1, split: "open" };
        await pause(clock, 300, []);
        yield { records: [1], position: 1, split: "waiting" };
      },
    };
    const pipeline = createPipeline();
    const sink = new MemorySink<number>();
    counted(pipeline.from(source, { watermarks })).to(sink, "sink");
    await pump(clock, runPipeline(pipeline, { clock }).done);
    expect(sink.committed).toEqual([1, 1]);
  });

  it("while it is paused for being too far ahead", async () => {
    const clock = new VirtualClock();
    const slow = new Fed<number>();
    const fast = new Fed<number>();
    const pipeline = createPipeline();
    const patient = boundedDisorder<number>((atMs) => atMs, 0);
    const sink = new MemorySink<number>();
    counted(
      pipeline.from(slow, { watermarks: patient }).union(pipeline.from(fast, { watermarks })),
    ).to(sink, "sink");
    const run = runPipeline(pipeline, { clock, maxDriftMs: 100 });
    slow.feed(0);
    await pumpUntil(clock, () => slow.taken === 1);
    for (let atMs = 50; atMs <= 500; atMs += 50) fast.feed(atMs);
    await pumpUntil(clock, () => clock.now() > 1_000);
    slow.feed(1_000);
    slow.end();
    fast.end();
    await pump(clock, run.done);
    expect(sink.committed).toHaveLength(12);
  });
});
