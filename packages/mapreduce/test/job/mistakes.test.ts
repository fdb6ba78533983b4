import { mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { describe, expect, it, onTestFinished, vi } from "vitest";
import {
  csvFiles,
  csvOutput,
  defineJob,
  defineMapJob,
  type Input,
  type Job,
  type JobDefinition,
  json,
  jsonLines,
  jsonLinesFiles,
  max,
  min,
  runJob,
  sum,
  textLines,
  utf8,
} from "../../src/index.ts";
import { averageByKey, distinct, grep, sortRecords, sortRecordsBy } from "../../src/jobs/index.ts";
import { streamingMap, streamingReduce } from "../../src/streaming/index.ts";
import { runPart } from "../streaming/run-part.ts";

const NUMBERS = "3\n1\n2\n";

function directory(): string {
  const path = mkdtempSync(join(tmpdir(), "mapreduce-mistakes-"));
  onTestFinished(() => rmSync(path, { recursive: true }));
  return path;
}

function files(...contents: string[]): string {
  const path = directory();
  for (const [index, text] of contents.entries()) writeFileSync(join(path, `file-${index}`), text);
  return path;
}

async function runLocally(job: Job): Promise<string> {
  const output = join(directory(), "out");
  await runJob(job, { output, partitions: 1 });
  const parts = readdirSync(output).filter((name) => name.startsWith("part-"));
  return parts.map((name) => readFileSync(join(output, name), "utf8")).join("");
}

async function runStreaming(job: Job): Promise<string> {
  const { out } = await runPart(streamingMap, job, NUMBERS);
  return String(job.kind === "map" ? out : (await runPart(streamingReduce, job, out)).out);
}

function collectWarnings(): string[] {
  const warnings: string[] = [];
  const spy = vi.spyOn(process, "emitWarning");
  spy.mockImplementation((text) => void warnings.push(String(text)));
  onTestFinished(() => spy.mockRestore());
  return warnings;
}

type Changes = Partial<JobDefinition<string, unknown, unknown>>;

function jobWith(changes: Changes): Job {
  return defineJob<string, unknown, unknown>({
    name: "test",
    input: textLines(files(NUMBERS)),
    key: utf8,
    value: json(),
    map: (record, pairs) => pairs.emit("k", record.text()),
    reduce: (_, values, write) => write([...values]),
    output: jsonLinesFiles(),
    ...changes,
  });
}

const emitting = (value: unknown): Changes => ({ map: (_, pairs) => pairs.emit("k", value) });
const writing = (record: unknown): Changes => ({ reduce: (_, __, write) => write(record) });
const untyped = (write: unknown) => write as (...args: unknown[]) => void;

describe.each([
  ["locally", runLocally],
  ["on Hadoop Streaming", runStreaming],
])("a job that runs %s", (_, run) => {
  it.each<[string, Changes]>([
    ["a second argument", { reduce: (key, __, write) => untyped(write)(key, 0) }],
    ["call write(record)", { reduce: (key) => [key, 1] }],
    ["call pairs.emit", { map: () => [["k", 1]] }],
    ["values again", { reduce: (__, values, write) => write([[...values], [...values]]) }],
    ["none of its columns (b)", { ...writing({ a: 1 }), output: csvOutput({ columns: ["b"] }) }],
    ["codec wrote a value of type Set", emitting(new Set([1]))],
    ["codec wrote NaN", emitting({ a: [Number.NaN] })],
    ["jsonLinesFiles wrote a value of type Map", writing({ a: new Map() })],
    ["jsonLinesFiles wrote a Uint8Array", writing(Uint8Array.of(1))],
  ])("warns once: %s", async (text, changes) => {
    const warnings = collectWarnings();
    await run(jobWith(changes));
    expect(warnings).toEqual([expect.stringContaining(text)]);
  });

  it("warns about the same mistakes in a map-only job", async () => {
    const warnings = collectWarnings();
    const parts = { name: "test", input: textLines(files(NUMBERS)), output: jsonLinesFiles() };
    await run(defineMapJob({ ...parts, map: (__, write) => untyped(write)("k", 1) }));
    await run(defineMapJob({ ...parts, map: (record) => record.text() }));
    expect(warnings.join("\n")).toMatch(/second argument.*\n.*returned a value/);
  });

  it("does not warn about correct calls that look similar", async () => {
    const warnings = collectWarnings();
    const reduce: Changes["reduce"] = (__, values, write) => {
      const [first] = values;
      return [first, ...values, { a: null, b: {}, c: new Date(0) }].map(write);
    };
    const last = '{"a":null,"b":{},"c":"1970-01-01T00:00:00.000Z"}';
    expect(await run(jobWith({ reduce }))).toBe(`"3"\n"1"\n"2"\n${last}\n`);
    expect(warnings).toEqual([]);
  });
});

it.each([sum, min, max])("%o rejects strings instead of returning a wrong result", async (fold) => {
  const job = jobWith({ ...emitting("x"), combine: fold as NonNullable<Changes["combine"]> });
  await expect(runLocally(job)).rejects.toThrow(`${fold.name} takes numbers, not the string 'x'`);
});

it("averageByKey fails if a sum overflows", async () => {
  const job = averageByKey({
    input: textLines(files(NUMBERS)),
    key: () => "k",
    value: () => 1e308,
  });
  await expect(runLocally(job)).rejects.toThrow('the sum for key "k" is too large');
});

describe.each<[string, (options: Parameters<typeof distinct>[0]) => Job]>([
  ["distinct", distinct],
  ["sortRecords", sortRecords],
  ["sortRecordsBy", (options) => sortRecordsBy({ ...options, by: () => "", codec: utf8 })],
  ["grep", (options) => grep({ ...options, pattern: /./ })],
])("%s", (_, jobOf) => {
  it("writes JSON records unchanged to jsonLinesFiles, and others as strings", async () => {
    const path = files('{"a":1}\n');
    const run = (input: Input) => runLocally(jobOf({ input, output: jsonLinesFiles() }));
    expect(await run(jsonLines(path))).toBe('{"a":1}\n');
    expect(await run(textLines(path))).toBe('"{\\"a\\":1}"\n');
  });

  it("rejects CSV files whose rows do not line up, and warns about other headers", async () => {
    const warnings = collectWarnings();
    const run = (other: string) =>
      runLocally(jobOf({ input: csvFiles(files("id,n\n1,2\n", other)) }));
    await expect(run("n,id\n4,3\n")).rejects.toThrow(/file-0 and .*file-1 have the columns/);
    await expect(run("id;n\n3;4\n")).rejects.toThrow(/file-0 and .*file-1 have the delimiters/);
    expect(await run("ID,N\n3,4\n")).toBe("1,2\n3,4\n");
    expect(warnings).toEqual([]);
    expect(await run("id,count\n3,4\n")).toBe("1,2\n3,4\n");
    expect(warnings).toEqual([expect.stringContaining("mixes their rows")]);
  });
});
