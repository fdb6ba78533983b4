import { once } from "node:events";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { pathToFileURL } from "node:url";
import { Worker } from "node:worker_threads";
import { describe, expect, it } from "vitest";
import { threadProgram } from "../src/threads/index.ts";

const MODULE = { source: "./thread-says-where.ts", built: "./threads/main.mjs" };

async function saidBy({ program, options }: ReturnType<typeof threadProgram>): Promise<unknown> {
  const thread = new Worker(program, { ...options, workerData: "hello" });
  const exited = once(thread, "exit"); // which may follow its word at once
  const [said] = (await once(thread, "message")) as [unknown];
  await exited;
  return said;
}

describe("threadProgram", () => {
  it("from source: the thread loads TypeScript, and packages of the workspace from theirs", async () => {
    expect(await saidBy(threadProgram(import.meta.url, MODULE))).toEqual({
      data: "hello",
      runtime: "source",
    });
  });

  it("built: throws the caller's error if a bundler left the module out", () => {
    const module = { ...MODULE, createError: (message: string) => new RangeError(message) };
    expect(() => threadProgram("file:///nowhere/bundle.js", module)).toThrow(/main.mjs not found/);
  });

  it("built: the module beside what was built, and nothing else", async () => {
    const directory = mkdtempSync(join(tmpdir(), "quorate-threads-"));
    try {
      const program = threadProgram(pathToFileURL(join(directory, "chunk-1.js")).href, {
        ...MODULE,
        built: "./main.mjs",
      });
      expect(program.options).toEqual({});
      writeFileSync(
        join(directory, "main.mjs"),
        'import { parentPort, workerData } from "node:worker_threads"; parentPort.postMessage(workerData);',
      );
      expect(await saidBy(program)).toBe("hello");
    } finally {
      rmSync(directory, { recursive: true });
    }
  });
});
