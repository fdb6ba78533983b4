import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { readParquet } from "@quorate/records/parquet";
import { ByteWriter, ParquetWriter } from "hyparquet-writer";
import { expect, it } from "vitest";
import { parquetFiles } from "../../src/parquet/index.ts";
import { rowsOf, tableOf } from "./parquet-files.ts";

type Schema = ParquetWriter["schema"];
type Details = Partial<Schema[number]>;

const LIST: Details = { converted_type: "LIST" };
const MAP: Details = { converted_type: "MAP" };
const PAIRS: Details = { converted_type: "MAP_KEY_VALUE" };
const REPEATED: Details = { repetition_type: "REPEATED" };
const WRAPPER = "wrapper";

/** A required group, or without children an integer. */
function field(name: string, details: Details = {}, ...children: Schema[]): Schema {
  const kind: Details = children.length > 0 ? { num_children: children.length } : { type: "INT32" };
  return [{ name, repetition_type: "REQUIRED", ...kind, ...details }, ...children.flat()];
}

const repeated = (name: string, ...children: Schema[]): Schema =>
  field(name, REPEATED, ...children);
const column = (details: Details, child: Schema): Schema =>
  field("v", { repetition_type: "OPTIONAL", ...details }, child);

/**
 * Writes values that have an object for each group. The writer only knows three-level lists, so it
 * gets one for each repeated field. Their levels are the same, and the footer has the real schema.
 */
function fileOf(schema: Schema, data: unknown[]): string {
  const root = { name: "root", num_children: 1 };
  const standard = schema.flatMap(
    ({ converted_type: _converted, logical_type: _logical, ...element }): Schema => {
      if (element.repetition_type !== "REPEATED") return [element];
      const item: Schema = [{ ...element, name: WRAPPER, repetition_type: "REQUIRED" }];
      return field(element.name, LIST, repeated(WRAPPER, item));
    },
  );
  const writer = new ByteWriter();
  const parquet = new ParquetWriter({ writer, schema: [root, ...standard] });
  void parquet.write({ columnData: [{ name: "v", data }] });
  parquet.schema = [root, ...schema];
  for (const { meta_data: chunk } of parquet.row_groups[0]!.columns) {
    chunk!.path_in_schema = chunk!.path_in_schema.filter((name) => name !== WRAPPER);
  }
  void parquet.finish();
  const path = join(tableOf({}), "a.parquet");
  writeFileSync(path, Buffer.from(writer.getBuffer()));
  return path;
}

/** Returns the column's values from each way to read a file. */
async function readings(path: string): Promise<unknown[][]> {
  const [whole, selected, decoded]: [unknown[], unknown[], unknown[]] = [[], [], []];
  for await (const row of readParquet(path)) whole.push(row);
  for await (const row of readParquet(path, { fields: { v: "json?" } })) selected.push(row);
  const input = parquetFiles(path);
  const [split] = await input.splits({ splitBytes: 2 ** 20 });
  for await (const batch of input.read(split!, { maxRecordBytes: 2 ** 20, acceptsRows: true })) {
    for (let index = 0; index < batch.count; index++) decoded.push(batch.rows!.object(index));
  }
  return [whole, selected, decoded, await rowsOf(input)].map((rows) =>
    rows.map((row) => (row as { v: unknown }).v ?? null),
  );
}

const [A, B] = [field("a"), field("b")];
const ONES = [{ a: 1 }, { a: 3 }];
const TWOS = [
  { a: 1, b: 2 },
  { a: 3, b: 4 },
];
const BY_KEY = { 1: 2, 3: 4 };

it.each<[string, Details, Schema, unknown[], object]>([
  ["three levels with any names", LIST, repeated("bag", A), ONES, [1, 3]],
  ["repeated values", LIST, repeated("array"), [1, 3], [1, 3]],
  ["records", LIST, repeated("element", A, B), TWOS, TWOS],
  ["Avro's records of one field", LIST, repeated("array", A), ONES, ONES],
  ["Thrift's records of one field", LIST, repeated("v_tuple", A), ONES, ONES],
  ["another list's tuple", LIST, repeated("w_tuple", A), ONES, [1, 3]],
  ["records of a repeated field", LIST, repeated("bag", repeated("a")), [{ a: [1] }], [{ a: [1] }]],
  [
    "lists of lists",
    LIST,
    field("array", { ...REPEATED, ...LIST }, repeated("array")),
    [{ array: [1, 2] }, { array: [] }],
    [[1, 2], []],
  ],
  [
    "lists of maps",
    LIST,
    field("array", { ...REPEATED, ...MAP }, repeated("map", A, B)),
    [{ map: TWOS }],
    [BY_KEY],
  ],
  ["a logical list", { logical_type: { type: "LIST" } }, repeated("list", A), ONES, [1, 3]],
  ["a logical map", { logical_type: { type: "MAP" } }, repeated("map", A, B), TWOS, BY_KEY],
  ["annotated pairs", MAP, field("map", { ...REPEATED, ...PAIRS }, A, B), TWOS, BY_KEY],
  ["MAP_KEY_VALUE in place of MAP", PAIRS, repeated("map", A, B), TWOS, BY_KEY],
  ["a map without values", MAP, repeated("map", A), ONES, [1, 3]],
])("follows the format's rule for %s", async (_, details, group, stored, expected) => {
  const { name } = group[0]!;
  const path = fileOf(column(details, group), [{ [name]: stored }, null, { [name]: [] }]);
  for (const values of await readings(path)) {
    expect(values).toEqual([expected, null, Array.isArray(expected) ? [] : {}]);
  }
});

it.each<[string, Details, Schema, unknown[]]>([
  ["a list of records", LIST, repeated("array", A, B), TWOS],
  ["a logical list", { logical_type: { type: "LIST" } }, repeated("list", A), ONES],
  ["MAP_KEY_VALUE", PAIRS, repeated("map", A, B), TWOS],
  [
    "MAP_KEY_VALUE with nested keys",
    PAIRS,
    repeated("map", field("k", {}, A), B),
    [{ k: { a: 1 }, b: 2 }],
  ],
  ["a map without values", MAP, repeated("key_value", A), ONES],
])("%s can be read by its group's name, at any depth", async (_, details, group, stored) => {
  const { name } = group[0]!;
  const lists = field("b", LIST, repeated("list", field("item", {}, field("c", details, group))));
  const b = { list: [{ item: { c: { [name]: stored } } }] };
  const path = fileOf(column(MAP, repeated("pairs", A, lists)), [{ pairs: [{ a: 7, b }] }]);
  for (const [value] of await readings(path)) {
    expect(value).toHaveProperty([7, 0, "c", name], stored);
  }
});
