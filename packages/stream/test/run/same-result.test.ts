import { setImmediate } from "node:timers/promises";
import { describe, expect, it, onTestFinished, vi } from "vitest";
import { filesSource, jsonLines } from "../../src/files.ts";
import {
  boundedDisorder,
  createPipeline,
  memoryCheckpoints,
  MemorySink,
  runPipeline,
  tumbling,
} from "../../src/index.ts";
import { append, diskWith } from "../connectors/files/reading.ts";
import { BlockableClock } from "./blockable-clock.ts";
import { runSubtasks } from "./in-one-thread.ts";

describe("the result of a pipeline over files", () => {
  it("follows the order of file names without event time, also after a restart", async () => {
    const fileSystem = await diskWith({ b: "1\n2\n3\n", d: "6\n" });
    const sink = new MemorySink<number>();
    const checkpoints = memoryCheckpoints();
    for (const stopAt of [1, Infinity]) {
      const pipeline = createPipeline();
      const options = { directory: "/in", format: jsonLines<number>(), readBytes: 2 };
      pipeline
        .from(filesSource(options, { fileSystem }))
        .filter((n) => (n === stopAt && void run.stop(), true))
        .to(sink, "sink");
      const run = runPipeline(pipeline, { checkpoints });
      await run.done;
      await append(fileSystem, "c", "4\n5\n");
    }
    expect(sink.committed).toEqual([1, 2, 3, 4, 5, 6]);
  });

  /** Joins two followed directories, to which `deliver` adds files in virtual time. */
  async function joinFollowed(
    subtasks: number,
    idleAfterMs: number | undefined | readonly (number | undefined)[],
    deliver: (
      write: (side: number, name: string, times: string) => Promise<void>,
      wait: (ms: number) => Promise<void>,
      skipHours: (hours: number) => Promise<void>,
    ) => Promise<void>,
  ): Promise<readonly string[]> {
    const clock = new BlockableClock();
    const disks = [await diskWith({}), await diskWith({})];
    const pipeline = createPipeline();
    const [left, right] = disks.map((fileSystem, side) => {
      const idleMs = Array.isArray(idleAfterMs) ? idleAfterMs[side] : idleAfterMs;
      const options = { directory: "/in", format: jsonLines<number>(), follow: true };
      const watermarks = boundedDisorder<number>(
        (atMs) => atMs,
        0,
        idleMs ? { idleAfterMs: idleMs } : {},
      );
      return pipeline.from(filesSource(options, { fileSystem, clock }), { watermarks });
    });
    const sink = new MemorySink<string>();
    left!
      .union(right!)
      .keyBy(() => 0)
      .window(tumbling(10))
      .aggregate(
        { create: () => 0, add: (count) => count + 1, result: (count) => count },
        (count, { startMs }) => `${startMs}: ${count}`,
      )
      .to(sink, "counts");
    const run = runSubtasks(pipeline, subtasks, { clock, checkpoints: memoryCheckpoints() });
    const wait = async (ms: number): Promise<void> => {
      for (let passedMs = 0; passedMs < ms; passedMs += 500) {
        await setImmediate();
        await clock.timers.advance(500);
      }
    };
    const skipHours = async (hours: number): Promise<void> => {
      await wait(15_000);
      clock.blockedMs += hours * 3_600_000;
      await wait(3_000);
    };
    await deliver((side, name, times) => append(disks[side]!, name, times), wait, skipHours);
    void run.stop();
    await wait(5_000);
    await run.done;
    expect(run.dropped.total).toBe(0);
    return sink.committed;
  }

  it.each([1, 2])(
    "includes files that arrive long after those of another source, in %i subtasks",
    async (subtasks) => {
      const counts = await joinFollowed(subtasks, Infinity, async (write, wait) => {
        for (let hour = 0; hour < 4; hour++) {
          for (const side of [0, 1]) {
            await write(side, `hour-${hour}`, `${hour}01\n${hour}11\n`.replace(/^0+/gm, ""));
            await wait(20_000);
          }
        }
      });
      expect(counts).toEqual([0, 10, 100, 110, 200, 210, 300].map((ms) => `${ms}: 2`));
    },
  );

  it("does not wait for a quiet directory beyond idleAfterMs", async () => {
    const counts = await joinFollowed(1, 30_000, async (write, wait) => {
      await write(0, "a", "1\n");
      await write(1, "a", "2\n25\n");
      await wait(40_000);
    });
    expect(counts).toEqual(["0: 2"]);
  });

  it.each([1, 2])(
    "waits for a quiet directory without a limit and names it once, in %i subtasks",
    async (subtasks) => {
      const warn = vi.spyOn(process, "emitWarning").mockImplementation(() => {});
      onTestFinished(() => warn.mockRestore());
      const counts = await joinFollowed(subtasks, undefined, async (write, _wait, skipHours) => {
        await write(0, "friday", "1\n");
        await write(1, "all", "2\n15\n25\n");
        await skipHours(1_000);
        await write(0, "monday", "3\n16\n25\n");
        await skipHours(1_000);
      });
      expect(counts).toEqual(["0: 3", "10: 2"]);
      expect(warn.mock.calls.map(([text]) => text)).toEqual([
        expect.stringMatching(/wait for source source-0.*idleAfterMs/),
      ]);
    },
  );

  it("does not wait after a weekend for a source that has idleAfterMs", async () => {
    const warn = vi.spyOn(process, "emitWarning").mockImplementation(() => {});
    onTestFinished(() => warn.mockRestore());
    const counts = await joinFollowed(1, [undefined, 5_000], async (write, _wait, skipHours) => {
      for (const side of [0, 1]) await write(side, "friday", "1\n");
      await skipHours(72);
      await write(0, "monday", "102\n125\n");
      await skipHours(0);
    });
    expect(counts).toEqual(["0: 2", "100: 1"]);
  });

  it("needs memory only for the interval of a join, however many files there are", async () => {
    const hourly = async (rows: number) => {
      const files = Array.from({ length: 70 }, (_, hour) => {
        const times = Array.from({ length: rows }, (_row, at) => hour * 1_000 + at);
        return [`hour-${hour}`, `${times.join("\n")}\n`] as const;
      });
      const options = { directory: "/in", format: jsonLines<number>(), readBytes: 1_500 };
      return filesSource(options, { fileSystem: await diskWith(Object.fromEntries(files)) });
    };
    const watermarks = boundedDisorder<number>((atMs) => atMs, 0);
    const pipeline = createPipeline();
    const dense = pipeline.from(await hourly(1_000), { watermarks }).keyBy(() => 0);
    const sparse = pipeline.from(await hourly(500), { watermarks }).keyBy(() => 0);
    let maxLeadMs = 0;
    dense
      .connect(sparse)
      .process((context) => {
        const onRecord = (atMs: number): void => {
          if (atMs > 20_000) maxLeadMs = Math.max(maxLeadMs, atMs - context.watermarkMs);
        };
        return { onLeft: onRecord, onRight: onRecord };
      })
      .keyBy(() => 0)
      .window(tumbling(1))
      .reduce((first) => first)
      .to(new MemorySink(), "sink");
    await runPipeline(pipeline).done;
    expect(maxLeadMs).toBeGreaterThan(0);
    expect(maxLeadMs).toBeLessThan(20_000);
  });
});
