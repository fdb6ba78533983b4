import { pause, seededRandom } from "@quorate/runtime";
import { VirtualClock } from "@quorate/runtime/testing";
import { describe, expect, it } from "vitest";
import { checkDowntime, DOWNTIME_SHAPES, STAGED_SHAPES } from "../../sim/downtime-run.ts";
import {
  boundedDisorder,
  createPipeline,
  type DataStream,
  MemorySink,
  runPipeline,
  tumbling,
} from "../../src/index.ts";
import { BlockableClock } from "./blockable-clock.ts";
import { Fed } from "./fed.ts";
import { pump, pumpUntil } from "./pump.ts";

function firstOfWindows(times: DataStream<number>): readonly number[] {
  const results: number[] = [];
  times
    .keyBy(() => 0)
    .window(tumbling(10))
    .reduce((first) => first)
    .map((ms) => results.push(ms))
    .to(new MemorySink(), "windows");
  return results;
}

describe.each([...DOWNTIME_SHAPES, ...STAGED_SHAPES])(
  "a stop changes no result of a %s",
  (shape) => {
    it.each([0, 1, 2, 3, 4, 5, 6, 7])(
      "for any partitions, subtasks, idle timeout and startup time (seed %i)",
      async (seed) => {
        await expect(
          checkDowntime(seededRandom(`${shape} ${seed}`), shape),
        ).resolves.toBeUndefined();
      },
    );
  },
);

it("a quiet source becomes idle while the backlog of another keeps the sinks busy", async () => {
  const clock = new VirtualClock();
  const watermarks = boundedDisorder<number>(Number, 0, { idleAfterMs: 100 });
  const backlog = Array.from({ length: 100 }, (_, at) => ({ records: [at], position: at }));
  const pipeline = createPipeline();
  const busy = pipeline.from({ open: () => backlog }, { watermarks });
  let written = 0;
  const writer = { write: () => (written++, pause(clock, 5, [])), prepare() {}, commit() {} };
  busy.to({ recover() {}, open: () => writer }, "slow");
  const results = firstOfWindows(busy.union(pipeline.from(new Fed<number>(), { watermarks })));
  const run = runPipeline(pipeline, { clock });
  await pumpUntil(clock, () => results.length > 0);
  expect(written).toBeLessThan(50);
  await pump(clock, run.stop());
});

describe.each([100, 500])("with an idle timeout of %i ms", (idleAfterMs) => {
  const watermarks = boundedDisorder<number>(Number, 0, { idleAfterMs });

  it.each([
    ["active", 20],
    ["idle", 600],
  ])("a pause of the process makes no record of an %s source late", async (_, quietMs) => {
    const clock = new BlockableClock();
    const wait = (ms: number) => pump(clock.timers, pause(clock, ms, []));
    const [fast, slow] = [new Fed<number>(), new Fed<number>()];
    const pipeline = createPipeline();
    const read = (source: Fed<number>) => pipeline.from(source, { watermarks });
    const results = firstOfWindows(read(fast).union(read(slow)));
    const run = runPipeline(pipeline, { clock });
    fast.feed(1);
    slow.feed(1);
    await wait(quietMs);
    clock.blockedMs += 8_000;
    fast.feed(25, 45);
    await wait(40);
    slow.feed(15);
    await wait(idleAfterMs + 40);
    expect(results).toEqual([1, 15, 25]);
    await pump(clock.timers, run.stop());
  });

  it("a quiet source becomes idle although every record of another blocks the process", async () => {
    const clock = new BlockableClock();
    const busy = new Fed<number>();
    for (let at = 0; at < 100; at++) busy.feed(10 * at);
    const pipeline = createPipeline();
    const blocking = pipeline.from(busy, { watermarks }).filter(() => !!(clock.blockedMs += 2_000));
    const results = firstOfWindows(
      blocking.union(pipeline.from(new Fed<number>(), { watermarks })),
    );
    const run = runPipeline(pipeline, { clock });
    await pumpUntil(clock.timers, () => results.length > 0);
    expect(busy.taken).toBeLessThan(50);
    await pump(clock.timers, run.stop());
  });
});
