import { messageOf } from "@quorate/runtime/options/internal";
import { formatValue } from "./check-values.ts";
import { describePlace, type RecordLocation } from "./record-location.ts";
import { StreamError } from "./stream-error.ts";

/** Maximum length of a record in an error message. */
const MAX_RECORD_CHARACTERS = 200;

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

/** Whether `error` came from `recordFailed`. */
export function isFailure(error: unknown): error is StreamError {
  return error instanceof StreamError && failures.has(error);
}

function truncate(text: string): string {
  return text.length > MAX_RECORD_CHARACTERS ? `${text.slice(0, MAX_RECORD_CHARACTERS)}…` : text;
}
