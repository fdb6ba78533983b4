import type { JobCounts } from "./job-lookup.ts";

export interface Scope {
  readonly topic: string;
  readonly group: string;
}

/** The job counts of the whole queue. */
export interface Census {
  readonly atMs: number;
  readonly groups: readonly (readonly [Scope, JobCounts])[];
  readonly uncountedGroups: number;
  /** Unresolved dead letters, by the topic of their jobs. */
  readonly deadLetters: ReadonlyMap<string, number>;
}

/** The source of the counts for each result of a node's `metrics()`. */
export const CENSUS_SOURCES: WeakMap<object, { latest(): Census | undefined }> = new WeakMap();

/**
 * Returns the job counts that belong to a node's `metrics()`, and starts the next count if it is due.
 *
 * @returns `undefined` unless the node is the leader and has finished a count.
 */
export function censusOf(metrics: object): Census | undefined {
  return CENSUS_SOURCES.get(metrics)?.latest();
}
