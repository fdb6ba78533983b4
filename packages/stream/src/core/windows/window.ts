/**
 * The time from `startMs`, inclusive, to `endMs`, exclusive. The windows of one key must
 * have different starts.
 */
export interface Window {
  readonly startMs: number;
  readonly endMs: number;
}

/** The last millisecond of a window. The window is complete when the watermark reaches it. */
export function lastMs({ endMs }: Window): number {
  return endMs - 1;
}

/**
 * Windows that only touch do not overlap. Otherwise the result would depend on whether the earlier
 * one had already been emitted, and so on the order of arrival.
 */
export function overlaps(one: Window, other: Window): boolean {
  return one.startMs < other.endMs && one.endMs > other.startMs;
}
