import {
  existsSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  writeFileSync,
} from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterEach, beforeEach, describe, expect, it, vi } from "vitest";
import {
  defineChain,
  defineMapJob,
  type Input,
  type Job,
  type JobProgress,
  MapReduceError,
  runJob,
  textFiles,
  textLines,
} from "@quorate/mapreduce";
import { planned } from "../../src/executors/job-plan.ts";
import { jobOfStep } from "../../src/executors/job-reference.ts";
import { validated } from "../../src/executors/run-options.ts";
import wordCount from "./jobs/word-count.ts";

const WORD_COUNT = new URL("./jobs/word-count.ts", import.meta.url);
const HOT_KEY = new URL("./jobs/hot-key.ts", import.meta.url);
const TOP_WORDS = new URL("./jobs/top-words.ts", import.meta.url);

let directory: string;
beforeEach(() => {
  directory = mkdtempSync(join(tmpdir(), "mapreduce-run-"));
  mkdirSync(join(directory, "in"));
  mkdirSync(join(directory, "scratch"));
});
afterEach(() => rmSync(directory, { recursive: true }));

const LINES = Array.from({ length: 2_000 }, (_, line) => `w${line % 7} w${line % 1_000} the`);

function options() {
  return {
    input: join(directory, "in"),
    output: join(directory, "out"),
    scratchDirectory: join(directory, "scratch"),
    splitBytes: 5_000,
  };
}

function put(lines: readonly string[]): void {
  writeFileSync(join(directory, "in", "a.txt"), `${lines.join("\n")}\n`);
}

function copyJob(more: { readonly input?: Input; readonly setup?: () => unknown } = {}): Job {
  return defineMapJob({
    name: "copy",
    input: textLines("replaced by the test"),
    map: (record, write) => write(record.text()),
    output: textFiles(),
    ...more,
  });
}

function parts(): string[][] {
  const names = readdirSync(join(directory, "out")).filter((name) => name.startsWith("part-"));
  return names.sort().map((name) => {
    return readFileSync(join(directory, "out", name), "utf8")
      .split("\n")
      .slice(0, -1);
  });
}

function counted(lines: readonly string[]): string[] {
  const counts = new Map<string, number>();
  for (const word of lines.flatMap((line) => line.split(" "))) {
    counts.set(word, (counts.get(word) ?? 0) + 1);
  }
  return [...counts].map(([word, count]) => `${word} ${count}`).sort();
}

/** The files that a job left behind, apart from its output. */
function leftovers(): string[] {
  return [...readdirSync(join(directory, "scratch")), ...readdirSync(directory)].filter(
    (name) => !["in", "scratch", "out"].includes(name),
  );
}

describe("runJob", () => {
  it("runs a job in this thread, and reports its progress and statistics", async () => {
    put(LINES);
    const progress: JobProgress[] = [];
    const result = await runJob(wordCount, {
      ...options(),
      partitions: 3,
      onProgress: (one) => progress.push(one),
    });
    expect(parts().flat().sort()).toEqual(counted(LINES));
    expect(parts().length).toBe(3);
    expect(result).toMatchObject({
      job: "word count",
      counters: { words: 6_000 },
      recordsIn: 2_000,
      pairs: 6_000,
      recordsOut: 1_001,
      partitions: 3,
      failedAttempts: 0,
      badRecords: 0,
    });
    expect(result.splits).toBeGreaterThan(3);
    expect(result.skew).toBeGreaterThanOrEqual(1);
    const last = progress.at(-1);
    expect(last).toMatchObject({ phase: "reduce", tasks: 3, totalRecords: last?.records });
    expect(leftovers()).toEqual([]);
  });

  it("produces identical output on worker threads and in this thread", async () => {
    put(LINES);
    await runJob(wordCount, { ...options(), partitions: 2 });
    const expected = parts();
    const threads = { ...options(), workers: 2, partitions: 2, overwrite: true };
    await runJob(WORD_COUNT, { ...threads, compressSpills: true });
    expect(parts()).toEqual(expected);
    expect(leftovers()).toEqual([]);
  });

  it("runs a chain of jobs, and sorts by ranges over all parts", async () => {
    put(LINES);
    const result = await runJob(TOP_WORDS, { ...options(), workers: 2, partitions: 3 });
    const expected = counted(LINES).map((line) => Number(line.split(" ")[1]));
    const found = parts()
      .flat()
      .map((line) => Number(line.split(" ")[0]));
    expect(found).toEqual(expected.sort((left, right) => right - left));
    expect(result.previous).toMatchObject([{ job: "word count", recordsIn: 2_000 }]);
    expect(leftovers()).toEqual([]);
  });

  it("retries when a thread dies, fails after maxAttempts, and leaves no files", async () => {
    put([...LINES, "!exit"]);
    const run = runJob(WORD_COUNT, { ...options(), workers: 2, maxAttempts: 2 });
    await expect(run).rejects.toMatchObject({
      code: "task-failed",
      message: expect.stringMatching(
        /map task \d+ failed 2 times: the worker thread died.*exit code 3/,
      ),
    });
    expect(leftovers()).toEqual([]);
  });

  it("does not retry a task that ran out of memory", async () => {
    put([...LINES, "!leak"]);
    const run = runJob(WORD_COUNT, { ...options(), workers: 1, memoryBytes: 104 * 2 ** 20 });
    await expect(run).rejects.toThrow(/^map task \d+ ran out of memory: .*raise memoryBytes/);
  });

  it("names the key whose values filled the heap", async () => {
    put(["cold", ...Array<string>(50_000).fill("hot")]);
    const small = { workers: 1, memoryBytes: 104 * 2 ** 20, splitBytes: 1e6 };
    await expect(runJob(HOT_KEY, { ...options(), ...small })).rejects.toThrow(
      /^reduce task 0 ran out of memory at the key "hot"/,
    );
  });

  it.each([
    ["a TypeError", new TypeError("x is not a function"), 1],
    ["a failed fetch", new TypeError("fetch failed", { cause: new Error("reset") }), 4],
    ["an object without a prototype", Object.create(null), 4],
  ])("calls a setup that throws %s again only if it may succeed", async (_, thrown, calls) => {
    put(["a"]);
    const setup = vi.fn<() => Promise<never>>().mockRejectedValue(thrown);
    await expect(runJob(copyJob({ setup }), options())).rejects.toMatchObject({
      code: "task-failed",
    });
    expect(setup).toHaveBeenCalledTimes(calls);
    expect(leftovers()).toEqual([]);
  });

  it("recovers from a setup that fails once", async () => {
    put(["a"]);
    const setup = vi.fn<() => void>().mockRejectedValueOnce(new Error("busy"));
    const result = await runJob(copyJob({ setup }), options());
    expect(result).toMatchObject({ failedAttempts: 1, recordsOut: 1 });
  });

  it("fails if onProgress throws", async () => {
    put(["a"]);
    const onProgress = (): never => {
      throw new Error("closed");
    };
    const run = runJob(wordCount, { ...options(), onProgress });
    await expect(run).rejects.toThrow("onProgress threw: closed");
    expect(leftovers()).toEqual([]);
  });

  it("notices a signal that aborts during planning", async () => {
    put(["a"]);
    const stopping = new AbortController();
    const aborting = { signal: stopping.signal, onInput: () => stopping.abort() };
    await expect(runJob(wordCount, { ...options(), ...aborting })).rejects.toMatchObject({
      code: "aborted",
    });
  });

  it("fails if an input file disappears after planning", async () => {
    put(["a"]);
    const onInput = (): void => rmSync(join(directory, "in", "a.txt"));
    const run = runJob(wordCount, { ...options(), onInput, badRecords: { limit: 10 } });
    await expect(run).rejects.toMatchObject({ code: "invalid-input" });
    expect(existsSync(join(directory, "out"))).toBe(false);
  });

  it("warns of the records that any step of a chain skipped, and lists them", async () => {
    put(["fine", "!throw", "x".repeat(200)]);
    using warn = vi.spyOn(process, "emitWarning").mockImplementation(() => {});
    const chain = defineChain("two steps", wordCount, (previous) =>
      copyJob({ input: textLines(previous) }),
    );
    const allowing = { ...options(), maxRecordBytes: 100, badRecords: { limit: 2 } };
    const result = await runJob(chain, allowing);
    expect(result.previous).toMatchObject([{ badRecords: 2 }]);
    expect(result).toMatchObject({ badRecords: 0, total: { badRecords: 2 } });
    const file = join(directory, "out", "_bad-records.jsonl");
    expect(warn.mock.calls).toMatchObject([
      [`job "copy" skipped 2 bad records; see ${file}`, { code: "QUORATE_BAD_RECORDS" }],
    ]);
    expect(readFileSync(file, "utf8").trim().split("\n")).toHaveLength(2);
    await runJob(chain, { ...allowing, overwrite: true, badRecords: { limit: 2, warn: false } });
    expect(warn).toHaveBeenCalledTimes(1);
  });

  it("gives each worker one map task if a small job combines, and otherwise two", async () => {
    put(Array<string>(5).fill("x".repeat(2 ** 20)));
    const settings = validated({ output: join(directory, "out"), workers: 2 }, false);
    const tasks = async (job: Job): Promise<number> => {
      const step = { number: 0, input: [join(directory, "in")] };
      return (await planned(jobOfStep(job, step), settings)).maps.length;
    };
    expect(await tasks(wordCount)).toBe(2);
    expect(await tasks(copyJob())).toBe(4);
  });

  it("reports a bad record's place and cause from a thread, without a retry", async () => {
    put(["fine", "not !throw"]);
    const error = await runJob(WORD_COUNT, { ...options(), workers: 1 }).catch((thrown) => thrown);
    expect(error).toBeInstanceOf(MapReduceError);
    expect(error).toMatchObject({
      code: "bad-record",
      message: expect.stringMatching(
        /^map threw RangeError: as asked \(.*a\.txt, line 2, byte 5\)$/,
      ),
      place: { file: join(directory, "in", "a.txt"), offset: 5 },
      cause: { name: "RangeError" },
    });
    expect(error.cause.stack).toContain("word-count.ts");
    expect(leftovers()).toEqual([]);
  });

  it("many small files are read by few tasks, and a bad record has its own file's place", async () => {
    for (let at = 0; at < 100; at++) writeFileSync(join(directory, "in", `f${at}`), "fine\n");
    writeFileSync(join(directory, "in", "f50"), "fine\n!throw\n");
    const { splitBytes: _, ...rest } = options();
    const place = { file: join(directory, "in", "f50"), offset: 5 };
    await expect(runJob(wordCount, rest)).rejects.toMatchObject({ code: "bad-record", place });
    writeFileSync(place.file, "fine\n");
    expect((await runJob(wordCount, rest)).splits).toBeLessThanOrEqual(3);
    expect(parts().flat()).toEqual(["fine 100"]);
  });

  it("lists skipped records in _bad-records.jsonl", async () => {
    put(["fine", "!throw", "fine"]);
    const result = await runJob(WORD_COUNT, {
      ...options(),
      workers: 1,
      badRecords: { limit: 1, warn: false },
    });
    expect(parts().flat()).toEqual(["fine 2"]);
    expect(result).toMatchObject({ badRecords: 1, counters: { words: 2 } });
    const set = readFileSync(join(directory, "out", "_bad-records.jsonl"), "utf8");
    expect(JSON.parse(set)).toMatchObject({ offset: 5, text: "!throw" });
  });

  it("fails if the bad records of all tasks together exceed the limit", async () => {
    put(LINES.map((line, index) => (index % 500 === 0 ? "!throw" : line)));
    const run = runJob(wordCount, { ...options(), badRecords: { limit: 3 } });
    await expect(run).rejects.toMatchObject({ code: "bad-record" });
    expect(leftovers()).toEqual([]);
  });

  it.each([wordCount, WORD_COUNT])(
    "an aborted job rejects, and leaves the old output",
    async (job) => {
      put(["old"]);
      await runJob(wordCount, options());
      put(LINES);
      const stopping = new AbortController();
      const reason = new Error("enough");
      const run = runJob(job, {
        ...options(),
        splitBytes: 100,
        workers: 1,
        overwrite: true,
        signal: stopping.signal,
        onProgress: () => stopping.abort(reason),
      });
      setImmediate(() => stopping.abort(reason));
      await expect(run).rejects.toMatchObject({ code: "aborted", cause: reason });
      expect(parts().flat()).toEqual(["old 1"]);
      expect(leftovers()).toEqual([]);
    },
  );

  it("defaults to one worker per core, as far as the memory allows", () => {
    const output = "anywhere";
    expect(validated({ output }, false, 4)).toMatchObject({ workers: 4, partitions: 4 });
    expect(validated({ output }, false, 64)).toMatchObject({ workers: 11, partitions: 11 });
    expect(validated({ output, memoryBytes: 2 ** 33 }, false, 64)).toMatchObject({ workers: 64 });
  });

  it("rejects invalid options before it starts a task", async () => {
    put(["a"]);
    const rejected = (change: object, job: URL | typeof wordCount = wordCount) =>
      expect(runJob(job, { ...options(), ...change })).rejects;
    await rejected({ memoryBytes: 1_000 }).toThrow(/memoryBytes must be at least \d+ MiB/);
    await rejected({ partitions: 0 }).toThrow("partitions must be an integer from 1 to 65536");
    await rejected({ workers: 2 }).toThrow("a job given as an object runs in one thread");
    await rejected({ output: "" }).toThrow("output must be a non-empty string");
    await rejected({ memoryBytes: "1gb" }).toThrow("memoryBytes must be a number");
    await rejected({ overwrite: "false" }).toThrow("overwrite must be true or false");
    await rejected({ badRecords: 5 }).toThrow("badRecords must be an object");
    await rejected({ input: "" }).toThrow("input must be a path");
    await rejected({ input: [] }).toThrow("input must be a path");
    await rejected({ input: undefined, inputs: "a" }).toThrow('unknown option "inputs"');
    await rejected({ input: "/nowhere" }).toMatchObject({ code: "invalid-input" });
    await rejected({}, new URL("file:///nowhere.ts")).toThrow("/nowhere.ts: ");
    await rejected({}, new URL("./run-job.long.test.ts", import.meta.url)).toThrow();
    await rejected({ output: join(directory, "in") }).toMatchObject({ code: "output-exists" });
    expect(leftovers()).toEqual([]);
  });
});
