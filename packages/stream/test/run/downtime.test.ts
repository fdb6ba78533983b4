import { setImmediate } from "node:timers/promises";
import { pause, seededRandom } from "@quorate/runtime";
import { VirtualClock } from "@quorate/runtime/testing";
import { describe, expect, it } from "vitest";
import { checkDowntime, combine, DOWNTIME_SHAPES } from "../../sim/downtime-run.ts";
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

describe.each(DOWNTIME_SHAPES)("a stop changes no result of a %s", (shape) => {
  it.each([0, 1, 2, 3, 4, 5, 6, 7])(
    "for any partitions, subtasks, idle timeout and startup time (seed %i)",
    async (seed) => {
      await expect(checkDowntime(seededRandom(`${shape} ${seed}`), shape)).resolves.toBeUndefined();
    },
  );
});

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

it("a table that reports no backlog is awaited until it pauses, and late matches are reported", async () => {
  const clock = new VirtualClock();
  const [orders, table] = [new Fed<number>(), new Fed<number>()];
  const pipeline = createPipeline();
  const timed = pipeline.from(orders, { watermarks: boundedDisorder<number>(Number, 0) });
  const results = firstOfWindows(combine("tableJoin", timed, pipeline.from(table)));
  const run = runPipeline(pipeline, { clock, onDropped: () => {} });
  const wait = async (seconds: number): Promise<void> => {
    for (let second = 0; second < seconds; second++) {
      await setImmediate();
      await clock.advance(1_000);
    }
  };
  orders.feed(1, 11, 21, 31, 41);
  for (const row of [1, 11, 21]) {
    await wait(6);
    table.feed(row);
  }
  await wait(15);
  expect(results).toEqual([1, 11, 21]);
  table.feed(31, 41);
  await wait(1);
  orders.feed(51);
  await wait(1);
  await pump(clock, run.stop());
  expect(results).toEqual([1, 11, 21, 41]);
  expect(run.dropped.total).toBe(1);
});
