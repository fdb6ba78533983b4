/** Options for slow start, which ramps up the weight of a new or recovered endpoint. */
export interface SlowStartOptions {
  /** Duration of the ramp, in ms. At least 1. */
  readonly windowMs: number;
  /** Shape of the ramp. 1 is linear, and higher values rise faster at first. @default 1 */
  readonly aggression?: number;
  /** The initial weight as a percentage of the full one, from 0.1 to 100. @default 10 */
  readonly minWeightPercent?: number;
}

/**
 * Returns the weight factor max(minimum, (t / window)^(1 / aggression)). As in Envoy, the elapsed
 * time t counts as at least one second.
 */
export function slowStartFactor(options: SlowStartOptions, elapsedMs: number): number {
  const { windowMs, aggression = 1, minWeightPercent = 10 } = options;
  if (elapsedMs >= windowMs) return 1;
  const share = Math.max(elapsedMs, 1_000) / windowMs;
  return Math.min(1, Math.max(minWeightPercent / 100, share ** (1 / aggression)));
}
