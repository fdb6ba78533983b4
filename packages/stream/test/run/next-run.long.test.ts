import { cp, mkdtemp, readFile, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { describe, expect, it, onTestFinished } from "vitest";
import {
  boundedDisorder,
  createPipeline,
  type DataStream,
  fileCheckpoints,
  fromArray,
  memoryCheckpoints,
  MemorySink,
  runPipeline,
  runProgram,
  type SavepointTarget,
  session,
  type Source,
  tumbling,
} from "../../src/index.ts";
import { readLayer } from "../../src/checkpoint/read-layers.ts";
import type { CheckpointLayer } from "../../src/core/state/layer.ts";
import windowsAndJoin, { type Argument } from "./programs/windows-and-join.ts";

type Times = DataStream<number>;
type Build = (first: Times, second: Times) => DataStream<string>;

const watermarks = boundedDisorder<number>((atMs) => atMs, 0);
const list = {
  create: (): number[] => [],
  add: (times: number[], atMs: number): number[] => [...times, atMs],
  merge: (left: number[], right: number[]): number[] => [...left, ...right],
  result: (times: number[]): string => times.toSorted((a, b) => a - b).join("+"),
};
const byKey = (stream: Times) => stream.keyBy(() => "key");
const windows: Build = (first) => byKey(first).window(tumbling(10)).aggregate(list);

function pipelineOf(build: Build, first: Source<number>, second: Source<number> = fromArray([])) {
  const pipeline = createPipeline();
  const sink = new MemorySink<string>();
  const streams = [first, second].map((source) => pipeline.from(source, { watermarks }));
  for (const [at, stream] of streams.entries()) stream.to(new MemorySink(), `copy ${at}`);
  build(streams[0]!, streams[1]!).to(sink, "sink");
  return { pipeline, sink };
}

/** Returns a function that appends to two sources, runs to their end, and returns the new output. */
function daily(build: Build): (first: number[], second?: number[]) => Promise<string[]> {
  const checkpoints = memoryCheckpoints();
  const firsts: number[] = [];
  const seconds: number[] = [];
  return async (first, second = []) => {
    firsts.push(...first);
    seconds.push(...second);
    const { pipeline, sink } = pipelineOf(build, fromArray(firsts), fromArray(seconds));
    const run = runPipeline(pipeline, { checkpoints });
    expect(await run.done).toBe("finished");
    expect(run.dropped.total).toBe(0);
    return sink.committed.toSorted();
  };
}

describe("the run after one that closed its windows", () => {
  it("puts new records into their windows, and emits nothing without new records", async () => {
    const run = daily(windows);
    expect(await run([1, 2, 11])).toEqual(["1+2", "11"]);
    expect(await run([])).toEqual([]);
    expect(await run([21, 22, 31])).toEqual(["21+22", "31"]);
  });

  it("rejects a record for a closed window", async () => {
    const run = daily(windows);
    expect(await run([1, 11, 21])).toEqual(["1", "11", "21"]);
    await expect(run([22])).rejects.toMatchObject({ code: "invalid-record" });
  });

  it("waits for every source of a union", async () => {
    const run = daily((first, second) =>
      byKey(first.union(second)).window(session(5)).aggregate(list),
    );
    expect(await run([1], [100])).toEqual(["1", "100"]);
    expect(await run([120, 150], [121, 151])).toEqual(["120+121", "150+151"]);
  });

  it("joins new records with each other", async () => {
    const run = daily((first, second) =>
      byKey(first).intervalJoin(byKey(second), { fromMs: 0, toMs: 5 }, (a, b) => `${a}&${b}`),
    );
    expect(await run([1], [2])).toEqual(["1&2"]);
    expect(await run([7, 20], [8, 21])).toEqual(["20&21", "7&8"]);
  });

  it("keeps keyed state, and fires timers only when they are due", async () => {
    const run = daily((first) =>
      byKey(first).process<string>((context) => {
        const count = context.state.value<number>("count");
        return {
          onRecord(_, atMs) {
            count.set((count.get() ?? 0) + 1);
            context.setTimer("event", atMs + 10);
          },
          onTimer: (timeMs) => context.emit(`${count.get()} at ${timeMs}`),
        };
      }),
    );
    expect(await run([1])).toEqual(["1 at 11"]);
    expect(await run([20, 25])).toEqual(["3 at 30", "3 at 35"]);
  });

  it("does the same from a savepoint that was taken after the end", async () => {
    let layers: CheckpointLayer[] = [];
    const target: SavepointTarget = {
      write: async (stored) => void (layers = await Promise.all(stored.map((s) => readLayer(s)))),
    };
    const first = runPipeline(pipelineOf(windows, fromArray([1])).pipeline);
    await first.done;
    expect(await first.stop(target)).toBe("finished");
    const { pipeline, sink } = pipelineOf(windows, fromArray([1, 11, 12]));
    await runPipeline(pipeline, { from: { read: async () => layers } }).done;
    expect(sink.committed).toEqual(["11+12"]);
  });
});

describe("checkpoints with an infinite watermark, written by b963372 on two threads", () => {
  const expected = ["pair 13", "pair 22", "sum 26", "sum 44"];

  /** The recorded run had read the times 1, 2, 11 and 12. */
  async function resume(
    run: (argument: Argument, directory: string) => Promise<unknown>,
  ): Promise<string[]> {
    const directory = await mkdtemp(join(tmpdir(), "quorate-stream-"));
    onTestFinished(() => rm(directory, { recursive: true }));
    await cp(new URL("./finished-by-b963372", import.meta.url), directory, { recursive: true });
    const output = join(directory, "checkpoint-results.txt");
    await run({ times: [1, 2, 11, 12, 13, 22], output }, directory);
    return (await readFile(output, "utf8")).trim().split("\n").toSorted();
  }

  it("resume in one thread", async () => {
    const results = await resume((argument, directory) => {
      return runPipeline(windowsAndJoin(argument), {
        checkpoints: fileCheckpoints({ directory }),
        closeWindowsAtEnd: true,
      }).done;
    });
    expect(results).toEqual(expected);
  });

  it("resume on two threads", async () => {
    const url = new URL("./programs/windows-and-join.ts", import.meta.url);
    const results = await resume(async (argument, directory) => {
      const checkpoints = fileCheckpoints({ directory });
      return (
        await runProgram(url, { parallelism: 2, argument, checkpoints, closeWindowsAtEnd: true })
      ).done;
    });
    expect(results).toEqual(expected);
  });
});

describe("the run after a stopped run", () => {
  it("processes the new records of a source that had ended behind a pending call", async () => {
    const checkpoints = memoryCheckpoints();
    let onEnd = (): void => {};
    const ended = new Promise<void>((resolve) => (onEnd = resolve));
    const source: Source<number> = {
      *open() {
        yield { records: [1], position: 1 };
        onEnd();
      },
    };
    const withCall = (call: (atMs: number) => Promise<number>): Build => {
      return (first, second) => windows(first.asyncMap(call), second);
    };
    const pending = withCall(() => new Promise(() => {}));
    const first = runPipeline(pipelineOf(pending, source).pipeline, { checkpoints });
    await ended;
    expect(await first.stop()).toBe("stopped");
    const immediate = withCall(async (atMs) => atMs);
    const { pipeline, sink } = pipelineOf(immediate, fromArray([1, 2, 11]));
    await runPipeline(pipeline, { checkpoints }).done;
    expect(sink.committed).toEqual(["1+2", "11"]);
  });
});
