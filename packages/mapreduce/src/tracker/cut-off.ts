import type { WorkerState } from "./tracker-state.ts";

/** A worker is excluded after causing this many map reruns. One may be a transient fault. */
const EXCLUSION_THRESHOLD = 2;

/** Records that a fetch between two workers failed. */
export function recordUnreachable(
  workers: readonly WorkerState[],
  one: string,
  other: string,
): void {
  if (one === other) return;
  for (const { id, apartFrom } of workers) {
    const from = id === one ? other : id === other ? one : undefined;
    if (from !== undefined && !apartFrom.includes(from)) apartFrom.push(from);
  }
}

/**
 * Assigns the blame for a map that is rerun because `fetcher` could not fetch it from `source`.
 *
 * Two workers that can reach the master but not each other would rerun each other's maps
 * indefinitely. The one with more unreachable peers is therefore excluded, unless no other healthy
 * worker remains. Returns the worker if this call excluded it.
 */
export function cutOff(
  workers: readonly WorkerState[],
  fetcher: string,
  source: string,
): WorkerState | undefined {
  const [suspect] = [source, fetcher]
    .flatMap((id) => workers.find((worker) => worker.id === id) ?? [])
    .toSorted((one, other) => other.apartFrom.length - one.apartFrom.length);
  if (!suspect || ++suspect.suspected < EXCLUSION_THRESHOLD || suspect.isCutOff) return undefined;
  if (!workers.some((other) => other !== suspect && isHealthy(other))) return undefined;
  suspect.isCutOff = true;
  return suspect;
}

/** Whether the worker is neither missing nor excluded. */
export function isHealthy({ isMissing, isCutOff }: WorkerState): boolean {
  return !isMissing && !isCutOff;
}
