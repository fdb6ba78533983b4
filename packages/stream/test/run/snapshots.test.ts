import { seededRandom } from "@quorate/runtime";
import { VirtualClock } from "@quorate/runtime/testing";
import { describe, expect, it } from "vitest";
import { checkSnapshot } from "../../sim/snapshot-run.ts";
import {
  createPipeline,
  fromArray,
  memoryCheckpoints,
  MemorySink,
  runForTest,
  runPipeline,
  type SourceContext,
  type TableJoinChange,
} from "../../src/index.ts";
import { backends } from "../backends.ts";
import { pump, pumpUntil } from "./pump.ts";

it.each([0, 1, 2, 3, 4, 5])(
  "a join is exact through snapshots, truncations, stops and rescaling (seed %i)",
  async (seed) => {
    await expect(checkSnapshot(seededRandom(seed))).resolves.toBeUndefined();
  },
);

it.each(backends)("a truncation continues through checkpoints and a restart ($name)", (backend) =>
  backend.withState(async (state) => {
    const clock = new VirtualClock();
    const ids = Array.from({ length: 60 }, (_, id) => id);
    const all = createPipeline()
      .from(fromArray([...ids, -1, 7]))
      .keyBy(Number);
    const side = { idOf: Number, isTruncated: (id: number) => id < 0 };
    const joined = all.tableJoin(all, Number, { left: side, right: side });
    let written = 0;
    const write = (): Promise<void> =>
      new Promise((resolve) => (written++, clock.setTimer(1, resolve)));
    joined.to({ recover() {}, open: () => ({ write, prepare() {}, commit() {} }) }, "slow");
    const sink = new MemorySink<TableJoinChange<number>>();
    const pipeline = joined.to(sink, "out");
    const options = {
      ...state,
      clock,
      checkpoints: memoryCheckpoints(),
      sinkRecords: 1,
      checkpointIntervalMs: 8,
    };
    const first = runPipeline(pipeline, options);
    await pumpUntil(clock, () => written > 80);
    await pump(clock, first.stop());
    expect(sink.committed.length).toBeLessThan(120);
    await pump(clock, runPipeline(pipeline, options).done);
    expect(sink.committed.map(({ after }) => after)).toEqual([
      ...ids,
      ...ids.map(() => undefined),
      7,
    ]);
  }),
);

describe("a source that defers checkpoints", () => {
  it.each([
    [undefined, "cancelled", []],
    [{ write: async () => {} }, "stopped", [1, 2]],
  ])("is awaited by stop() only for a savepoint (%#)", async (target, outcome, committed) => {
    const clock = new VirtualClock();
    const sink = new MemorySink<number>();
    async function* open() {
      yield { records: [1], position: 1, defersCheckpoints: true };
      await new Promise<void>((resolve) => clock.setTimer(100, resolve));
      yield { records: [2], position: 2 };
      await new Promise(() => {});
    }
    const run = runPipeline(createPipeline().from({ open }).to(sink, "out"), {
      clock,
      checkpointTimeoutMs: 20,
    });
    await pumpUntil(clock, () => clock.now() > 10);
    expect(await pump(clock, run.stop(target))).toBe(outcome);
    expect(sink.committed).toEqual(committed);
  });

  it("starts again after a crash in runForTest", async () => {
    const sink = new MemorySink<number>();
    const open = () =>
      [1, 2, 3].map((at) => ({ records: [at], position: at, defersCheckpoints: at < 3 }));
    await runForTest(createPipeline().from({ open }).to(sink, "out"), {
      checkpointEvery: 1,
      crashes: [{ afterBatches: 2, at: "batch" }],
    });
    expect(sink.committed).toEqual([1, 2, 3]);
  });
});

it.each([false, true])(
  "a source learns whether checkpoints are durable (%s)",
  async (isDurable) => {
    const custom = {
      latest: async () => undefined,
      save: async () => ({ bytes: 0 }),
      async committing() {},
    };
    const checkpoints = isDurable ? custom : memoryCheckpoints();
    const open = (context: SourceContext) => [
      { records: [context.hasDurableCheckpoints], position: 1 },
    ];
    const sink = new MemorySink();
    await runPipeline(createPipeline().from({ open }).to(sink, "out"), { checkpoints }).done;
    expect(sink.committed).toEqual([isDurable]);
  },
);
