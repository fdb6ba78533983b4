/**
 * Returns the watermark to resume from, given the one in a checkpoint.
 *
 * A watermark of `Infinity` means that the input had ended, and every event-time timer has fired.
 * That holds only for the attempt that saw the end: a source that is opened again may have new
 * records, and all of them would be late. Event time therefore starts again. A source that has
 * nothing new ends again and repeats the infinite watermark. `ClosedTime` rejects the new records
 * that belong to a closed window.
 *
 * Event time also starts again at or beyond `horizonMs`, so that a wrong timestamp does not outlive
 * its correction.
 */
export function resumedWatermarkMs(checkpointedMs: number, horizonMs: number): number {
  return checkpointedMs >= horizonMs ? -Infinity : checkpointedMs;
}
