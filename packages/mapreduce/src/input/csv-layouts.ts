import { MapReduceError } from "../mapreduce-error.ts";
import { warnOnce } from "../warn-once.ts";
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
 * Checks that the rows of all CSV files can be copied to one output. Columns that are only renamed,
 * added or removed cause a warning, because the rows may still line up.
 *
 * @throws {MapReduceError} `invalid-input` if two files differ in delimiter or column order.
 */
export async function checkCsvLayouts(
  input: Input,
  splits: readonly Split[],
  reading: Reading,
): Promise<void> {
  if (!input.csv || !input.paths || splits.every(({ file }) => file === splits[0]!.file)) return;
  let first: Layout | undefined;
  let lastFile: string | undefined;
  let hasWarned = false;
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
    const changed = layout.columns.filter((name, index) => name !== columns[index]);
    if (changed.length === 0 && layout.columns.length === columns.length) continue;
    const problem = `${files} have the columns ${both(columns, layout.columns)}`;
    if (changed.some((name) => name !== "" && columns.includes(name))) reject(problem);
    if (!hasWarned) warnOnce(input, "QUORATE_JOB_MISTAKE", `${problem}; the job mixes their rows`);
    hasWarned = true;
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
    `${problem}, and the job would mix their rows; convert them to one layout with defineMapJob ` +
      "and csvOutput, or read them with textLines",
  );
}
