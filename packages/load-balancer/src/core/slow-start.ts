/** Options for slow start, which ramps up the weight of a new or recovered endpoint. */
export interface SlowStartOptions {
  /** Duration of the ramp, in ms. At least 1. */
  readonly windowMs: number;
}

const MIN_FACTOR = 0.1;

/**
 * Returns the weight factor, which rises linearly over the window. As in Envoy, the elapsed time
 * counts as at least one second.
 */
export function slowStartFactor({ windowMs }: SlowStartOptions, elapsedMs: number): number {
  if (elapsedMs >= windowMs) return 1;
  return Math.min(1, Math.max(MIN_FACTOR, Math.max(elapsedMs, 1_000) / windowMs));
}
