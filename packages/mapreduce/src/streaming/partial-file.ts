/**
 * Reads lines whose file starts elsewhere: a later split of a remote file, or a piece that Spark
 * or a shell passes to the mapper. Such CSV has no header, so its columns come from a setting:
 * `quorate.columns`, or `quorate.columns.N` for source N.
 */
import { chunkSource, csvColumnNames, csvSplitter, readBatches } from "@quorate/records/internal";
import { csvFields } from "@quorate/records";
import { messageOf } from "@quorate/runtime/options/internal";
import type { CsvFormat, CsvLines, Input, RecordBatch } from "../input/input.ts";
import { MapReduceError } from "../mapreduce-error.ts";
import type { TaskInput } from "./task-input.ts";

const NO_COLUMNS =
  "this split does not contain the header; pass the header line with " +
  "--columns first,second or -D quorate.columns=first,second";

/** Returns the columns in the settings. Undefined if there are none or the input is not CSV. */
export function configuredColumns({ input, source, conf }: TaskInput): string[] | undefined {
  const setting = conf.get(`quorate.columns.${source}`) ?? conf.get("quorate.columns");
  if (setting === undefined || !input.csv) return undefined;
  try {
    return [...csvColumnNames(csvFields(setting, input.csv.delimiter))];
  } catch (cause) {
    const message = `quorate.columns is not a line of CSV: ${messageOf(cause)}`;
    throw new MapReduceError("invalid-job", message, { cause });
  }
}

/**
 * Reads the records of a part of a file. If the position in the file is unknown, a first line that
 * equals the columns is the header.
 */
export async function* readPartialFile(task: TaskInput): AsyncIterable<RecordBatch> {
  const { input, conf, stdin, options } = task;
  if (hasOtherEncoding(input)) {
    throw new MapReduceError(
      "invalid-job",
      `a part of a file must be UTF-8, but the input's encoding is ${input.lines!.encoding}; ` +
        "pass the whole file, without --columns",
    );
  }
  const columns = configuredColumns(task) ?? input.csv?.columns;
  const csv = input.csv && csvFormat(columns, input.csv);
  const batches = readBatches(chunkSource(stdin), {
    delimiter: input.csv?.multiline === false ? undefined : input.csv?.delimiter,
    escape: input.csv?.escape,
    skipsBlank: csv !== undefined || input.ofRecords?.isJson === true,
    maxRecordBytes: options.maxRecordBytes,
    onTooLarge: options.onTooLarge,
    offset: conf.inputStart ?? 0,
    line: Number.NaN,
  });
  let mayHaveHeader = conf.inputStart === undefined && input.csv?.header === true;
  for await (const batch of batches) {
    const skip = mayHaveHeader && startsWithHeader(batch, csv!) ? 1 : 0;
    mayHaveHeader = false;
    yield {
      ...batch,
      ...input.ofRecords,
      ...(csv && { csv }),
      starts: batch.starts.subarray(skip),
      ends: batch.ends.subarray(skip),
      count: batch.count - skip,
    };
  }
}

/**
 * Applies the configured columns to a file that is read from its start: they name the columns of a
 * file without a header, and must equal those of a file that has one.
 *
 * @throws {MapReduceError} `invalid-input` if the header differs.
 */
export async function* withColumns(
  batches: AsyncIterable<RecordBatch>,
  task: TaskInput,
): AsyncIterable<RecordBatch> {
  const columns = configuredColumns(task);
  for await (const batch of batches) {
    const { csv } = batch;
    if (!columns || !csv) yield batch;
    else if (!csv.columns) yield { ...batch, csv: { ...csv, columns } };
    else if (areEqual(csv.columns, columns)) yield batch;
    else {
      const message =
        `the header has the columns ${JSON.stringify(csv.columns)}, ` +
        `but quorate.columns is ${JSON.stringify(columns)}`;
      const place = { file: task.conf.inputFile, offset: 0 };
      throw new MapReduceError("invalid-input", message, { place });
    }
  }
}

/**
 * Fails the job if the file's delimiter is not the one that the later splits use.
 *
 * @param remedy An alternative to setting the delimiter, for the message.
 */
export async function* checkFirstSplit(
  batches: AsyncIterable<RecordBatch>,
  { input, conf }: TaskInput,
  remedy: string,
): AsyncIterable<RecordBatch> {
  const delimiter = input.csv?.delimiter;
  // The detected parser must split this line as the configured delimiter does. The space also
  // detects a delimiter that includes one, such as a comma and a space.
  const probe = `a${delimiter} b`;
  for await (const batch of batches) {
    if (batch.csv && !areEqual(batch.csv.fields(probe), csvFields(probe, delimiter!))) {
      throw new MapReduceError(
        "invalid-input",
        `the delimiter of ${conf.inputFile} is not ${JSON.stringify(delimiter)}, and its later ` +
          `splits cannot detect that; set the delimiter option, or ${remedy}`,
      );
    }
    yield batch;
  }
}

/** Whether the input has an `encoding` option other than UTF-8. */
export function hasOtherEncoding({ lines }: Input): boolean {
  return lines?.encoding !== undefined && new TextDecoder(lines.encoding).encoding !== "utf-8";
}

function csvFormat(columns: readonly string[] | undefined, csv: CsvLines): CsvFormat {
  return {
    columns,
    noColumns: NO_COLUMNS,
    fields: csvSplitter(csv.delimiter, csv.quoting, csv.escape),
  };
}

function startsWithHeader({ bytes, starts, ends }: RecordBatch, csv: CsvFormat): boolean {
  // TextDecoder removes a byte-order mark.
  const line = new TextDecoder().decode(bytes.subarray(starts[0], ends[0]));
  try {
    return areEqual(csvColumnNames(csv.fields(line)), csv.columns ?? []);
  } catch {
    return false; // The line is reported as a bad record when the job reads it.
  }
}

function areEqual(left: readonly string[], right: readonly string[]): boolean {
  return left.length === right.length && left.every((name, index) => name === right[index]);
}
