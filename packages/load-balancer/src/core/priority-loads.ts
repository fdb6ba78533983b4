/** The endpoint counts of one priority. */
export interface PriorityHealth {
  readonly healthy: number;
  readonly total: number;
}

/** The share of requests for one priority. */
export interface PriorityLoad {
  /** An integer percentage. The percentages of all priorities add up to about 100. */
  readonly percent: number;
  /** Whether the priority is in panic mode, and so also uses unhealthy endpoints. */
  readonly panic: boolean;
}

/**
 * Divides requests among priorities as Envoy does. A priority's health is `factor` × healthy /
 * total. With a health of at least 1, it takes all requests that earlier priorities left. If the
 * sum over all priorities is below 1, those under the panic threshold enter panic mode. If no
 * endpoint is healthy and panic mode is enabled, the first priority gets all requests.
 *
 * Source: Envoy's architecture overview, "Priority levels" and "Panic threshold".
 */
export function priorityLoads(
  priorities: readonly PriorityHealth[],
  factor: number,
  panicThresholdPercent: number,
): readonly PriorityLoad[] {
  const factorPercent = Math.round(factor * 100);
  // At least 1, so that one healthy endpoint among hundreds is not rounded away.
  const health = priorities.map(({ healthy, total }) =>
    healthy === 0 ? 0 : Math.max(1, Math.min(100, Math.floor((factorPercent * healthy) / total))),
  );
  const sum = Math.min(
    100,
    health.reduce((a, b) => a + b, 0),
  );
  const panics = priorities.map(
    ({ healthy, total }) =>
      total > 0 && sum < 100 && (100 * healthy) / total < panicThresholdPercent,
  );
  if (sum === 0) return noneHealthy(priorities, panics);
  let left = 100;
  return health.map((percent, at) => {
    const load = Math.min(left, Math.round((percent * 100) / sum));
    left -= load;
    return { percent: load, panic: panics[at] as boolean };
  });
}

function noneHealthy(
  priorities: readonly PriorityHealth[],
  panics: readonly boolean[],
): readonly PriorityLoad[] {
  const first = priorities.findIndex(({ total }) => total > 0);
  return priorities.map((_, at) => ({
    percent: at === first && panics[at] === true ? 100 : 0,
    panic: panics[at] as boolean,
  }));
}
