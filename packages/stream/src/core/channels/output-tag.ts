import { is, type Rule } from "@quorate/runtime/options/internal";
import { validate } from "../../base/stream-error.ts";

/** The name and record type of an operator's side output. */
export interface OutputTag<T> {
  readonly name: string;
  /** Carries the record type. Never set at run time. */
  readonly record?: T;
}

export const OUTPUT_TAG: Rule = {
  expected: 'a tag such as outputTag("late")',
  accepts: (value) => typeof (value as OutputTag<unknown> | undefined)?.name === "string",
};

/** Creates a tag for a side output. Tags with the same name refer to the same output. */
export function outputTag<T>(name: string): OutputTag<T> {
  validate.argument("the name of an output tag", name, is.string);
  return { name };
}
