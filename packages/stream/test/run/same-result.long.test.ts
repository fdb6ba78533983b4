import { setImmediate } from "node:timers/promises";
import { integerBetween, pause, seededRandom } from "@quorate/runtime";
import { describe, expect, it } from "vitest";
import { filesSource, jsonLines } from "../../src/files.ts";
import {
  boundedDisorder,
  createPipeline,
  type DataStream,
  memoryCheckpoints,
  MemorySink,
  tumbling,
} from "../../src/index.ts";
import { append, diskWith } from "../connectors/files/reading.ts";
import { BlockableClock } from "./blockable-clock.ts";
import { runSubtasks } from "./in-one-thread.ts";

interface Event {
  readonly id: number;
  readonly key: number;
  readonly atMs: number;
}

const EVENTS = 60;
const DISORDER_MS = 30;
const WINDOW_MS = 100;
const JOIN_MS = 25;

/** The counts per window, and the pairs of events that are close in time. */
function expectedResults(events: readonly Event[]): string[] {
  const counts = new Map<string, number>();
  for (const { key, atMs } of events) {
    const window = `${key} ${atMs - (atMs % WINDOW_MS)}`;
    counts.set(window, (counts.get(window) ?? 0) + 1);
  }
  const pairs = events.flatMap((left) =>
    events
      .filter(({ key, atMs }) => key === left.key && Math.abs(atMs - left.atMs) <= JOIN_MS)
      .map((right) => `pair ${left.id} ${right.id}`),
  );
  return [...[...counts].map(([window, count]) => `count ${window} ${count}`), ...pairs].toSorted();
}

const line = (event: Event): string => `${JSON.stringify(event)}\n`;

describe("the result of a pipeline over files", () => {
  it.each(Array.from({ length: 24 }, (_, seed) => seed))(
    "is the same live or as a backlog, for any files, read size, threads and delays (seed %i)",
    async (seed) => {
      const random = seededRandom(seed);
      const pick = <T>(...values: T[]): T => values[integerBetween(random, 0, values.length - 1)]!;
      const events = Array.from({ length: EVENTS }, (_, id) => {
        return { id, key: pick(0, 1, 2), atMs: 10 * id + integerBetween(random, 0, DISORDER_MS) };
      });
      const isLive = seed % 2 === 1;
      // Backlogs are cut by time, or overlap like the logs of several machines.
      const fileOf = pick<(event: Event) => number>(
        () => 0,
        ({ id }) => Math.floor(id / 7),
        ({ id }) => id % 3,
      );
      const delay = pick("none", "blocking", "call", "call");
      const disk = await diskWith({});
      const unwritten = [...events];
      const write = async (count: number): Promise<void> => {
        for (const one of unwritten.splice(0, count))
          await append(disk, `f${fileOf(one)}`, line(one));
      };
      // Three events create all overlapping files. A live file must exist before its times pass.
      await write(isLive ? 3 : EVENTS);

      const clock = new BlockableClock();
      const sink = new MemorySink<string>();
      const checkpoints = memoryCheckpoints();
      const slow = (results: DataStream<string>): DataStream<string> =>
        delay === "call"
          ? results.asyncMap((result) => pause(clock, 200, []).then(() => result), {
              maxInFlight: 2,
            })
          : results.map((result) => ((clock.blockedMs += delay === "none" ? 0 : 200), result));
      for (let outcome = ""; outcome !== "finished";) {
        const follow = unwritten.length > 0;
        const pipeline = createPipeline();
        const read = () => {
          const options = { directory: "/in", format: jsonLines<Event>(), follow, pollMs: 50 };
          const limits = { readBytes: pick(20, 200, 2 ** 16), maxOpenFiles: pick(1, 64) };
          const source = filesSource(
            { ...options, ...limits, settledAfterMs: Infinity },
            { fileSystem: disk, clock },
          );
          const watermarks = boundedDisorder<Event>(({ atMs }) => atMs, DISORDER_MS);
          return pipeline.from(source, { watermarks }).keyBy(({ key }) => key);
        };
        const left = read();
        const interval = { fromMs: -JOIN_MS, toMs: JOIN_MS };
        slow(left.intervalJoin(read(), interval, (a, b) => `pair ${a.id} ${b.id}`)).to(
          sink,
          "pairs",
        );
        const counts = left
          .window(tumbling(WINDOW_MS))
          .aggregate(
            { create: () => 0, add: (count) => count + 1, result: (count) => count },
            (count, { key, startMs }) => `count ${key} ${startMs} ${count}`,
          );
        slow(counts).to(sink, "counts");
        const options = { clock, checkpoints, checkpointIntervalMs: 500 };
        const run = runSubtasks(pipeline, pick(1, 2, 3), options);
        const state = { isDone: false, stopAt: integerBetween(random, 10, 40) };
        void run.done.finally(() => (state.isDone = true)).catch(() => {});
        for (let turn = 0; !state.isDone; turn++) {
          if (turn === state.stopAt) void run.stop().catch(() => {});
          if (follow) await write(pick(0, 1, 2));
          await setImmediate();
          await clock.timers.advance(50);
        }
        outcome = await run.done;
        expect(run.dropped.total).toBe(0);
      }
      expect(sink.committed.toSorted()).toEqual(expectedResults(events));
    },
  );
});
