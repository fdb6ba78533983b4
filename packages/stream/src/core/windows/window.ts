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
