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
  /** By the topic of the jobs: its unresolved dead letters, if any, and the topics that hold them. */
  readonly deadLetters: ReadonlyMap<
    string,
    { readonly count: number; readonly topics: readonly string[] }
  >;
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
