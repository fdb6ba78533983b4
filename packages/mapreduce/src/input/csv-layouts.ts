import { isDeepStrictEqual } from "node:util";
import { MapReduceError } from "../mapreduce-error.ts";
import type { Input, Split } from "./input.ts";

interface Reading {
  readonly maxRecordBytes: number;
  readonly signal?: AbortSignal | undefined;
}

interface Layout {
  readonly file: string;
  /** In lower case. Empty if the file has no header. */
  readonly columns: readonly string[];
  /** Undefined for a file with one column, which fits any delimiter. */
  readonly delimiter: string | undefined;
}

/**
 * Checks that the rows of all CSV files can be copied to one output.
 *
 * @throws {MapReduceError} `invalid-input` if two files differ in delimiter or columns.
 */
export async function checkCsvLayouts(
  input: Input,
  splits: readonly Split[],
  reading: Reading,
): Promise<void> {
  if (!input.csv || !input.paths || splits.every(({ file }) => file === splits[0]!.file)) return;
  let first: Layout | undefined;
  let lastFile: string | undefined;
  for (const split of splits) {
    if (split.once || split.file === lastFile) continue;
    const layout = await readLayout(input, split, reading);
    if (!layout) continue;
    lastFile = split.file;
    first ??= layout;
    const { columns, delimiter } = first;
    const files = `${first.file} and ${layout.file}`;
    if (delimiter && layout.delimiter && delimiter !== layout.delimiter) {
      reject(`${files} have the delimiters ${both(delimiter, layout.delimiter)}`);
    }
    if (!isDeepStrictEqual(columns, layout.columns)) {
      reject(`${files} have the columns ${both(columns, layout.columns)}`);
    }
  }
}

/** Returns undefined if the split has no rows or is unreadable, which its task will report. */
async function readLayout(
  input: Input,
  split: Split,
  { maxRecordBytes, signal }: Reading,
): Promise<Layout | undefined> {
  const options = { maxRecordBytes, onTooLarge() {}, ...(signal && { signal }) };
  try {
    for await (const { csv, count } of input.read(split, options)) {
      if (!csv || count === 0) continue;
      const columns = csv.columns?.map((name) => name.toLowerCase()) ?? [];
      const delimiter = columns.length === 1 ? undefined : csv.delimiter;
      return { file: split.file, columns, delimiter };
    }
    return undefined;
  } catch {
    return undefined;
  }
}

function both(one: unknown, other: unknown): string {
  return `${JSON.stringify(one)} and ${JSON.stringify(other)}`;
}

function reject(problem: string): never {
  throw new MapReduceError(
    "invalid-input",
    `${problem}, and the job would mix their rows; if only the names differ, set columns and ` +
      "header: true, and otherwise convert the files to one layout with defineMapJob and csvOutput",
  );
}
