import { shown } from "../check-numbers.ts";
import { StreamError } from "../stream-error.ts";
import type { Channel } from "./channel.ts";
import type { OnRecordError } from "./operator-input.ts";
import type { OutputTag } from "./output-tag.ts";
import type { ErrorPolicy, RecordPlace } from "./record-place.ts";

export interface ErrorPolicyContext {
  /** Id of the operator. */
  readonly id: string;
  readonly policy: ErrorPolicy;
  readonly place: () => RecordPlace | undefined;
  readonly sideOutput: <T>(tag: OutputTag<T>) => Channel<T>;
  /** Counts a failed record. `tag` is the side output that receives it, if any. */
  readonly countFailed: (tag?: OutputTag<unknown>) => void;
}

/** What an operator's policy does about a record on which it threw. */
export function onRecordError(context: ErrorPolicyContext): OnRecordError {
  const { id, policy, sideOutput, countFailed } = context;
  return (error, record, timestampMs) => {
    // It failed further down the chain, where the policy was to fail.
    if (isFailure(error)) throw error;
    const place = context.place();
    // A state that could not be read, or is another version's, is not the record's fault.
    const isOfState = error instanceof StreamError && OF_STATE.has(error.code);
    if (policy === "fail" || isOfState) throw recordFailed(id, error, place, record);
    if (policy === "skip") return countFailed();
    countFailed(policy.deadLetter);
    const letter = { record, timestampMs, operator: id, message: messageOf(error), place };
    sideOutput(policy.deadLetter).record(letter, timestampMs);
  };
}

/** Letters of a record in a message. */
const MOST_OF_RECORD = 200;

const OF_STATE: ReadonlySet<string> = new Set(["state-failed", "incompatible-state"]);

/** Errors that say already which operator failed. */
const failures = new WeakSet<object>();

/**
 * `cause` with the operator and the place of the record, or, where that is not known, the record itself; an
 * error of this package keeps its code.
 */
export function recordFailed(
  id: string,
  cause: unknown,
  place: RecordPlace | undefined,
  record?: unknown,
): StreamError {
  if (isFailure(cause)) return cause;
  const where =
    place || record === undefined ? inWords(place) : ` at the record ${cut(shown(record))}`;
  const message = `${id} failed${where}: ${messageOf(cause)}`;
  const code = cause instanceof StreamError ? cause.code : "record-failed";
  const failure = new StreamError(code, message, { cause, place });
  failures.add(failure);
  return failure;
}

function isFailure(error: unknown): error is StreamError {
  return error instanceof StreamError && failures.has(error);
}

function inWords(place: RecordPlace | undefined): string {
  if (!place) return "";
  const { source, split, position, index } = place;
  const at = position === undefined ? "the start" : JSON.stringify(position);
  return ` at record ${index} after ${at} of ${source}${split && `, split ${split}`}`;
}

function cut(text: string): string {
  return text.length > MOST_OF_RECORD ? `${text.slice(0, MOST_OF_RECORD)}…` : text;
}

function messageOf(error: unknown): string {
  return error instanceof Error ? error.message : String(error);
}
