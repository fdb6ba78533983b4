import type { Input } from "../input/input.ts";
import type { Output } from "../output/output.ts";
import type { JobDefinition, MapFunction } from "./define-job.ts";
import type { MapJobDefinition, RecordMapFunction } from "./define-map-job.ts";

/** A validated job, returned by `defineJob` or `defineMapJob`. */
export type Job = ReduceJob | MapJob;

/** A job with a reduce phase. The type parameters of its definition are erased. */
export interface ReduceJob extends Omit<
  JobDefinition<unknown, unknown, unknown, unknown>,
  "input" | "map"
> {
  readonly kind: "reduce";
  /**
   * Marks a job that writes its input records unchanged, so its CSV files must have one layout.
   *
   * @internal
   */
  readonly copiesRecords?: true;
  readonly sources: readonly JobSource<MapFunction<unknown, unknown, unknown>>[];
}

/** A map-only job. */
export interface MapJob {
  readonly kind: "map";
  /**
   * Marks a job that writes its input records unchanged, so its CSV files must have one layout.
   *
   * @internal
   */
  readonly copiesRecords?: true;
  readonly name: string;
  readonly setup?: MapJobDefinition<unknown, unknown>["setup"];
  readonly sources: readonly JobSource<RecordMapFunction<unknown, unknown>>[];
  readonly output: Output<unknown>;
}

export interface JobSource<M> {
  readonly input: Input;
  readonly map: M;
}

export function isJob(value: unknown): value is Job {
  return typeof value === "object" && value !== null && jobs.has(value);
}

const jobs = new WeakSet<object>();

/** Freezes a job and registers it, so that `isJob` recognizes it. */
export function marked<J extends Job>(job: J): J {
  jobs.add(job);
  return Object.freeze(job);
}
