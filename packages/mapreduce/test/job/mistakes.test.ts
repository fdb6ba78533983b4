import {
  existsSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  statSync,
  writeFileSync,
} from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { describe, expect, it, onTestFinished } from "vitest";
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
  const run = async (part: typeof streamingMap, stdin: string | Buffer): Promise<Buffer> => {
    const { code, out, error } = await runPart(part, job, stdin);
    if (code !== 0) throw new Error(error);
    return out;
  };
  const mapped = await run(streamingMap, NUMBERS);
  return String(job.kind === "map" ? mapped : await run(streamingReduce, mapped));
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
    ["a second argument", { reduce: (key, __, write) => untyped(write)(key, 1) }],
    ["a second argument", { reduce: (key, __, write) => untyped(write)(key, "value") }],
    ["a second argument", { reduce: (key, __, write) => untyped(write)(key, 0, [1]) }],
    ["call write(record)", { reduce: (key) => [key, 1] }],
    ["call pairs.emit", { map: (record) => [[record.text(), 1]] }],
    ["values again", { reduce: (__, values, write) => write([[...values], [...values]]) }],
    [
      "values again",
      { reduce: (__, values, write) => write([Iterator.from(values).next(), [...values]]) },
    ],
    ["with its columns (b)", { ...writing({ a: 1 }), output: csvOutput({ columns: ["b"] }) }],
    ["a value of type Set", emitting(new Set([1]))],
    ['NaN in the property "a"', emitting({ a: [Number.NaN] })],
    ["a value of type Map", writing({ a: new Map() })],
    ["a value of type Uint8Array", writing(Uint8Array.of(1))],
    ["a value of type Error", writing([new Error("lost")])],
    ["an invalid Date", writing({ at: new Date(Number.NaN) })],
    ['in the property "keys"', writing({ keys: new Map([[1, 2]]).keys() })],
    ['in the property "values"', { reduce: (__, values, write) => write({ values }) }],
  ])("fails instead of losing data: %s", async (text, changes) => {
    await expect(run(jobWith(changes))).rejects.toThrow(text);
  });

  it("fails for the same mistakes in a map-only job", async () => {
    const parts = { name: "test", input: textLines(files(NUMBERS)), output: jsonLinesFiles() };
    const passesTwo = defineMapJob({ ...parts, map: (__, write) => untyped(write)("k", 1) });
    await expect(run(passesTwo)).rejects.toThrow("a second argument");
    const returns = defineMapJob({ ...parts, map: (record) => record.text() });
    await expect(run(returns)).rejects.toThrow("returned a value");
  });

  it("accepts correct calls that look similar", async () => {
    const vector = Object.assign(Object.create({ *[Symbol.iterator]() {} }), { x: 1 });
    const reduce: Changes["reduce"] = (__, values, write) => {
      const iterator = Iterator.from(values);
      new Set([iterator.next().value]).forEach(write);
      return [...iterator, { a: null, b: {}, c: new Date(0), d: undefined }, vector].map(write);
    };
    const objects = '{"a":null,"b":{},"c":"1970-01-01T00:00:00.000Z"}\n{"x":1}';
    expect(await run(jobWith({ reduce }))).toBe(`"3"\n"1"\n"2"\n${objects}\n`);
    const selectsNothing: Changes["reduce"] = (__, values, write) =>
      [...values].map((value) => value === "4" && write(value));
    expect(await run(jobWith({ reduce: selectsNothing }))).toBe("");
    const takesTwo: Changes["reduce"] = (__, values, write) => {
      Iterator.from(values).take(2).forEach(write);
      new Map([
        [1, "a"],
        [2, "b"],
      ])
        .values()
        .forEach(write);
    };
    expect(await run(jobWith({ reduce: takesTwo }))).toBe('"3"\n"1"\n"a"\n"b"\n');
  });

  it("accepts a function that returns values on a day when it has nothing to write", async () => {
    let skipped = 0;
    const map: Changes["map"] = (record, pairs) =>
      record.text() === "4" ? pairs.emit("k", 1) : ++skipped;
    expect(await run(jobWith({ map }))).toBe("");
    const reduce: Changes["reduce"] = (key, __, write) =>
      key === "other" ? write(key) : ++skipped;
    expect(await run(jobWith({ reduce }))).toBe("");
    expect(await run(jobWith({ reduce: (...all) => reduce(...all) }))).toBe("");
  });
});

describe("a map that returns values", () => {
  const rows = `${"known\n".repeat(40_000)}new\n`;
  const known = new Map([["known", { id: 1 }]]);

  it("is accepted if any of its tasks has output", async () => {
    const job = defineMapJob({
      name: "test",
      input: textLines(files(rows)),
      map: (record, write) => known.get(record.text()) ?? write(record.text()),
      output: jsonLinesFiles(),
    });
    const result = await runJob(job, { output: join(directory(), "out"), splitBytes: 65_536 });
    expect(result.recordsOut).toBe(1);
  });

  it("fails the job even if another source has output", async () => {
    const input = textLines(files(NUMBERS));
    const job = defineJob({
      name: "test",
      input: [
        { input, map: (_, pairs) => pairs.emit("k", 1) },
        { input, map: (record) => [[record.text(), 1]] },
      ],
      key: utf8,
      value: json(),
      reduce: (_, values, write) => write([...values]),
      output: jsonLinesFiles(),
    });
    await expect(runLocally(job)).rejects.toThrow("call pairs.emit");
  });
});

it("every written value is checked, and the error names its line", async () => {
  const input = textLines(files(`${"1\n".repeat(20_000)}x\n`));
  const job = defineMapJob({
    name: "test",
    input,
    map: (record, write) => write({ number: Number(record.text()) }),
    output: jsonLinesFiles(),
  });
  await expect(runLocally(job)).rejects.toMatchObject({
    code: "output-failed",
    place: { line: 20_001 },
  });
});

it("deeply nested JSON is a bad record, which can be skipped", async () => {
  const nested = (depth: number): string => `${"[".repeat(depth)}${"]".repeat(depth)}\n`;
  const job = defineMapJob({
    name: "test",
    input: jsonLines(files(nested(500) + nested(10_000))),
    map: (record, write) => write(record.json()),
    output: jsonLinesFiles(),
  });
  await expect(runLocally(job)).rejects.toMatchObject({ code: "bad-record", place: { line: 2 } });
  const badRecords = { limit: 1, warn: false };
  const result = await runJob(job, { output: join(directory(), "out"), badRecords });
  expect(result).toMatchObject({ recordsOut: 1, badRecords: 1 });
});

describe("a column of csvOutput", () => {
  const rows = `${'{"id":1}\n'.repeat(20_000)}{"id":2,"note":"rare"}\n`;
  const run = (column: string, output: string) => {
    const job = defineMapJob<object>({
      name: "test",
      input: jsonLines(files(rows)),
      map: (record, write) => write(record.json() as object),
      output: csvOutput({ columns: ["id", column] }),
    });
    return runJob(job, { output, splitBytes: 65_536 });
  };

  it("fails the job if no record has it", async () => {
    const output = join(directory(), "out");
    await expect(run("nose", output)).rejects.toThrow('no record has the column "nose"');
    expect(existsSync(output)).toBe(false);
  });

  it("may be absent from all records of some tasks", async () => {
    expect((await run("note", join(directory(), "out"))).splits).toBeGreaterThan(1);
  });
});

it("a CSV file with a byte-order mark escapes formulas, unless that is turned off", async () => {
  const run = (options: object) => {
    const output = csvOutput({ columns: ["a"], header: false, byteOrderMark: true, ...options });
    return runLocally(jobWith({ ...writing({ a: "=1+1" }), output }));
  };
  expect(await run({})).toBe(`\ufeff"'=1+1"\n`);
  expect(await run({ escapeFormulas: false })).toBe("\ufeff=1+1\n");
});

it.skipIf(process.platform === "win32")(
  "only the owner can enter the scratch directory",
  async () => {
    const scratchDirectory = directory();
    const reduce: Changes["reduce"] = (_, __, write) => {
      const [name] = readdirSync(scratchDirectory);
      write((statSync(join(scratchDirectory, name!)).mode & 0o777).toString(8));
    };
    const output = join(directory(), "out");
    await runJob(jobWith({ reduce }), { output, scratchDirectory, partitions: 1 });
    expect(readFileSync(join(output, "part-00000.jsonl"), "utf8")).toBe('"700"\n');
  },
);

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

  it("rejects CSV files whose rows do not line up", async () => {
    const run = (other: string) =>
      runLocally(jobOf({ input: csvFiles(files("id,n\n1,2\n", other)) }));
    await expect(run("n,id\n4,3\n")).rejects.toThrow(/file-0 and .*file-1 have the columns/);
    await expect(run("id;n\n3;4\n")).rejects.toThrow(/file-0 and .*file-1 have the delimiters/);
    expect(await run("ID,N\n3,4\n")).toBe("1,2\n3,4\n");
    await expect(run("id,count\n3,4\n")).rejects.toThrow("set columns");
    const renamed = files("id,n\n1,2\n", "id,count\n3,4\n");
    const input = csvFiles(renamed, { columns: ["id", "n"], header: true });
    expect(await runLocally(jobOf({ input }))).toBe("1,2\n3,4\n");
  });
});
