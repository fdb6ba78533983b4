import { once } from "node:events";
import { createReadStream } from "node:fs";
import { createInterface } from "node:readline";
import { format, pathOf } from "../workload.js";

/** Calls `visit` with an array of the given columns for each row of a table. */
export function forEachRow(table, columns, visit) {
  return { csv: readCsv, jsonl: readJsonLines, parquet: readParquet }[format](
    pathOf(table),
    columns,
    visit,
  );
}

export async function forEachLine(path, visit) {
  const lines = createInterface({ input: createReadStream(path), crlfDelay: Infinity });
  await once(lines.on("line", visit), "close");
}

function readJsonLines(path, columns, visit) {
  return forEachLine(path, (line) => {
    const row = JSON.parse(line);
    visit(columns.map((name) => row[name]));
  });
}

/** The files have no quoted fields, so splitting at commas is enough. */
function readCsv(path, columns, visit) {
  let indexes;
  return forEachLine(path, (line) => {
    const fields = line.split(",");
    if (indexes) visit(indexes.map((index) => fields[index]));
    else indexes = columns.map((name) => fields.indexOf(name));
  });
}

/** Reads one row group at a time. Dates become ISO 8601 strings, as they are in CSV. */
async function readParquet(path, columns, visit) {
  const { asyncBufferFromFile, parquetMetadataAsync, parquetRead } = await import("hyparquet");
  const file = await asyncBufferFromFile(path);
  const metadata = await parquetMetadataAsync(file);
  const parsers = { dateFromDays: (days) => new Date(days * 864e5).toISOString().slice(0, 10) };
  const onComplete = (rows) => rows.forEach(visit);
  let rowStart = 0;
  for (const group of metadata.row_groups) {
    const rowEnd = rowStart + Number(group.num_rows);
    await parquetRead({ file, metadata, columns, parsers, rowStart, rowEnd, onComplete });
    rowStart = rowEnd;
  }
}
