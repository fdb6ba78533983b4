import { messageOf, type Rule } from "@quorate/runtime/options/internal";
import { isFailure, recordFailed } from "../../base/record-failed.ts";
import type { RecordLocation } from "../../base/record-location.ts";
import { StreamError, validate } from "../../base/stream-error.ts";
import type { Channel } from "./channel.ts";
import type { OnRecordError } from "./operator-input.ts";
import { OUTPUT_TAG, type OutputTag } from "./output-tag.ts";

/** A record that an operator failed on. */
export interface DeadLetter<T = unknown> {
  readonly record: T;
  readonly timestampMs: number;
  /** The ID of the operator that failed. */
  readonly operator: string;
  readonly message: string;
  /**
   * The place of the source record that led to this one. It is `undefined` after an
   * exchange between subtasks.
   */
  readonly place: RecordLocation | undefined;
}

/**
 * How to handle a record on which an operator's function throws.
 *
 * - `"fail"`: the run fails with `record-failed`, and its restart strategy applies.
 * - `"skip"`: the record is dropped and counted.
 * - `deadLetter(tag)`: the record is counted and sent to that side output of the operator.
 *
 * State changes and output from before the error are not rolled back. An error in a timer always
 * fails the run.
 */
export type ErrorPolicy = "fail" | "skip" | { readonly deadLetter: OutputTag<DeadLetter> };

export const ERROR_POLICY: Rule = {
  expected: '"fail", "skip" or deadLetter(tag)',
  accepts: (value) =>
    value === "fail" ||
    value === "skip" ||
    OUTPUT_TAG.accepts((value as { deadLetter?: unknown } | undefined)?.deadLetter),
};

/** An error policy that sends failed records to the operator's side output `tag`. */
export function deadLetter<T>(tag: OutputTag<DeadLetter<T>>): ErrorPolicy {
  validate.argument("the tag of deadLetter", tag, OUTPUT_TAG);
  return { deadLetter: tag };
}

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

const STATE_ERRORS: ReadonlySet<string> = new Set(["state-failed", "incompatible-state"]);
