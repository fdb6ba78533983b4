import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { gzipSync } from "node:zlib";
import { afterEach, beforeEach, describe, expect, it } from "vitest";
import { describeInputs } from "../../src/command-line/reports.ts";
import { runJob } from "../../src/executors/run-job.ts";
import { csvFiles } from "../../src/input/text-input.ts";
import { customInput } from "../../src/input/custom-input.ts";
import { fixedRecords } from "../../src/input/fixed-records.ts";
import type { Input } from "../../src/input/input.ts";
import { jsonLines, textLines } from "../../src/input/text-input.ts";
import { defineChain } from "../../src/job/chain.ts";
import { defineMapJob } from "../../src/job/define-map-job.ts";
import type { Job } from "../../src/job/job.ts";
import { textFiles } from "../../src/output/text-files.ts";

let directory: string;
beforeEach(() => {
  directory = mkdtempSync(join(tmpdir(), "mapreduce-understood-"));
});
afterEach(() => rmSync(directory, { recursive: true }));

function put(name: string, content: string | Uint8Array): string {
  writeFileSync(join(directory, name), content);
  return join(directory, name);
}

function counting(events: string[], ...inputs: Input[]): Job {
  const map = (): void => void events.push("map");
  return defineMapJob<string>({
    name: "counting",
    input: inputs.map((input) => ({ input, map })),
    output: textFiles(),
  });
}

/** Returns the formatted summary from `onInput`, and records the order of events in `events`. */
async function summarize(...inputs: Input[]): Promise<string> {
  const events: string[] = [];
  const job = counting(events, ...inputs);
  await runJob(
    defineChain("chain", job, () => counting([], textLines(put("x", "x")))),
    {
      output: join(directory, "out"),
      overwrite: true,
      onInput: (summaries) => events.push(describeInputs(summaries)),
    },
  );
  expect(events.filter((event) => event !== "map").length).toBe(1);
  return events[0]!.replaceAll(`${directory}/`, "");
}

describe("onInput describes the input before the job starts", () => {
  it("for CSV: files, bytes, delimiter, columns and the first record", async () => {
    put("a.csv", 'shop;total\n"A;B";30\nC;10\n');
    put("b.csv", "shop;total\n");
    expect(await summarize(csvFiles(`${directory}/*.csv`, { delimiter: ";" }))).toBe(
      [
        "reading 2 files, 36 B: a.csv and so on",
        '  CSV, UTF-8, delimiter ";"',
        "  2 columns: shop | total",
        "  first record, 2 fields: A;B | 30",
      ].join("\n"),
    );
    expect(
      await summarize(csvFiles(put("none", "a\t1\n"), { header: false, delimiter: "\t" })),
    ).toBe(
      'reading 1 file, 4 B: none\n  CSV, UTF-8, delimiter "\\t", no header\n  first record, 2 fields: a | 1',
    );
    const guessed = csvFiles(put("guess", "\ufeffa;b\n1;2\n"));
    expect(await summarize(guessed)).toContain(
      'delimiter ";" (detected; if it is wrong, set delimiter)',
    );
  });

  it.each([
    ["an empty one", "a.csv", ""],
    ["what an earlier run of the job wrote", "out/part-00000", "old,result\n"],
  ])("of the first file that is read, and not of %s", async (_, name, content) => {
    mkdirSync(join(directory, "out"));
    put("out/_SUCCESS", "");
    put(name, content);
    put("z.csv", "shop;total\nA;30\n");
    const lines = await summarize(csvFiles(directory));
    expect(lines).toContain("reading 1 file, 16 B: z.csv");
    expect(lines).toContain('delimiter ";"');
  });

  it("for several inputs: text, JSON and bytes, compressed or not", async () => {
    const packed = put("a.gz", gzipSync(`${"x".repeat(500)}\u001b[2J\n`));
    const words = await summarize(
      textLines(packed),
      jsonLines(put("b", '{"a":1}\n')),
      fixedRecords(put("c", Uint8Array.of(255, 0, 1, 2)), { recordBytes: 2 }),
      textLines(put("d", "")),
    );
    expect(words.replace(/\d+ B: a.gz/, "a.gz")).toBe(
      [
        `reading 1 file, a.gz\n  text, UTF-8, compressed with gzip\n  first record: ${"x".repeat(200)}…`,
        'reading 1 file, 8 B: b\n  JSON lines, UTF-8\n  first record: {"a":1}',
        "reading 1 file, 4 B: c\n  not text; the first record has 2 bytes",
        "reading nothing: there are no records",
      ].join("\n"),
    );
    expect(await summarize(textLines(put("e", "a\u001b[2Jb\n")))).toContain("first record: a [2Jb");
  });

  it("with the input's own description, if it has one", async () => {
    const input = textLines(put("a", "a\n"));
    const describing = (lines: () => string[]): Input => ({
      splits: (options) => input.splits(options),
      read: (split, options) => input.read(split, options),
      describe: lines,
    });
    expect(await summarize(describing(() => ["Latin-1", "a letter"]))).toBe(
      "reading 1 file, 2 B: a\n  Latin-1\n  a letter\n  first record: a",
    );
    const failing = describing(() => {
      throw new Error("no");
    });
    expect(await summarize(failing)).toBe("reading 1 file, 2 B: a");
  });

  it("without reading an input of unknown size, which may be a queue", async () => {
    let reads = 0;
    const queue = customInput({
      splits: () => [{ file: "queue", start: 0, end: null }],
      async *read() {
        reads++;
        yield "taken";
      },
    });
    expect(await summarize(queue)).toBe("reading 1 file: queue");
    expect(reads).toBe(1);
  });
});
