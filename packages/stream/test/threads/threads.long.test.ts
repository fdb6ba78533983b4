import { execFile } from "node:child_process";
import { fileURLToPath } from "node:url";
import { promisify } from "node:util";
import { build } from "esbuild";
import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterEach, beforeEach, describe, expect, it } from "vitest";
import { fileCheckpoints, fixedDelay, noRestart, runProgram } from "../../src/index.ts";
import { resultsOf, type WordCountArgument } from "../run/programs/word-count.ts";

const program = new URL("../run/programs/word-count.ts", import.meta.url);
const words = Array.from({ length: 900 }, (_, at) => `word ${(at * 7) % 13}`);

/** The running count of each word. */
function counts(all: readonly string[]): readonly string[] {
  const seen = new Map<string, number>();
  return all
    .map((word) => {
      seen.set(word, (seen.get(word) ?? 0) + 1);
      return `${word} ${seen.get(word)}`;
    })
    .toSorted();
}

describe("a program on threads", () => {
  let directory = "";
  beforeEach(async () => {
    directory = await mkdtemp(join(tmpdir(), "quorate-stream-"));
  });
  afterEach(() => rm(directory, { recursive: true }));

  const argument = (more: Partial<WordCountArgument> = {}): WordCountArgument => {
    return { words, directory, ...more };
  };

  it("gives the same results with any number of threads", async () => {
    const run = await runProgram(program, { parallelism: 3, argument: argument() });
    expect(await run.done).toBe("finished");
    expect(resultsOf(directory).toSorted()).toEqual(counts(words));
  });

  it("stops without a checkpoint while one thread reads a snapshot", async () => {
    await using run = await runProgram(
      new URL("../run/programs/endless-snapshot.ts", import.meta.url),
      {
        parallelism: 2,
        checkpoints: fileCheckpoints({ directory }),
      },
    );
    const written = async () => (await run.metrics()).operators.get("sink")?.recordsIn;
    await expect.poll(written, { timeout: 30_000 }).toBe(1);
    expect(await run.stop()).toBe("cancelled");
  });

  it.each([
    ["a function fails", { poison: "word 5" }, "record-failed"],
    ["a thread dies", { exit: "word 8" }, "worker-failed"],
  ] as const)("restarts when %s: each effect once", async (_, trouble, code) => {
    const restarts: unknown[] = [];
    const run = await runProgram(program, {
      parallelism: 2,
      argument: argument(trouble),
      checkpointIntervalMs: 1,
      restart: fixedDelay({ delayMs: 1 }),
      onRestart: (error) => restarts.push(error),
    });
    expect(await run.done).toBe("finished");
    expect(restarts).toMatchObject([{ code }]);
    expect(resultsOf(directory).toSorted()).toEqual(counts(words));
  });

  it("reports the failed operator and record, as a single thread does", async () => {
    const run = await runProgram(program, {
      parallelism: 2,
      argument: argument({ poison: "word 5" }),
      restart: noRestart,
    });
    await expect(run.done).rejects.toMatchObject({
      code: "record-failed",
      message: expect.stringContaining("map failed at record"),
      place: { split: "word 5" },
      cause: { message: "word 5 is poison" },
    });
  });

  it("resumes from its checkpoint with a different number of threads", async () => {
    const checkpoints = fileCheckpoints({ directory: join(directory, "checkpoints") });
    const half = words.slice(0, 450);
    const first = await runProgram(program, {
      parallelism: 3,
      checkpoints,
      argument: argument({ words: half }),
    });
    await first.done;
    expect(resultsOf(directory).toSorted()).toEqual(counts(half));
    for (const parallelism of [1, 2]) {
      const next = await runProgram(program, { parallelism, checkpoints, argument: argument() });
      expect(await next.done).toBe("finished");
      expect(resultsOf(directory).toSorted()).toEqual(counts(words));
    }
  });

  it("responds to an early request for metrics once its threads are ready", async () => {
    const told: number[] = [];
    const run = await runProgram(program, {
      argument: argument(),
      metricsIntervalMs: 1,
      onMetrics: ({ checkpoints }) => void told.push(checkpoints.completed),
    });
    const early = run.metrics();
    expect(await run.done).toBe("finished");
    expect((await early).operators.has("count")).toBe(true);
    expect((await run.metrics()).operators.get("count")?.recordsIn).toBe(words.length);
  });

  it("is rejected with its URL if it cannot be loaded or returns no pipeline", async () => {
    const missing = new URL("./programs/missing.ts", import.meta.url);
    await expect(runProgram(missing)).rejects.toThrow(/programs\/missing.ts.*; bundlers omit/);
    const other = new URL("../run/pump.ts", import.meta.url);
    await expect(runProgram(other)).rejects.toThrow("is not a pipeline program");
  });

  it("that is bundled with the package is rejected with instructions", async () => {
    const bundled = join(directory, "bundled.mjs");
    const runs = `import { isMainThread } from "node:worker_threads";
      import { createPipeline, fromArray, MemorySink, runProgram } from "./index.ts";
      export default () => createPipeline().from(fromArray([1])).to(new MemorySink(), "out");
      if (isMainThread)
        runProgram(import.meta.url).then(({ done }) => done).then(console.log, (error) => console.log(error.message));`;
    const src = fileURLToPath(new URL("../../src", import.meta.url));
    await build({
      stdin: { contents: runs, resolveDir: src, loader: "ts" },
      bundle: true,
      platform: "node",
      format: "esm",
      conditions: ["@quorate/source"],
      outfile: bundled,
    });
    const { stdout } = await promisify(execFile)(process.execPath, [bundled]);
    expect(stdout).toMatch(/thread-main.js not found, .*bundled.*\(esbuild: --packages=external\)/);
  });
});
