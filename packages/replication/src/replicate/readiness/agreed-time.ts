/** A clock that is further from the others than this is reported and not used. */
export const MAX_SKEW_MS: number = 1_000;
/** Slow responses cannot explain a larger gap between the time in the log and a clock. */
export const MAX_LOG_LEAD_MS: number = 15_000;

/**
 * Chooses the time for a call: this node's own, unless that is far from the median of all clocks.
 *
 * Of two medians the earlier one counts, because a time that is too late cannot be taken back. The
 * exception is a clock that is behind `logMs`, the latest time in the log.
 */
export function agreedTime(ownMs: number, othersMs: readonly number[], logMs: number): number {
  const sorted = [ownMs, ...othersMs].sort((a, b) => a - b);
  const earlier = sorted[Math.floor((sorted.length - 1) / 2)]!;
  const later = sorted[Math.floor(sorted.length / 2)]!;
  const median = earlier < logMs - MAX_LOG_LEAD_MS ? later : earlier;
  return Math.abs(ownMs - median) <= MAX_SKEW_MS ? ownMs : median;
}
