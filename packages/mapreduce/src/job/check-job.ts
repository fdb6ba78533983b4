import { is, required, type Rule } from "@quorate/runtime/options/internal";
import type { Input } from "../input/input.ts";
import { MapReduceError, validate } from "../mapreduce-error.ts";
import type { JobSource } from "./job.ts";

type RequiredRule = Rule & { readonly required: true };

export const INPUT: RequiredRule = required(
  is.object('an input such as textLines("logs/*.txt")', ["splits", "read"]),
);
export const OUTPUT: Rule = is.object("an output such as textFiles()", ["open"]);

/**
 * The engine ignores what a job's functions return, so it would silently lose the work of an async
 * function or a generator.
 */
export const SYNC_FUNCTION: Rule = {
  expected: "a function that is neither async nor a generator (load data in setup)",
  accepts: (value) => Object.prototype.toString.call(value) === "[object Function]",
};

/** Rules for the keys that every kind of job has. `checkedSources` completes the checks. */
export const JOB_RULES: {
  readonly name: RequiredRule;
  readonly input: RequiredRule;
  readonly setup: Rule;
  readonly map: Rule;
  readonly output: RequiredRule;
} = {
  name: required(is.nonEmptyString),
  input: required(
    is.either(INPUT, { expected: "an array of { input, map }", accepts: Array.isArray }),
  ),
  setup: is.function,
  map: SYNC_FUNCTION,
  output: required(OUTPUT),
};

const SOURCE = is.options<JobSource<object>>({ input: INPUT, map: required(SYNC_FUNCTION) });

/** Normalizes one input with the job's `map`, or several inputs that each have their own. */
export function checkedSources<M>(
  input: Input | readonly JobSource<M>[],
  map: M | undefined,
): readonly JobSource<M>[] {
  if (!isList(input)) {
    if (map === undefined) invalid("a job with one input needs a map function");
    return [{ input, map }];
  }
  if (map !== undefined) invalid("remove the job's map: in a list, each input has its own");
  if (input.length === 0) invalid("input must not be an empty array");
  return input.map((source, index) => {
    validate.argument(`input[${index}]`, source, SOURCE);
    return { input: source.input, map: source.map };
  });
}

function isList<T>(input: Input | readonly T[]): input is readonly T[] {
  return Array.isArray(input);
}

export function invalid(message: string): never {
  throw new MapReduceError("invalid-job", message);
}
