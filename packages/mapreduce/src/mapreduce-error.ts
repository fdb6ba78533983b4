import { QuorateError } from "@quorate/runtime/errors";
import { brandError, declareNoEffect } from "@quorate/runtime/errors/internal";
import { messageOf, Validator } from "@quorate/runtime/options/internal";

/**
 * The reason why a job failed:
 *
 * - `invalid-job`: the job definition or an option is invalid, the job's code has changed during
 *   the run, or it misuses `write` or `values`.
 * - `invalid-input`: an input is missing, unreadable or not in the expected format, such as a
 *   truncated gzip file or a header without the requested column. `place` has the location.
 * - `bad-record`: a record cannot be parsed (invalid UTF-8, malformed JSON), produced a value that
 *   its codec rejects (a string for a number), or made the job's code throw. `cause` has the
 *   original error and `place` the record's location.
 * - `record-too-large`: a record exceeds `maxRecordBytes`, or a pair exceeds an eighth of a task's
 *   memory.
 * - `no-space`: the disk is full. Nothing was committed.
 * - `output-exists`: the output directory exists, and `overwrite` is not set or does not apply.
 * - `output-failed`: the output could not be written or committed, or cannot represent a record.
 * - `task-failed`: a task failed on every allowed attempt, or once in a way that is not retried.
 *   `cause` has its last error.
 * - `worker-lost`: no workers of the cluster remain.
 * - `journal-failed`: this cluster master cannot continue, because it cannot write its journal or
 *   another master has taken over. The job is unfinished; start a master to resume it.
 * - `aborted`: the job's signal was aborted. Nothing was committed.
 */
export type MapReduceErrorCode =
  | "invalid-job"
  | "invalid-input"
  | "bad-record"
  | "record-too-large"
  | "no-space"
  | "output-exists"
  | "output-failed"
  | "task-failed"
  | "worker-lost"
  | "journal-failed"
  | "aborted";

/** The location of a record in the input. */
export interface RecordLocation {
  readonly file: string;
  /** Byte offset of the record in the file, after any decompression and conversion to UTF-8. */
  readonly offset: number;
  /** The 1-based line number, if known. */
  readonly line?: number;
}

/** The class of all errors that this package throws. */
export class MapReduceError extends QuorateError<MapReduceErrorCode> {
  static {
    brandError(this, "MapReduceError");
    // After the other codes, the commit may have started, or another master may still finish it.
    declareNoEffect(this, [
      "invalid-job",
      "invalid-input",
      "bad-record",
      "record-too-large",
      "output-exists",
    ]);
  }

  override readonly name = "MapReduceError";
  readonly place: RecordLocation | undefined;

  constructor(
    code: MapReduceErrorCode,
    message: string,
    options?: ErrorOptions & { readonly place?: RecordLocation | undefined },
  ) {
    const place = options?.place;
    const line = place?.line === undefined ? "" : `line ${place.line}, `;
    const where = place ? ` (${place.file}, ${line}byte ${place.offset})` : "";
    // A message copied from another error may already end with the location.
    super(code, message.endsWith(where) ? message : message + where, options);
    this.place = place;
  }
}

/** Validates options and arguments, and throws `invalid-job`. */
export const validate: Validator = new Validator(
  (message) => new MapReduceError("invalid-job", message),
);

/** Runs an option check of `@quorate/records`, and rethrows its error as `invalid-job`. */
export function checkJob(check: () => void): void {
  try {
    check();
  } catch (cause) {
    throw new MapReduceError("invalid-job", messageOf(cause), { cause });
  }
}
