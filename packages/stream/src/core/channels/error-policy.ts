import { messageOf } from "@quorate/runtime/options/internal";
import { formatValue } from "../../base/check-values.ts";
import { StreamError } from "../../base/stream-error.ts";
import type { Channel } from "./channel.ts";
import { describePlace } from "../../base/describe-place.ts";
import type { OnRecordError } from "./operator-input.ts";
import type { OutputTag } from "./output-tag.ts";
import type { ErrorPolicy, RecordLocation } from "./record-location.ts";

export interface ErrorPolicyContext {
  /** The ID of the operator. */
  readonly id: string;
  readonly policy: ErrorPolicy;
  readonly place: () => RecordLocation | undefined;
  readonly sideOutput: <T>(tag: OutputTag<T>) => Channel<T>;
  /** Counts a failed record. `tag` is the side output that receives it, if any. */
  readonly countFailed: (tag?: OutputTag<unknown>) => void;
}

/** Creates the handler that applies an operator's error policy to a failed record. */
export function onRecordError(context: ErrorPolicyContext): OnRecordError {
  const { id, policy, sideOutput, countFailed } = context;
  return (error, record, timestampMs) => {
    // A downstream operator with the policy "fail" threw this error.
    if (isFailure(error)) throw error;
    const place = context.place();
    // Unreadable or incompatible state is not the fault of the record.
    const isStateError = error instanceof StreamError && STATE_ERRORS.has(error.code);
    if (policy === "fail" || isStateError) throw recordFailed(id, error, place, record);
    if (policy === "skip") return countFailed();
    countFailed(policy.deadLetter);
    const letter = { record, timestampMs, operator: id, message: messageOf(error), place };
    sideOutput(policy.deadLetter).record(letter, timestampMs);
  };
}

/** Maximum length of a record in an error message. */
const MAX_RECORD_CHARACTERS = 200;

const STATE_ERRORS: ReadonlySet<string> = new Set(["state-failed", "incompatible-state"]);

/** Errors that already name the operator that failed. */
const failures = new WeakSet<object>();

/**
 * Wraps `cause` in an error that names the operator and the record's place, or shows the record if
 * its place is unknown. A `StreamError` keeps its code.
 */
export function recordFailed(
  id: string,
  cause: unknown,
  place: RecordLocation | undefined,
  record?: unknown,
): StreamError {
  if (isFailure(cause)) return cause;
  let where = "";
  if (place) where = ` at ${describePlace(place)}`;
  else if (record !== undefined) where = ` at the record ${truncate(formatValue(record))}`;
  const message = `${id} failed${where}: ${messageOf(cause)}`;
  const code = cause instanceof StreamError ? cause.code : "record-failed";
  const failure = new StreamError(code, message, { cause, place });
  failures.add(failure);
  return failure;
}

function isFailure(error: unknown): error is StreamError {
  return error instanceof StreamError && failures.has(error);
}

function truncate(text: string): string {
  return text.length > MAX_RECORD_CHARACTERS ? `${text.slice(0, MAX_RECORD_CHARACTERS)}…` : text;
}
