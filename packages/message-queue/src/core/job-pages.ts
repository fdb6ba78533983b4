import type { JobState, PartitionKey, QueueState } from "./state.ts";

export interface JobPageRequest {
  readonly group: string;
  readonly key: PartitionKey;
  /** The lowest offset to return. */
  readonly from: number;
  readonly limit: number;
}

/**
 * Returns a group's unfinished jobs in a partition, sorted by offset. Paging by offset skips no job
 * when others finish between two pages.
 */
export function readJobs(
  state: QueueState,
  { group, key, from, limit }: JobPageRequest,
): (readonly [offset: number, state: JobState])[] {
  const jobs = state.groups.get(group)?.positions.get(key)?.jobs;
  if (!jobs) return [];
  const offsets = new Float64Array(jobs.size);
  let count = 0;
  for (const offset of jobs.keys()) if (offset >= from) offsets[count++] = offset;
  const page: (readonly [number, JobState])[] = [];
  for (const offset of offsets.subarray(0, count).toSorted().subarray(0, limit)) {
    const job = jobs.get(offset);
    if (job) page.push([offset, job]);
  }
  return page;
}
