import { readFileSync } from "node:fs";
import { join } from "node:path";
import { type DuckDBConnection, DuckDBInstance } from "@duckdb/node-api";
import { type Bench, defineBench, isSelected, measured, type Row, type Run } from "@quorate/bench";
import { parquetReadObjects } from "hyparquet";
import { ByteWriter, ParquetWriter, type SchemaElement } from "hyparquet-writer";
import { ParquetFile } from "../src/parquet/parquet-file.ts";

const INSTANT = "make_timestamp((hash(i) % 1767225600000000)::BIGINT)";
/** DuckDB's expression for row `i`. No value repeats often, except in the dictionary. */
const COLUMNS = {
  boolean: "i % 3 = 0",
  int32: "i::INTEGER",
  int64: "i",
  "int64 beyond 2^53": "(hash(i) >> 1)::BIGINT",
  float: "(i / 7)::FLOAT",
  double: "i / 7",
  "decimal(9,2)": "(i / 7)::DECIMAL(9, 2)",
  "decimal(18,2)": "(i / 7)::DECIMAL(18, 2)",
  "decimal(38,18)": "(i / 7)::DECIMAL(38, 18)",
  date: "DATE '1900-01-01' + i::INTEGER",
  "time of day": `${INSTANT}::TIME`,
  "timestamp in ms": `${INSTANT}::TIMESTAMP_MS`,
  "timestamp in µs": INSTANT,
  "timestamp in ns": "make_timestamp_ns((hash(i) % 1767225600000000000)::BIGINT)",
  "timestamp as INT96": undefined,
  UUID: "md5(i::VARCHAR)::UUID",
  "string of 32 bytes": "md5(i::VARCHAR)",
  "string from a dictionary": "'city ' || i % 50",
  "binary of 16 bytes": "unhex(md5(i::VARCHAR))",
};

/** Reads one column into objects as a job does, in millions of rows per second of CPU time. */
const bench: Bench = defineBench(async (options) => {
  const rows = options.quick ? 1_000 : 500_000;
  const path = join(options.dataDirectory, "column.parquet");
  const duckdb = await (await DuckDBInstance.create(":memory:", { threads: "1" })).connect();
  const results: (Row | undefined)[] = [];
  try {
    for (const [type, expression] of Object.entries(COLUMNS)) {
      const name = `Parquet column: ${type}`;
      if (!isSelected(options, name)) continue;
      const file = expression ? await duckdbFile(duckdb, expression, rows, path) : int96File(rows);
      const row = await measured(options, {
        case: name,
        unit: "M rows/s",
        ours: rate(() => countObjects(new Uint8Array(file))),
        peers: { hyparquet: rate(async () => (await parquetReadObjects({ file })).length) },
      });
      results.push(row);
    }
    return results;
  } finally {
    duckdb.closeSync();
  }
});

function rate(countRows: () => Promise<number>): Run {
  return async () => {
    const before = process.cpuUsage();
    const count = await countRows();
    const { user, system } = process.cpuUsage(before);
    return { value: count / (user + system) };
  };
}

async function countObjects(bytes: Uint8Array): Promise<number> {
  const read = (into: Uint8Array, position: number): number => {
    const part = bytes.subarray(position, position + into.length);
    into.set(part);
    return part.length;
  };
  const file = await ParquetFile.open({ size: bytes.length, read }, {});
  let count = 0;
  for (const rowGroup of file.rowGroups) {
    for await (const rows of file.rows(rowGroup)) {
      for (let index = 0; index < rows.count; index++) if (rows.object(index, "bigint")) count++;
    }
  }
  return count;
}

async function duckdbFile(
  duckdb: DuckDBConnection,
  expression: string,
  rows: number,
  path: string,
): Promise<ArrayBuffer> {
  await duckdb.run(`COPY (SELECT ${expression} AS value FROM range(${rows}) AS t(i)) TO '${path}'`);
  return new Uint8Array(readFileSync(path)).buffer;
}

/** Neither writer supports INT96, so this writes arrays of 12 bytes and changes their type. */
function int96File(rows: number): ArrayBuffer {
  const data = Array.from({ length: rows }, (_, row) => {
    const value = Buffer.alloc(12);
    value.writeBigInt64LE(BigInt((row * 7_919_000_123) % 86_400_000_000_000));
    value.writeInt32LE(2_440_588 + (row % 20_000), 8);
    return value;
  });
  const element: SchemaElement = {
    name: "value",
    type: "FIXED_LEN_BYTE_ARRAY",
    type_length: 12,
    repetition_type: "OPTIONAL",
  };
  const writer = new ByteWriter();
  const schema = [{ name: "root", num_children: 1 }, element];
  const parquet = new ParquetWriter({ writer, schema, statistics: false });
  void parquet.write({ columnData: [{ name: "value", data, encoding: "PLAIN" }] });
  element.type = "INT96";
  for (const { columns } of parquet.row_groups) columns[0]!.meta_data!.type = "INT96";
  void parquet.finish();
  return writer.getBuffer();
}

export default bench;
