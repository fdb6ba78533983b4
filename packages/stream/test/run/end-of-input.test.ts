import { setImmediate } from "node:timers/promises";
import { MemoryFileSystem } from "@quorate/runtime/testing";
import { describe, expect, it, onTestFinished, vi } from "vitest";
import {
  boundedDisorder,
  createPipeline,
  type DataStream,
  fileCheckpoints,
  fromArray,
  type KeyedStream,
  MemorySink,
  type Pipeline,
  type RunOptions,
  type Source,
  tumbling,
  type WatermarkOptions,
} from "../../src/index.ts";
import { Fed } from "./fed.ts";
import { runSubtasks } from "./in-one-thread.ts";

const timed = (pipeline: Pipeline, times: number[], options?: WatermarkOptions) =>
  pipeline.from(fromArray(times), { watermarks: boundedDisorder((ms: number) => ms, 0, options) });
const byKey = (stream: DataStream<number>): KeyedStream<number, number> => stream.keyBy(() => 0);
const sum = (total: number, ms: number): number => total + ms;
const sums = (stream: DataStream<number>) => byKey(stream).window(tumbling(10)).reduce(sum);

describe.each([1, 3])(
  "the end of the input with stored checkpoints, in %i subtasks",
  (subtasks) => {
    /** Returns a function that runs a pipeline on the same checkpoints, and returns its new output. */
    function runs() {
      const fileSystem = new MemoryFileSystem();
      return async (build: (pipeline: Pipeline) => DataStream<unknown>, options?: RunOptions) => {
        const sink = new MemorySink();
        const checkpoints = fileCheckpoints({ directory: "/checkpoints", fileSystem });
        const pipeline = build(createPipeline()).to(sink, "out");
        await runSubtasks(pipeline, subtasks, { checkpoints, tickMs: 1, ...options }).done;
        return sink.committed;
      };
    }

    it("emits the complete windows, and leaves the others for the next run", async () => {
      const run = runs();
      expect(await run((p) => sums(timed(p, [1, 2, 11])))).toEqual([3]);
      expect(await run((p) => sums(timed(p, [1, 2, 11, 12, 21])))).toEqual([23]);
      expect(
        await run((p) => sums(timed(p, [1, 2, 11, 12, 21])), { closeWindowsAtEnd: true }),
      ).toEqual([21]);
    });

    it("waits for a source that has ended earlier in event time, and names it if it has nothing new", async () => {
      const warn = vi.spyOn(process, "emitWarning").mockImplementation(() => {});
      onTestFinished(() => warn.mockRestore());
      const run = runs();
      const both = (first: number[]) => (p: Pipeline) =>
        sums(
          timed(p, first)
            .named("slow")
            .union(timed(p, [2, 15, 25])),
        );
      expect(await run(both([1]))).toEqual([]);
      expect(await run(both([1]))).toEqual([]);
      expect(warn.mock.calls.map(([message]) => message).join("\n")).toMatch(
        /wait for source slow.*idleAfterMs/,
      );
      expect(await run(both([1, 3, 20]))).toEqual([6, 15]);
    });

    it("waits for such a source in whichever order its subtasks end", async () => {
      const warn = vi.spyOn(process, "emitWarning").mockImplementation(() => {});
      onTestFinished(() => warn.mockRestore());
      const run = runs();
      const both = (records: number[], lateSubtask: number) => (p: Pipeline) => {
        const slow: Source<number> = {
          async *open({ subtask }) {
            for (let turns = subtask === lateSubtask ? 2_000 : 0; turns > 0; turns--)
              await setImmediate();
            if (subtask === 0) yield { records, position: 0 };
          },
        };
        const watermarks = boundedDisorder((ms: number) => ms, 0);
        return sums(p.from(slow, { watermarks }).union(timed(p, [2, 15, 25])));
      };
      for (const lateSubtask of [0, 1, 2]) expect(await run(both([], lateSubtask))).toEqual([]);
      expect(await run(both([3, 20], 0))).toEqual([5, 15]);
    });

    it("does not wait for a source with idleAfterMs, or for a table without event time", async () => {
      const idle = (p: Pipeline) =>
        sums(timed(p, [1], { idleAfterMs: 60_000 }).union(timed(p, [2, 15])));
      expect(await runs()(idle)).toEqual([3]);
      const joined = (p: Pipeline) =>
        sums(byKey(timed(p, [2, 15])).tableJoin(byKey(p.from(fromArray([100]))), sum));
      expect(await runs()(joined)).toEqual([102]);
    });

    it("rejects a record for a window that an earlier run has closed", async () => {
      const run = runs();
      expect(await run((p) => sums(timed(p, [1, 11])), { closeWindowsAtEnd: true })).toEqual([
        1, 11,
      ]);
      const next = (p: Pipeline) => sums(timed(p, [1, 11, 19, 20, 30]));
      await expect(run(next)).rejects.toMatchObject({ code: "invalid-record" });
      expect(await run(next, { onError: "skip", onDropped() {} })).toEqual([20]);
    });

    it("emits incomplete count windows only with emitsRest", async () => {
      const batches = (options: { emitsRest?: boolean }) => (p: Pipeline) =>
        byKey(timed(p, [1, 2, 4]))
          .countWindow(2, options)
          .reduce(sum);
      expect(await runs()(batches({}))).toEqual([3]);
      expect(await runs()(batches({ emitsRest: true }))).toEqual([3, 4]);
    });
  },
);

it("a source that has ended does not hold back an endless one", async () => {
  const endless = Object.assign(new Fed<number>(), { isEndless: true });
  const pipeline = createPipeline();
  const live = pipeline.from(endless, { watermarks: boundedDisorder((ms: number) => ms, 0) });
  const checkpoints = fileCheckpoints({ directory: "/c", fileSystem: new MemoryFileSystem() });
  endless.feed(2, 15);
  for await (const total of sums(timed(pipeline, [1]).union(live)).results({ checkpoints })) {
    expect(total).toBe(3);
    break;
  }
});
