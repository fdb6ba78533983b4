import { readParquet } from "@quorate/records/parquet";
import { parquetWriteBuffer } from "hyparquet-writer";
import { expect, it } from "vitest";

it.each([
  [{ type: "DECIMAL", scale: 2, precision: 9 }, "INT32", 1999, 19.99],
  [{ type: "DECIMAL", scale: 2, precision: 18 }, "INT64", 1999n, "19.99"],
  [{ type: "DATE" }, "INT32", 1, "1970-01-02"],
  [{ type: "JSON" }, "BYTE_ARRAY", Buffer.from('{"a":1}'), { a: 1 }],
])("reads a column that has only the logical type %j", async (logical, type, stored, value) => {
  const schema = [
    { name: "root", num_children: 1 },
    { name: "v", type, repetition_type: "REQUIRED", logical_type: logical },
  ];
  const file = parquetWriteBuffer({ schema, columnData: [{ name: "v", data: [stored] }] });
  const rows = [];
  for await (const row of readParquet(new Uint8Array(file))) rows.push(row);
  expect(rows).toEqual([{ v: value }]);
});
