import { seededRandom } from "@quorate/runtime";
import { VirtualClock } from "@quorate/runtime/testing";
import { setImmediate } from "node:timers/promises";
import { expect, it, vi } from "vitest";
import { checkQuietStream } from "../../sim/quiet-run.ts";
import { filesSource, jsonLines } from "../../src/files.ts";
import {
  boundedDisorder,
  createPipeline,
  memoryCheckpoints,
  MemorySink,
  runPipeline,
  type Source,
  tumbling,
} from "../../src/index.ts";
import { append, diskWith } from "../connectors/files/reading.ts";
import { Fed } from "./fed.ts";
import { runSubtasks } from "./in-one-thread.ts";
import { pump } from "./pump.ts";

function windowsOf(source: Source<number>, followClock: boolean) {
  const sink = new MemorySink<number>();
  const pipeline = createPipeline()
    .from(source, { watermarks: boundedDisorder<number>(Number, 0, { followClock }) })
    .keyBy(() => 0)
    .window(tumbling(10))
    .reduce((first) => first)
    .to(sink, "out");
  return { pipeline, sink };
}

async function pass(clock: VirtualClock, steps: number, stepMs = 100): Promise<void> {
  for (let step = 0; step < steps; step++) {
    await setImmediate();
    await clock.advance(stepMs);
  }
}

it.each([0, 1, 2, 3, 4, 5, 6, 7])(
  "all windows of a quiet stream close complete, at any rhythm (seed %i)",
  async (seed) => {
    await expect(checkQuietStream(seededRandom(seed))).resolves.toBeUndefined();
  },
);

it.each([
  [true, 1, 200],
  [true, 3, 200],
  [true, 2, 60_000],
  [false, 1, 60_000],
])(
  "followClock (%s) closes the last window of files after a downtime (%i subtasks, settled after %i ms)",
  async (followClock, subtasks, settledAfterMs) => {
    const clock = new VirtualClock();
    const fileSystem = await diskWith({});
    const files = {
      directory: "/in",
      format: jsonLines<number>(),
      follow: true,
      pollMs: 100,
      settledAfterMs,
    };
    const { pipeline, sink } = windowsOf(filesSource(files, { fileSystem, clock }), followClock);
    const checkpoints = memoryCheckpoints();
    const times: number[] = [];
    const write = async (): Promise<void> => {
      for (const steps of [1, 8, 1]) {
        times.push(clock.wallTime());
        await append(fileSystem, `${times.length % 2}.jsonl`, `${times.at(-1)}\n`);
        await pass(clock, steps);
      }
    };
    for (let incarnation = 0; incarnation < 2; incarnation++) {
      await write();
      const run = runSubtasks(pipeline, subtasks, { clock, checkpoints, tickMs: 100 });
      await write();
      await pass(clock, 20);
      await pump(clock, run.stop());
      expect(sink.committed).toEqual(followClock ? times : times.slice(0, -2));
    }
  },
);

it("warns once about a source that does not report that it is caught up", async () => {
  using warn = vi.spyOn(process, "emitWarning").mockReturnValue();
  const clock = new VirtualClock();
  const run = runPipeline(windowsOf(new Fed<number>(), true).pipeline, { clock, tickMs: 5_000 });
  await pass(clock, 30, 5_000);
  await pump(clock, run.stop());
  expect(warn.mock.calls.map(([text]) => text)).toEqual([expect.stringContaining("caughtUpAtMs")]);
});

it("rejects an idle timeout, which would let the clock pass an outage", () => {
  expect(() => boundedDisorder(Number, 0, { followClock: true, idleAfterMs: 5 })).toThrow(
    "idleAfterMs",
  );
});
