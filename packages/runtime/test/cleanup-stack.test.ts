import { describe, expect, it } from "vitest";
import { CleanupStack } from "../src/cleanup-stack.ts";

describe("CleanupStack", () => {
  it("awaits each step once, in reverse order, however often it is run", async () => {
    const cleanup = new CleanupStack();
    const done = [];
    cleanup.add(() => done.push("lock"));
    cleanup.add(async () => done.push(await Promise.resolve("file")));
    void cleanup.run();
    await cleanup[Symbol.asyncDispose]();
    expect(done).toEqual(["file", "lock"]);
    await cleanup.run();
    expect(done).toEqual(["file", "lock"]);
  });

  it("runs every step when some fail, then rejects with the first failure, even undefined", async () => {
    const cleanup = new CleanupStack();
    let isReleased = false;
    cleanup.add(() => (isReleased = true));
    cleanup.add(() => {
      throw new Error("later");
    });
    cleanup.add(() => Promise.reject(undefined));
    await expect(cleanup.run()).rejects.toBeUndefined();
    expect(isReleased).toBe(true);
    await expect(cleanup.run()).rejects.toBeUndefined();
  });

  it("runs a step added during a run in that run, and one added later in the next", async () => {
    const cleanup = new CleanupStack();
    const done = [];
    cleanup.add(() => cleanup.add(() => done.push("during")));
    await cleanup.run();
    expect(done).toEqual(["during"]);
    cleanup.add(() => done.push("after"));
    await cleanup.run();
    expect(done).toEqual(["during", "after"]);
  });
});
