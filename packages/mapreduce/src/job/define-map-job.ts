import type { Input } from "../input/input.ts";
import { validate } from "../mapreduce-error.ts";
import type { Output } from "../output/output.ts";
import { checkedSources, JOB_RULES } from "./check-job.ts";
import type { InputRecord } from "./input-record.ts";
import { type Job, type MapJob, marked } from "./job.ts";
import type { TaskContext } from "./define-job.ts";

/**
 * A map-only job, for filters and conversions. Each map task writes one output part in input order,
 * and nothing is sorted or shuffled.
 */
export interface MapJobDefinition<R, S = undefined> {
  readonly name: string;
  /** One input, or several inputs that each have their own `map`. */
  readonly input: Input | readonly RecordSource<R, S>[];
  /** Loads side data once in each worker. */
  readonly setup?: () => S | Promise<S>;
  /** Called for each record of a split, in order. Omit it if each input has its own `map`. */
  readonly map?: RecordMapFunction<R, S>;
  readonly output: Output<R>;
}

export type RecordMapFunction<R, S = undefined> = (
  record: InputRecord,
  write: (record: R) => void,
  context: TaskContext<S>,
) => void;

export interface RecordSource<R, S = undefined> {
  readonly input: Input;
  readonly map: RecordMapFunction<R, S>;
}

/**
 * Validates a definition and returns a map-only job.
 *
 * @throws {MapReduceError} `invalid-job`.
 */
export function defineMapJob<R, S = undefined>(definition: MapJobDefinition<R, S>): Job {
  const { name, setup, input, map, output } = validate.options(
    "defineMapJob",
    definition,
    JOB_RULES,
  );
  const job = { kind: "map", name, setup, sources: checkedSources(input, map), output };
  return marked(job as unknown as MapJob);
}
