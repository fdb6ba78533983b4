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
