/** Checks that Parquet files do not belong to a table whose metadata decides which rows exist. */
import { basename, dirname, resolve } from "node:path";
import type { TableFiles } from "../input/file-input.ts";
import { MapReduceError } from "../mapreduce-error.ts";
import { checkDeltaTable } from "./delta-table.ts";

/** The table metadata of Iceberg, which may be compressed. */
const ICEBERG_METADATA = /\.metadata\.json(\.gz)?$/;

/**
 * Files that are named individually are not checked, because their caller has chosen them.
 *
 * @throws {MapReduceError} `invalid-input`
 */
export async function checkTableFormats(table: TableFiles): Promise<void> {
  const named = new Set(table.paths.map((path) => resolve(path)));
  const files = table.files.filter((each) => !named.has(resolve(each)));
  const checked = new Set<string>();
  for (const file of files) {
    for (let at = dirname(file); !checked.has(at) && at !== "."; at = dirname(at)) {
      checked.add(at);
      if (table.exists(`${at}/_delta_log`)) await checkDeltaTable(table, at, files);
      if (table.exists(`${at}/.hoodie`)) throw unsupported(at, "a Hudi");
      if (isIcebergData(table, at)) throw unsupported(dirname(at), "an Iceberg");
    }
  }
}

function isIcebergData(table: TableFiles, directory: string): boolean {
  const metadata = `${dirname(directory)}/metadata`;
  if (basename(directory) !== "data" || !table.exists(metadata)) return false;
  return (
    table.isDirectory(metadata) && table.list(metadata).some((name) => ICEBERG_METADATA.test(name))
  );
}

function unsupported(root: string, format: string): MapReduceError {
  const message =
    `${root} is ${format} table, whose files may contain deleted and replaced rows. ` +
    "Export it, or pass the paths of its current files";
  return new MapReduceError("invalid-input", message);
}
