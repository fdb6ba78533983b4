import { describe, expect, it } from "vitest";
import { filesSource } from "../../src/files.ts";
import {
  boundedDisorder,
  createPipeline,
  fileCheckpoints,
  MemorySink,
  tumbling,
  type WatermarkOptions,
} from "../../src/index.ts";
import { append, diskWith, lines } from "../connectors/files/reading.ts";
import { runSubtasks } from "./in-one-thread.ts";

/** `run` appends to the files, counts their lines in windows of 10 ms, and returns the new output. */
async function logs({ subtasks = 1, isAsync = false }, options?: WatermarkOptions) {
  const fileSystem = await diskWith({});
  const run = async (added: Record<string, number[]>): Promise<readonly number[]> => {
    for (const [name, times] of Object.entries(added))
      await append(fileSystem, name, times.map((ms) => `${ms}\n`).join(""));
    const sink = new MemorySink<number>();
    const read = createPipeline().from(filesSource(lines, { fileSystem }), {
      watermarks: boundedDisorder((line: string) => Number(line), 0, options),
    });
    const pipeline = (isAsync ? read.asyncMap(async () => 1) : read.map(() => 1))
      .keyBy(() => 0)
      .window(tumbling(10))
      .reduce((a, b) => a + b)
      .to(sink, "out");
    const checkpoints = fileCheckpoints({ directory: "/checkpoints", fileSystem });
    await runSubtasks(pipeline, subtasks, { checkpoints, onDropped() {} }).done;
    return sink.committed;
  };
  return { run, rotate: (name: string) => fileSystem.rename(`/in/${name}`, `/in/${name}.1`) };
}

describe.each([
  ["in one thread", {}],
  ["in three threads", { subtasks: 3 }],
  ["before an asynchronous operator", { isAsync: true }],
])("a file that lags behind another at the end of a run %s", (_title, shape) => {
  const directory = (options?: WatermarkOptions) => logs(shape, options);

  it.each([
    ["had nothing new", {}, "b.log"],
    ["had grown", { "b.log": [5] }, "b.log"],
    ["did not exist", {}, "c.log"],
  ])("drops a record for a closed window, and continues, if it %s", async (_, grown, name) => {
    const { run } = await directory();
    await run({ "a.log": [1], "b.log": [1] });
    await run({ "a.log": [11], ...grown });
    expect(await run({ [name]: [9, 11] })).toEqual([]);
    expect(await run({ "a.log": [21] })).toEqual([2]);
  });

  it("drops such a record after its rotation", async () => {
    const { run, rotate } = await directory();
    await run({ "a.log": [1, 11], "b.log": [2] });
    await rotate("b.log");
    expect(await run({ "b.log.1": [9], "b.log": [12] })).toEqual([]);
    expect(await run({ "a.log": [21] })).toEqual([2]);
  });

  it("continues a window that is still open", async () => {
    const { run } = await directory();
    expect(await run({ "a.log": [8], "b.log": [1] })).toEqual([]);
    expect(await run({ "a.log": [11], "b.log": [2, 12] })).toEqual([3]);
  });

  it("drops a record that is late within the file, also after its rotation", async () => {
    const { run, rotate } = await directory();
    expect(await run({ "a.log": [1, 18], "b.log": [2, 12] })).toEqual([2]);
    expect(await run({ "b.log": [3] })).toEqual([]);
    await rotate("b.log");
    expect(await run({ "b.log.1": [4], "b.log": [21] })).toEqual([2]);
  });

  it("drops a straggler, although another record is behind the other file", async () => {
    const { run } = await directory();
    expect(await run({ "a.log": [1, 18], "b.log": [2, 12] })).toEqual([2]);
    expect(await run({ "a.log": [3], "b.log": [14] })).toEqual([]);
    expect(await run({ "a.log": [21], "b.log": [22] })).toEqual([3]);
  });

  it("drops the record if the source has idleAfterMs", async () => {
    const { run } = await directory({ idleAfterMs: 60_000 });
    expect(await run({ "a.log": [1, 11], "b.log": [2] })).toEqual([2]);
    expect(await run({ "b.log": [9, 21] })).toEqual([1]);
  });
});
