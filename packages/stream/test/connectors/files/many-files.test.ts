import { setImmediate } from "node:timers/promises";
import { pause } from "@quorate/runtime";
import { type MemoryFileSystem, VirtualClock } from "@quorate/runtime/testing";
import { describe, expect, it } from "vitest";
import { filesSource } from "../../../src/files.ts";
import {
  type Batch,
  boundedDisorder,
  createPipeline,
  MemorySink,
  runPipeline,
  tumbling,
} from "../../../src/index.ts";
import { append, batchesOf, diskWith, Follower, lines, opened } from "./reading.ts";

/** Counts the files that are open at the same time. */
function countOpenFiles(disk: MemoryFileSystem): { now: number; most: number } {
  const counts = { now: 0, most: 0 };
  const open = disk.open.bind(disk);
  disk.open = async (path, options) => {
    const file = await open(path, options);
    counts.most = Math.max(counts.most, ++counts.now);
    const close = file.close.bind(file);
    file.close = () => {
      counts.now--;
      return close();
    };
    return file;
  };
  return counts;
}

const NAMES = Array.from({ length: 200 }, (_, at) => `hour-${String(at).padStart(3, "0")}`);
const FILES = Object.fromEntries(NAMES.map((name) => [name, `${name}\n`]));

/** Returns the splits that hold the watermark back when the first record is read. */
function waitingAtFirstRecord(batches: readonly Batch<string>[]): readonly string[] {
  const before = batches.slice(
    0,
    batches.findIndex(({ records }) => records.length > 0),
  );
  return before.filter(({ hasMore }) => hasMore).map(({ split = "" }) => split);
}

describe("filesSource with more files than maxOpenFiles", () => {
  it("announces all files first, and then reads one at a time", async () => {
    const disk = await diskWith(FILES);
    const counts = countOpenFiles(disk);
    const batches = await batchesOf(filesSource(lines, { fileSystem: disk }));
    expect(batches.flatMap(({ records }) => records)).toEqual(NAMES);
    expect(waitingAtFirstRecord(batches)).toEqual(NAMES);
    expect(counts).toMatchObject({ most: 1, now: 0 });
  });

  it("follows all files, and announces the grown ones before it reads any", async () => {
    const disk = await diskWith(FILES);
    const counts = countOpenFiles(disk);
    const follower = await Follower.start(disk, { ...lines, maxOpenFiles: 4, settledAfterMs: 0 });
    await follower.poll(2);
    expect(follower.records).toEqual(NAMES);
    expect(follower.batches.splice(0).at(-1)).toMatchObject({ isIdle: true });
    for (const name of NAMES) await append(disk, name, `${name} again\n`);
    await follower.poll();
    expect(follower.records).toEqual(NAMES.map((name) => `${name} again`));
    expect(waitingAtFirstRecord(follower.batches)).toEqual(NAMES);
    expect(counts.most).toBe(4 + 1);
  });

  it("records of a waiting file are not late, even after idleAfterMs", async () => {
    // Each file is older than the one before it, and each disk operation outlasts idleAfterMs.
    const disk = await diskWith({ a: "3000\n", b: "2000\n", c: "1000\n" });
    const clock = new VirtualClock();
    disk.onOperation = () => pause(clock, 1_000);
    const source = filesSource({ ...lines, maxOpenFiles: 1 }, { fileSystem: disk, clock });
    const sink = new MemorySink<number>();
    const pipeline = createPipeline();
    pipeline
      .from(source, { watermarks: boundedDisorder(Number, 0, { idleAfterMs: 100 }) })
      .keyBy(() => "all")
      .window(tumbling(1_000))
      .aggregate(
        { create: () => 0, add: (count) => count + 1, result: (count) => count },
        (_, { startMs }) => startMs,
      )
      .to(sink, "out");
    const run = runPipeline(pipeline, { clock });
    const state = { isDone: false };
    const done = run.done.finally(() => (state.isDone = true));
    while (!state.isDone) {
      await clock.advance(100);
      await setImmediate();
    }
    await done;
    expect(sink.committed).toEqual([1_000, 2_000, 3_000]);
  });

  it("a file that never stops growing does not starve the others", async () => {
    const disk = await diskWith({ a: "hot\n", b: "cold\n" });
    const options = { ...lines, follow: true, maxOpenFiles: 1 };
    const batches = await opened(filesSource(options, { fileSystem: disk }));
    const read: string[] = [];
    for (let count = 0; count < 10; count++) {
      read.push(...(await batches.next()).value.records);
      await append(disk, "a", "hot\n");
    }
    await batches.return?.();
    expect(read).toContain("cold");
  });

  it("an upload stays with its subtask when it gets its final name", async () => {
    const readBy = async (suffix: string, subtask: number): Promise<string[]> => {
      const files = Object.fromEntries(
        NAMES.slice(0, 20).map((name) => [name + suffix, `${name}\n`]),
      );
      const source = filesSource(lines, { fileSystem: await diskWith(files) });
      const { signal } = new AbortController();
      const reader = await source.open({
        id: "in",
        subtask,
        subtasks: 2,
        positions: new Map(),
        signal,
      });
      const read: string[] = [];
      for await (const { records } of reader) read.push(...records);
      return read;
    };
    for (const suffix of [".tmp", ".part", "._COPYING_"]) {
      expect(await readBy(suffix, 1)).toEqual(await readBy("", 1));
    }
  });

  it("a following subtask without files goes idle", async () => {
    const follower = await Follower.start(await diskWith({}), lines);
    await follower.poll(12);
    expect(follower.batches.at(-1)).toMatchObject({ records: [], isIdle: true });
  });
});
