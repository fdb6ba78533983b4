import { ParquetFile } from "@quorate/records/parquet/internal";
import { readParquet } from "@quorate/records/parquet";
import { parquetWriteBuffer } from "hyparquet-writer";
import { expect, it } from "vitest";

const range = (length: number): number[] => Array.from({ length }, (_, index) => index);

async function open(written: ArrayBuffer) {
  const bytes = Buffer.from(written);
  const fetched = { bytes: 0 };
  const read = (into: Uint8Array, position: number): number => {
    fetched.bytes += into.length;
    return bytes.copy(into, 0, position);
  };
  const file = await ParquetFile.open({ size: bytes.length, read }, {});
  return { file, group: file.rowGroups[0]!, fetched };
}

const text = (row: number): string => `é-${row % 700}`;
const COLUMNS = [
  ["STRING", "PLAIN", text],
  ["STRING", "RLE_DICTIONARY", text],
  ["STRING", "DELTA_BYTE_ARRAY", text],
  ["STRING", "DELTA_LENGTH_BYTE_ARRAY", text],
  ["INT32", "PLAIN", (row) => -row],
  ["INT32", "DELTA_BINARY_PACKED", (row) => row * row],
  ["DOUBLE", "BYTE_STREAM_SPLIT", (row) => row / 7],
  ["BOOLEAN", "PLAIN", (row) => row % 3 === 0],
  ["BOOLEAN", "RLE", (row) => row % 100 < 30],
] as const;

it.each([200, 5_000, 1e6])("reads every encoding from pages of %i bytes", async (pageSize) => {
  const rows = range(5_000);
  const columnData = COLUMNS.map(([type, encoding, valueOf], at) => {
    const data = rows.map((row) => (row % (at + 2) === 0 ? null : valueOf(row)));
    return { name: `${type} ${encoding}`, type, encoding, data };
  });
  const bytes = new Uint8Array(parquetWriteBuffer({ columnData, pageSize, rowGroupSize: 1e6 }));
  const read: string[] = [];
  for await (const row of readParquet(bytes)) read.push(JSON.stringify(Object.values(row)));
  expect(read).toEqual(rows.map((row) => JSON.stringify(columnData.map(({ data }) => data[row]))));
});

function numbers(rows: number, pageSize: number): ArrayBuffer {
  const columnData = [{ name: "n", type: "DOUBLE" as const, data: range(rows) }];
  return parquetWriteBuffer({ columnData, pageSize, rowGroupSize: rows, codec: "UNCOMPRESSED" });
}

it.each([5_000, 50_000])("fetches one page at a time from a row group of %i rows", async (rows) => {
  const { file, group, fetched } = await open(numbers(rows, 4_000));
  fetched.bytes = 0;
  for await (const _ of file.rows(group)) {
    expect(fetched.bytes).toBeLessThan(8_000);
    fetched.bytes = 0;
  }
});

it.each([1, 2, 7])("finds the offsets of rows if one batch in %i needs them", async (interval) => {
  const { file, group } = await open(numbers(3_000, 1_000));
  const lines = range(3_000).map((n) => `{"n":${n}}\n`);
  let batches = 0;
  for await (const rows of file.rows(group)) {
    if (++batches % interval !== 0) continue;
    const { line, offset } = rows.lines();
    expect(offset).toBe(group.offset + lines.slice(0, line).join("").length);
  }
  expect(batches).toBeGreaterThan(2 * interval);
});
