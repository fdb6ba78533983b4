import { isUtf8 } from "node:buffer";
import { emitWarning } from "@quorate/runtime/internal";
import type { RecordView } from "../job/record-view.ts";
import { MapReduceError, type RecordLocation } from "../mapreduce-error.ts";
import { s3PathOf } from "../s3/buckets.ts";
import type { BadRecord } from "../task-report.ts";
import { mapFailure } from "./task-error.ts";
import { type Disk, writeSynced } from "../disk/disk.ts";
import type { OutputCommitter } from "../output/committer.ts";

/** The number of bytes retained from the start of each bad record. */
const SAMPLE_BYTES = 1_024;
/** Further bad records are only counted, because a report is sent as one message. */
const MAX_RETAINED = 1_000;

/** Collects the bad records of a task, up to a limit. */
export class BadRecords {
  readonly #limit: number;
  readonly kept: BadRecord[] = [];
  count = 0;
  /** How many of them the input skipped because they exceed `maxRecordBytes`. */
  tooLargeCount = 0;

  constructor(limit: number) {
    this.#limit = limit;
  }

  get areAllowed(): boolean {
    return this.#limit > 0;
  }

  /** @throws {MapReduceError} If the limit is exceeded. */
  setAside(
    error: unknown,
    record: Pick<RecordView, "bytes" | "start" | "end" | "exactPlace">,
  ): void {
    const { bytes, start, end, exactPlace: place } = record;
    const failure = mapFailure(error, place);
    this.#count(failure);
    const sample = bytes.subarray(start, Math.min(end, start + SAMPLE_BYTES));
    const text = Buffer.from(sample);
    this.#keep({
      ...place,
      error: failure.message,
      ...(isUtf8(sample) ? { text: text.toString() } : { base64: text.toString("base64") }),
    });
  }

  /** Counts a record that the input skipped for its size. Throws if the limit is exceeded. */
  tooLarge(place: RecordLocation, bytes: number): void {
    this.tooLargeCount++;
    const message = `a record of ${bytes} bytes is larger than maxRecordBytes`;
    this.#count(new MapReduceError("record-too-large", message, { place }));
    this.#keep({ ...place, error: message });
  }

  #count(failure: MapReduceError): void {
    this.count++;
    if (this.count <= this.#limit) return;
    if (this.#limit === 0) throw failure;
    throw new MapReduceError(
      failure.code,
      `more than ${this.#limit} bad records, the last one: ${failure.message}`,
      { cause: failure },
    );
  }

  #keep(record: BadRecord): void {
    if (this.kept.length < MAX_RETAINED) this.kept.push(record);
  }
}

/** Returns the job's error if its tasks together have skipped more than `limit` records. */
export function tooManyBadRecords(skipped: number, limit: number): MapReduceError | undefined {
  if (skipped <= limit) return undefined;
  return new MapReduceError(
    "bad-record",
    `${skipped} records are bad, and at most ${limit} may be`,
  );
}

/** Emits the process warning for a finished job that skipped records, which `file` lists. */
export function warnOfBadRecords(job: string, count: number, file: string): void {
  const records = count === 1 ? "1 bad record" : `${count} bad records`;
  emitWarning("QUORATE_BAD_RECORDS", `job "${job}" skipped ${records}; see ${file}`, {
    job,
    count,
  });
}

/**
 * Commits `_bad-records.jsonl` as an additional task of the output, if there are bad records.
 * Returns the resulting number of tasks.
 */
export function commitBadRecords(
  badRecords: readonly BadRecord[],
  tasks: number,
  committer: OutputCommitter,
  disk: Disk,
): number {
  if (badRecords.length === 0) return tasks;
  const id = { task: tasks, attempt: 0 };
  const lines = badRecords.map((each) => `${JSON.stringify(each)}\n`);
  writeSynced(disk, `${committer.makeAttemptDirectory(id)}/_bad-records.jsonl`, lines.join(""));
  committer.commitTask(id);
  return tasks + 1;
}

/** Where a finished job lists its skipped records. In S3, the name includes the run's ID. */
export function badRecordsPath(output: string): string {
  return `${output}/_bad-records${s3PathOf(output) ? "-*" : ""}.jsonl`;
}
