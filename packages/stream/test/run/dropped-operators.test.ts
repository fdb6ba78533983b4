import { MemoryFileSystem } from "@quorate/runtime/testing";
import { describe, expect, it } from "vitest";
import {
  createPipeline,
  fileCheckpoints,
  fromArray,
  memoryCheckpoints,
  MemorySink,
} from "../../src/index.ts";
import { runSubtasks } from "./in-one-thread.ts";

const STORES = {
  files: () => fileCheckpoints({ directory: "/checkpoints", fileSystem: new MemoryFileSystem() }),
  memory: () => memoryCheckpoints(),
};

describe.each([
  ["files", 1],
  ["files", 3],
  ["memory", 1],
] as const)("with checkpoints in %s and %i subtasks", (store, subtasks) => {
  /** Each run reads one more record, and returns the counts of `name` and of an unchanged operator. */
  function runs() {
    const checkpoints = STORES[store]();
    const records: number[] = [];
    return async (name: string, allowDropped: string[] = [], source = "in") => {
      records.push(1);
      const [renamed, kept] = [new MemorySink<number>(), new MemorySink<number>()];
      const keyed = createPipeline()
        .from(fromArray([...records]))
        .named(source)
        .keyBy(() => 0);
      const count = (id: string) => keyed.reduce((a, b) => a + b).named(id);
      count(name).to(renamed, "renamed out");
      const pipeline = count("kept").to(kept, "kept out");
      await runSubtasks(pipeline, subtasks, { checkpoints, allowDropped }).done;
      return [...renamed.committed, ...kept.committed];
    };
  }

  it("a dropped operator is listed once, and its state does not return with its name", async () => {
    const run = runs();
    expect(await run("old")).toEqual([1, 1]);
    expect(await run("new", ["old"])).toEqual([1, 2]);
    expect(await run("new")).toEqual([2, 3]);
    expect(await run("old", ["new"])).toEqual([1, 4]);
    expect(await run("old")).toEqual([2, 5]);
  });

  it("the refusal of a renamed source warns that allowDropped repeats its input", async () => {
    const run = runs();
    await run("sum");
    await expect(run("sum", [], "logs")).rejects.toMatchObject({
      code: "incompatible-state",
      message: expect.stringMatching(/now named logs, keep its old name.*a second time/),
    });
  });
});
