import type { Rule } from "@quorate/runtime/options/internal";
import { validate } from "../../base/stream-error.ts";
import { OUTPUT_TAG, type OutputTag } from "./output-tag.ts";

/** The place in a source from which a record was read. */
export interface RecordLocation {
  /** The ID of the source in the pipeline. */
  readonly source: string;
  readonly split: string;
  /**
   * The position before the record's batch, or `undefined` at the start of the split. Reading from
   * this position returns the record again.
   */
  readonly position: unknown;
  /** The zero-based index of the record among those read from `position`. */
  readonly index: number;
}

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
