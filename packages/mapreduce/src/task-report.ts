import type { MapReduceErrorCode, RecordLocation } from "./mapreduce-error.ts";

/** The result of an attempt. Plain data, because a cluster's workers send it as JSON. */
export interface TaskReport {
  readonly counters: Readonly<Record<string, number>>;
  readonly recordsIn: number;
  readonly recordsOut: number;
  readonly bytesIn: number;
  readonly bytesOut: number;
  readonly spills: number;
  /** The number of bad records that were skipped. */
  readonly skipped: number;
  /** The first 1,000 bad records. Absent if there are none. */
  readonly badRecords?: readonly BadRecord[];
  /** The columns of the output that none of the records had. @internal */
  readonly absentColumns?: readonly string[];
  /** The job's error, unless another task of the same function has output. @internal */
  readonly mistake?: string;
  /** The last lines that had no line end, of at most 1,000 files. @internal */
  readonly openLines?: readonly OpenLine[];
}

/** The end of a file that was read without a line end. */
export interface OpenLine {
  readonly file: string;
  readonly bytes: number;
  /** See `FileVersion.checksum`. */
  readonly checksum: number;
}

/** A skipped record, as written to `_bad-records.jsonl`. */
export interface BadRecord {
  readonly file: string;
  readonly offset: number;
  readonly error: string;
  /** The record's first bytes: in `text` if they are UTF-8, and otherwise in `base64`. */
  readonly text?: string;
  readonly base64?: string;
}

/** An error as plain data. */
export interface TaskError {
  readonly code: MapReduceErrorCode;
  readonly message: string;
  readonly place?: RecordLocation;
}
