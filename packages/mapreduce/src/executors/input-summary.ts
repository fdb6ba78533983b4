import { messageOf } from "@quorate/runtime/options/internal";
import type { Input, Split } from "../input/input.ts";
import { STANDARD_INPUT } from "../input/input-files.ts";
import type { Job } from "../job/job.ts";
import { RecordView } from "../job/record-view.ts";
import type { JobPlan } from "./job-plan.ts";

/** A summary of one input that a job is about to read. */
export interface InputSummary {
  /** The number of non-empty files, or of named splits for a custom input. */
  readonly files: number;
  /** The first file. `-` is standard input. */
  readonly first: string | undefined;
  /** The stored size, before decompression. `undefined` if the input does not report it. */
  readonly bytes: number | undefined;
  /** A human-readable description of the format, columns and first record. */
  readonly lines: readonly string[];
}

interface Reading {
  readonly maxRecordBytes: number;
  readonly signal?: AbortSignal | undefined;
}

/** Inspects the start of each input. Errors are ignored here, because the tasks report them. */
export async function inputSummaries(
  job: Job,
  maps: JobPlan["maps"],
  reading: Reading,
): Promise<readonly InputSummary[]> {
  const summaries: InputSummary[] = [];
  for (const [source, { input }] of job.sources.entries()) {
    const tasks = maps.filter((map) => map.source === source).map(({ split }) => split);
    const splits = tasks.flatMap((split) => [split, ...(split.more ?? [])]);
    summaries.push({
      files: new Set(splits.map(({ file }) => file)).size,
      first: splits[0]?.file,
      bytes: bytesOf(splits),
      lines: await linesOf(input, tasks, reading),
    });
  }
  return summaries;
}

function bytesOf(splits: readonly Split[]): number | undefined {
  let total = 0;
  for (const { bytes } of splits) {
    if (bytes === undefined) return undefined;
    total += bytes;
  }
  return total;
}

async function linesOf(
  input: Input,
  tasks: readonly Split[],
  reading: Reading,
): Promise<readonly string[]> {
  const [first] = tasks;
  if (!first) return [];
  try {
    const format = (await input.describe?.(first)) ?? formatOf(input);
    return [...format, ...(await firstRecord(input, tasks, reading))];
  } catch {
    return formatOf(input);
  }
}

function formatOf({ csv }: Input): readonly string[] {
  if (!csv) return [];
  const header = csv.header ? "" : ", no header line";
  return [`CSV, delimiter ${JSON.stringify(csv.delimiter)}${header}`];
}

/**
 * Skips a split that can be read only once or has no known size, because reading it may take
 * minutes or consume records from a queue.
 */
async function firstRecord(
  input: Input,
  tasks: readonly Split[],
  { maxRecordBytes, signal }: Reading,
): Promise<readonly string[]> {
  const options = { maxRecordBytes, onTooLarge: () => {}, ...(signal && { signal }) };
  for (const split of tasks) {
    if (split.once || split.bytes === undefined || split.file === STANDARD_INPUT) return [];
    for await (const batch of input.read(split, options)) {
      if (batch.count === 0) continue;
      const record = new RecordView(split.file);
      record.useBatch(batch);
      record.moveTo(0);
      return input.csv ? describeCsv(record, batch.csv?.columns) : describeText(record);
    }
  }
  return tasks.length > 0 ? ["no records"] : [];
}

function describeCsv(
  record: RecordView,
  columns: readonly string[] | undefined,
): readonly string[] {
  const names = columns ? [`${columns.length} columns: ${shortened(columns.join(" | "))}`] : [];
  try {
    const fields = record.csv();
    return [...names, `first record, ${fields.length} fields: ${shortened(fields.join(" | "))}`];
  } catch (error) {
    return [...names, messageOf(error)];
  }
}

function describeText(record: RecordView): readonly string[] {
  try {
    return [`first record: ${shortened(record.text())}`];
  } catch {
    return [`not text; the first record has ${record.end - record.start} bytes`];
  }
}

const MAX_CHARACTERS = 200;

/** Truncates the text, and replaces control characters that a terminal would interpret. */
function shortened(text: string): string {
  const start = text.slice(0, MAX_CHARACTERS).replace(/\p{Cc}/gu, " ");
  return text.length > MAX_CHARACTERS ? `${start}…` : start;
}
