import { is, type Rule } from "@quorate/runtime/options/internal";
import { MapReduceError, validate } from "../mapreduce-error.ts";
import { SYNC_FUNCTION } from "./check-job.ts";
import { isJob, type Job } from "./job.ts";
import { repetitionOf } from "./repeat.ts";

/** Jobs that run in sequence, each reading the output of the previous one. */
export interface Chain {
  readonly kind: "chain";
  readonly name: string;
  readonly first: Job;
  /** Each function receives the previous job's output directory and returns the next job. */
  readonly next: readonly ((previous: string) => Job)[];
}

/**
 * Defines jobs that run in sequence. Each intermediate result goes to a temporary directory, which
 * is removed after the next job has read it. The last job writes the chain's output. To run a step
 * several times, see `repeatStep`.
 *
 * @example
 * ```ts
 * const chain = defineChain("top words", countWords, (counts) =>
 *   defineJob({ input: jsonLines(counts), … }),
 * );
 * ```
 * @throws {MapReduceError} `invalid-job`.
 */
export function defineChain(
  name: string,
  first: Job,
  ...next: readonly ((previous: string) => Job)[]
): Chain {
  validate.argument("name", name, is.nonEmptyString);
  validate.argument("the first step of a chain", first, JOB);
  for (const step of next) validate.argument("a later step of a chain", step, STEP);
  if (repetitionOf(next.at(-1))) {
    const message = `chain "${name}" ends with repeatStep; add a step that writes its result`;
    throw new MapReduceError("invalid-job", message);
  }
  const chain: Chain = Object.freeze({ kind: "chain", name, first, next });
  chains.add(chain);
  return chain;
}

const JOB: Rule = { expected: "the result of defineJob or defineMapJob", accepts: isJob };
const STEP: Rule = { ...SYNC_FUNCTION, expected: "a function: (previous) => defineJob({ … })" };

const chains = new WeakSet<object>();

export function isChain(value: unknown): value is Chain {
  return typeof value === "object" && value !== null && chains.has(value);
}
