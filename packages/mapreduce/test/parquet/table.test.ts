import { readdirSync, readFileSync, statSync } from "node:fs";
import { join } from "node:path";
import { readParquet } from "@quorate/records/parquet";
import * as fc from "fast-check";
import { describe, expect, it } from "vitest";
import { defineMapJob, partitionedDirectories, runJob, textFiles } from "../../src/index.ts";
import { parquetFiles, parquetOutput } from "../../src/parquet/index.ts";
import { streamingMap } from "../../src/streaming/index.ts";
import { MemoryDisk } from "../../src/testing/index.ts";
import { runPart } from "../streaming/run-part.ts";
import { rowsOf, tableOf } from "./parquet-files.ts";

const NO_VALUE = "__HIVE_DEFAULT_PARTITION__";
const EVOLVED = { "day=09/a": { n: 1 }, "day=10/a": { note: "x", n: 2 } };

describe("partition columns", () => {
  it.each([
    [
      ["-2", "1", "NULL", NO_VALUE],
      [-2, 1, null, null],
    ],
    [
      ["09", "10"],
      ["09", "10"],
    ],
    [
      ["1", "9223372036854775808"],
      ["1", "9223372036854775808"],
    ],
    [
      ["1.5", "true"],
      ["1.5", "true"],
    ],
    [
      ["2026-05-01", "NULL"],
      ["2026-05-01", null],
    ],
    [
      ["", "NULL", NO_VALUE, "a"],
      ["", "NULL", null, "a"],
    ],
    [
      ["100%", "S%C3%A3o%20Paulo", "a+b%2F%3d"],
      ["100%", "São Paulo", "a+b/="],
    ],
  ])("the directories %j have the values %j", async (names, values) => {
    const table = tableOf(Object.fromEntries(names.map((name) => [`k=${name}/a`, { n: 1 }])));
    expect(await rowsOf(parquetFiles(table))).toEqual(values.map((k) => ({ n: 1, k })));
  });

  it("can be the only selected columns, also through a glob", async () => {
    const table = tableOf({ "y=2026/City=Rome/a": { n: 1 } });
    const input = parquetFiles(`${table}/y=2026/*/*`, { columns: ["city", "y"] });
    expect(await rowsOf(input)).toEqual([{ city: "Rome", y: 2026 }]);
  });

  it("do not replace a column that the file stores", async () => {
    const table = tableOf({ "k=1/a": { k: "1" }, "k=2/a": { K: "2" } });
    expect(await rowsOf(parquetFiles(table))).toEqual([{ k: "1" }, { k: "2" }]);
  });

  it("reject a name that is not UTF-8", async () => {
    await expect(rowsOf(parquetFiles(tableOf({ "k=%E9/a": { n: 1 } })))).rejects.toThrow("%E9");
  });

  it("have the names and strings that partitionedDirectories wrote", async () => {
    const text = fc.string({
      unit: fc.constantFrom(..."a %=/\\:+.\n北".split(""), "😀"),
      minLength: 1,
    });
    await fc.assert(
      fc.property(text, text, async (suffix, value) => {
        const disk = new MemoryDisk();
        disk.makeDirectory("/t");
        const fields = { [`k${suffix}`]: value };
        const files = parquetOutput({ columns: { n: "integer" } });
        const output = partitionedDirectories(() => fields, files);
        const writer = output.open({ disk, folder: "/t", part: 0 });
        writer.write({ n: 1 });
        writer.close();
        expect(await rowsOf(parquetFiles("/t", {}, { disk }))).toEqual([{ n: 1, ...fields }]);
      }),
    );
  });
});

describe("a column that only some files have", () => {
  it("is null in the others, and all rows have one column order", async () => {
    const rows = await rowsOf(parquetFiles(tableOf(EVOLVED)));
    expect(JSON.stringify(rows)).toBe(
      '[{"n":1,"note":null,"day":"09"},{"n":2,"note":"x","day":"10"}]',
    );
  });

  it("can be selected, but a column that no file has cannot", async () => {
    const table = tableOf(EVOLVED);
    const notes = await rowsOf(parquetFiles(table, { columns: ["note"] }));
    expect(notes).toEqual([{ note: null }, { note: "x" }]);
    await expect(rowsOf(parquetFiles(table, { columns: ["notes"] }))).rejects.toMatchObject({
      code: "invalid-input",
      message: 'column "notes" not found; the columns are n, note, day',
    });
  });

  it("stays apart from one in another case if a file has both", async () => {
    const rows = await rowsOf(parquetFiles(tableOf({ a: { x: 1 }, b: { x: 2, X: 3 } })));
    expect(rows).toEqual([
      { x: 1, X: null },
      { x: 2, X: 3 },
    ]);
  });

  it("is an optional field for readParquet", async () => {
    const file = join(tableOf(EVOLVED), "day=09/a");
    const { value } = await readParquet(file, { fields: { N: "number?", note: "text?" } }).next();
    expect(value).toEqual({ N: 1, note: undefined });
    await expect(readParquet(file, { fields: { note: "text" } }).next()).rejects.toThrow(
      "not found",
    );
  });
});

it.each(["", "/day=*", "/day={09\\,10}/a"])(
  "a Hadoop task reads its file as a part of the table at ROOT%s",
  async (glob) => {
    const table = tableOf(EVOLVED);
    const job = defineMapJob<string>({
      name: "rows",
      input: parquetFiles("unused"),
      map: (row, write) => write(row.text()),
      output: textFiles(),
    });
    const outputs: string[] = [];
    for (const file of Object.keys(EVOLVED).map((name) => join(table, name))) {
      const { out, error } = await runPart(streamingMap, job, "", {
        mapreduce_input_fileinputformat_inputdir: `file:${table}${glob},file:${table}/none*`,
        mapreduce_map_input_file: `file:${file}`,
        mapreduce_map_input_start: "0",
        mapreduce_map_input_length: String(statSync(file).size),
      });
      outputs.push(out.toString() + error);
    }
    expect(outputs).toEqual([
      '{"n":1,"note":null,"day":"09"}\n',
      '{"n":2,"note":"x","day":"10"}\n',
    ]);
  },
);

it("a Delta table is rejected, unless its files are named individually", async () => {
  const table = tableOf({ "_delta_log/0.checkpoint.parquet": { n: 0 }, "k=1/a": { n: 1 } });
  for (const path of [table, `${table}/k=1`, `${table}/*/*`]) {
    await expect(rowsOf(parquetFiles(path))).rejects.toThrow(`${table} is a Delta table`);
  }
  expect(await rowsOf(parquetFiles([`${table}/k=1/a`]))).toEqual([{ n: 1, k: 1 }]);
});

it("a Parquet result has only empty files next to its data, and can be replaced", async () => {
  const job = defineMapJob<object>({
    name: "copy",
    input: parquetFiles(tableOf(EVOLVED)),
    map: (row, write) => write(row.json() as object),
    output: partitionedDirectories(() => ({ k: 1 }), parquetOutput({ columns: { n: "integer" } })),
  });
  const output = join(tableOf({}), "out");
  await runJob(job, { output });
  await runJob(job, { output, overwrite: true });
  const markers = readdirSync(output).filter((name) => name !== "k=1");
  expect(markers.map((name) => readFileSync(join(output, name), "utf8"))).toEqual(["", ""]);
  expect(await rowsOf(parquetFiles(output))).toEqual([
    { n: 1, k: 1 },
    { n: 2, k: 1 },
  ]);
});
