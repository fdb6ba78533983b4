import { QuorateError } from "@quorate/runtime/errors";
import { brandError, declareNoEffect, markNotApplied } from "@quorate/runtime/errors/internal";
import { Validator } from "@quorate/runtime/options/internal";
import type { RecordLocation } from "./record-location.ts";

/**
 * The reason why a call or a run failed. The list is closed, so a `switch` can be exhaustive.
 *
 * - `invalid-option`: an option or argument has the wrong type or range. The message names it.
 * - `invalid-graph`: the pipeline has no source, two operators have the same ID, streams of
 *   different pipelines are combined, a window has no event time or can never emit, or a source
 *   would read the files of a sink.
 * - `invalid-timestamp`: an event time, watermark or timer is not a number, but for example a
 *   string, a `Date` or `NaN`. The message shows the value, and `place` locates the record.
 * - `record-failed`: an operator's function threw or returned an invalid value, such as an invalid
 *   key. The message names the operator, and `place` locates the record.
 * - `window-too-large`: a window that stores its elements reached `maxElements`. The message names
 *   the operator, window and key. Raise the limit, or aggregate.
 * - `timeout`: the last attempt of an asynchronous call exceeded `timeoutMs`, or `stop()` exceeded
 *   `stopTimeoutMs`.
 * - `source-failed`, `sink-failed`: a source failed to read, or a sink failed to write or prepare.
 *   The message names it.
 * - `commit-failed`: a sink could not commit a transaction of a stored checkpoint. Nothing is lost,
 *   because the next start commits it. The message names the sink and the transaction.
 * - `checkpoint-failed`: a checkpoint could not be stored, or timed out.
 * - `damaged-checkpoint`: a stored checkpoint is corrupt, and using an older one would repeat
 *   output that sinks have committed. The message names the file.
 * - `incompatible-state`: a checkpoint does not match the pipeline, or is older than the output of
 *   a sink. The message names the operator.
 * - `state-failed`: state could not be read, written or encoded. The message names the file or key.
 *   A restart rebuilds the state on disk from the checkpoint.
 * - `invalid-record`: a source could not decode a record, or a sink could not encode one. A run
 *   reports it as the `cause` of `source-failed` or `sink-failed`. It is also the code for a record
 *   whose window an earlier run has closed.
 * - `position-lost`: the data after a saved position was deleted, truncated or replaced.
 * - `transaction-lost`: a transaction that a checkpoint recorded can no longer be committed, or a
 *   sink's store has lost it.
 * - `in-use`: another run uses the same checkpoint directory. The message names its process. Stop
 *   that run, or use a separate directory.
 * - `fenced`: another run of the same program has taken over, and this one can no longer write.
 * - `unavailable`: a connector's server did not respond, or rejected the request. See `cause`.
 * - `restarts-exhausted`: the restart strategy allows no more restarts. `cause` is
 *   the last failure.
 * - `worker-failed`: a thread exited unexpectedly, or could not load the program.
 * - `closed`: the run has ended.
 */
export type StreamErrorCode =
  | "invalid-option"
  | "invalid-graph"
  | "invalid-timestamp"
  | "record-failed"
  | "window-too-large"
  | "timeout"
  | "source-failed"
  | "sink-failed"
  | "commit-failed"
  | "checkpoint-failed"
  | "damaged-checkpoint"
  | "incompatible-state"
  | "state-failed"
  | "invalid-record"
  | "position-lost"
  | "transaction-lost"
  | "in-use"
  | "fenced"
  | "unavailable"
  | "restarts-exhausted"
  | "worker-failed"
  | "closed";

export interface StreamErrorOptions extends ErrorOptions {
  readonly place?: RecordLocation | undefined;
}

/** The error class of this package. */
export class StreamError extends QuorateError<StreamErrorCode> {
  static {
    brandError(this, "StreamError");
    // A run can fail with any code after it has written output.
    declareNoEffect(this, []);
  }

  override readonly name = "StreamError";
  /**
   * Where the failed record was read, if that is known.
   *
   * In messages such as "record 3 after line 5000", records are counted from 1. Headers, blank
   * lines and invalid records are not counted.
   */
  readonly place: RecordLocation | undefined;

  constructor(code: StreamErrorCode, message: string, options: StreamErrorOptions = {}) {
    super(code, message, options);
    this.place = options.place;
  }
}

/** Validates options and arguments, and throws `invalid-option`. */
export const validate: Validator = new Validator((message) =>
  markNotApplied(new StreamError("invalid-option", message)),
);
