/**
 * Makes one table of Parquet files, as DuckDB does with `hive_partitioning` and `union_by_name`.
 * The table is determined once, when the input is split, so that all tasks agree on it.
 */
import { dirname, isAbsolute, relative } from "node:path";
import { columnIndex } from "@quorate/records/internal";
import { ParquetFile } from "@quorate/records/parquet/internal";
import { messageOf } from "@quorate/runtime/options/internal";
import { concurrently } from "../concurrently.ts";
import { inDfs } from "../disk/dfs-disk.ts";
import type { TableFiles } from "../input/file-input.ts";
import type { TablePart } from "../input/input.ts";
import { MapReduceError } from "../mapreduce-error.ts";
import { parsePartitions } from "../output/partitioned-directories.ts";
import { MAX_REQUESTS, s3PathOf } from "../s3/buckets.ts";
import { checkTableFormats } from "./table-formats.ts";

const INTEGER = /^(0|-?[1-9]\d*)$/;
const DATE = /^\d{4}-\d\d-\d\d$/;
/** Older versions of DuckDB wrote this for a null. It is one only among integers or dates. */
const NULL = /^null$/i;

/**
 * Returns, for each file, the values of the columns that it does not store: a partition, or null.
 *
 * @param selected The `columns` option.
 * @throws {MapReduceError} `invalid-input`
 */
export async function parquetTable(
  table: TableFiles,
  selected: readonly string[] | undefined,
): Promise<ReadonlyMap<string, TablePart>> {
  const { paths, files } = table;
  await checkTableFormats(table);
  const stored = await concurrently(files, MAX_REQUESTS, (file) =>
    table.read(file, ParquetFile.columnNames),
  );
  // The names in the working directory's path are not partitions of a relative path.
  const isRelative = !paths.some((path) => isAbsolute(path) || (inDfs(path) ?? s3PathOf(path)));
  const partitions = toJsonValues(
    files.map((file) => parsePartitions(dirname(isRelative ? relative(".", file) : file))),
  );
  const idOf = columnIds(stored);
  const names = new Map<string, string>();
  for (const name of [...stored.flat(), ...partitions.flatMap((each) => [...each.keys()])]) {
    names.getOrInsert(idOf(name), name);
  }
  const all = [...names.values()];
  const needed = files.length > 0 && selected ? select(all, selected) : all;

  return new Map(
    files.map((file, index) => {
      const own = stored[index]!;
      const ids = new Set(own.map(idOf));
      const values = new Map([...partitions[index]!].map(([name, json]) => [idOf(name), json]));
      const absent = needed.filter((name) => !ids.has(idOf(name)));
      const constants = absent.map((name) => [name, values.get(idOf(name)) ?? "null"] as const);
      // Splits are journaled, so they list the columns only if their order or case differs.
      const isSame = selected !== undefined || own.every((name, at) => name === all[at]);
      return [file, { constants, ...(!isSame && { columns: all }) }];
    }),
  );
}

function select(all: readonly string[], selected: readonly string[]): string[] {
  try {
    return [...new Set(selected.map((name) => all[columnIndex(all, name)]!))];
  } catch (cause) {
    throw new MapReduceError("invalid-input", messageOf(cause), { cause });
  }
}

/** Names that differ in case are one column, unless a single file has both. */
function columnIds(stored: readonly (readonly string[])[]): (name: string) => string {
  const exact = new Set<string>();
  for (const names of stored) {
    const seen = new Set<string>();
    for (const name of names.map((each) => each.toLowerCase())) {
      (seen.has(name) ? exact : seen).add(name);
    }
  }
  return (name) => (exact.has(name.toLowerCase()) ? name : name.toLowerCase());
}

/** A column's type depends on all its values, so `month=09` makes `month=10` a string too. */
function toJsonValues(
  partitions: readonly ReadonlyMap<string, string | null>[],
): ReadonlyMap<string, string>[] {
  const notIntegers = new Set<string>();
  const notDates = new Set<string>();
  const typed = new Set<string>();
  for (const [name, value] of partitions.flatMap((each) => [...each])) {
    if (value === null || NULL.test(value)) continue;
    typed.add(name);
    const isInteger = INTEGER.test(value) && BigInt.asIntN(64, BigInt(value)) === BigInt(value);
    if (!isInteger) notIntegers.add(name);
    if (!DATE.test(value)) notDates.add(name);
  }
  const toJson = (name: string, value: string | null): string => {
    const isText = !typed.has(name) || (notIntegers.has(name) && notDates.has(name));
    if (value === null || isText) return JSON.stringify(value);
    if (NULL.test(value)) return "null";
    return notIntegers.has(name) ? JSON.stringify(value) : value;
  };
  return partitions.map(
    (each) => new Map([...each].map(([name, value]) => [name, toJson(name, value)])),
  );
}
