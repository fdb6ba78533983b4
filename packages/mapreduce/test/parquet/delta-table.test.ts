import { mkdirSync, writeFileSync } from "node:fs";
import { describe, expect, it } from "vitest";
import { parquetFiles } from "../../src/parquet/index.ts";
import { rowsOf, tableOf } from "./parquet-files.ts";

type Log = Readonly<Record<string, readonly unknown[]>>;

const version = (number: number): string => String(number).padStart(20, "0");
const commit = (number: number): string => `${version(number)}.json`;
const add = (path: string, k: string, more?: object): object => ({
  add: { path, partitionValues: { k }, ...more },
});
const features = (...readerFeatures: string[]): object => ({
  protocol: { minReaderVersion: 3, readerFeatures },
});

const APPENDS: Log = {
  [commit(0)]: [{ protocol: { minReaderVersion: 1 } }, { metaData: {} }, add("k=x/a", "x")],
  [commit(1)]: [{ commitInfo: {} }, add("k=y%2520z/b", "y z")],
};
const ROWS = [
  { n: 1, k: "x" },
  { n: 2, k: "y z" },
];
const then = (...actions: unknown[]): Log => ({ [commit(2)]: actions });

/** Creates a table of two appends, with further files in its log. */
function deltaTable(log: Log): string {
  const table = tableOf({ "k=x/a": { n: 1 }, "k=y%20z/b": { n: 2 } });
  mkdirSync(`${table}/_delta_log`);
  for (const [name, actions] of Object.entries({ ...APPENDS, ...log })) {
    const lines = actions.map((one) => (typeof one === "string" ? one : JSON.stringify(one)));
    writeFileSync(`${table}/_delta_log/${name}`, `${lines.join("\n")}\n`);
  }
  return table;
}

describe("a Delta table", () => {
  it.each<[string, Log]>([
    [
      "checkpoints and compacted logs next to its commits",
      {
        [`${version(1)}.checkpoint.parquet`]: [],
        [`${version(0)}.${version(1)}.compacted.json`]: [],
        _last_checkpoint: [],
      },
    ],
    ["features that it does not use", then(features("deletionVectors", "columnMapping"))],
    [
      "removed files that were vacuumed",
      { ...then(add("k=x/c", "x")), [commit(3)]: [{ remove: { path: "k=x/c" } }] },
    ],
  ])("is read if it has %s", async (_, log) => {
    expect(await rowsOf(parquetFiles(deltaTable(log)))).toEqual(ROWS);
  });

  it("is rejected if its log has a file that the listing skips", async () => {
    const table = deltaTable(then(add("k=x/_c", "x")));
    writeFileSync(`${table}/k=x/_c`, "");
    await expect(rowsOf(parquetFiles(table))).rejects.toThrow("k=x/_c has a hidden name");
  });

  it("is read in part through a partition or a glob", async () => {
    const table = deltaTable(then({ remove: { path: "k=y%2520z/b" } }));
    for (const path of [`${table}/k=x`, `${table}/*/a`]) {
      expect(await rowsOf(parquetFiles(path))).toEqual(ROWS.slice(0, 1));
    }
  });

  it.each<[string, Log]>([
    ["k=x/a has deleted or replaced rows", then({ remove: { path: "k=x/a" } })],
    [
      "a deletion vector deletes rows of k=x/a",
      then(add("k=x/a", "x", { deletionVector: {} }), { remove: { path: "k=x/a" } }),
    ],
    ["k=y%20z/b is not in its log", { [commit(1)]: [] }],
    ["its file k=x/c is not in its directory", then(add("k=x/c", "x"))],
    ["its file s3://bucket/c is not in its directory", then(add("s3://bucket/c", "x"))],
    ["only its log has the value of the partition column k", then(add("k=x/a", "other"))],
    [`its log is missing ${commit(2)}`, { [commit(3)]: [] }],
    [`its log is missing ${commit(2)}`, { [`${version(2)}.checkpoint.parquet`]: [] }],
    [commit(2), then('{"add":')],
    ["column mapping", then({ metaData: { configuration: { "delta.columnMapping.mode": "id" } } })],
    ["the reader feature catalogManaged", then(features("catalogManaged"))],
    ["reader version 4", then({ protocol: { minReaderVersion: 4 } })],
  ])("is rejected with the cause: %s", async (cause, log) => {
    await expect(rowsOf(parquetFiles(deltaTable(log)))).rejects.toMatchObject({
      code: "invalid-input",
      message: expect.stringContaining(cause),
    });
  });
});

it.each([
  ["a Hudi table", ".hoodie", "hoodie.properties"],
  ["an Iceberg table", "metadata", "00001-4b1e.metadata.json"],
])("%s is rejected, unless its files are named", async (format, directory, name) => {
  const table = tableOf({ "data/a": { n: 1 } });
  expect(await rowsOf(parquetFiles(`${table}/data`))).toEqual([{ n: 1 }]);
  mkdirSync(`${table}/${directory}`);
  writeFileSync(`${table}/${directory}/${name}`, "");
  await expect(rowsOf(parquetFiles(`${table}/data`))).rejects.toThrow(`${table} is ${format}`);
  expect(await rowsOf(parquetFiles(`${table}/data/a`))).toEqual([{ n: 1 }]);
});
