// Warnings about programs that probably give wrong results. They are not errors, because a correct
// program can do each of these things.
import { emitWarning } from "@quorate/runtime/internal";
import { messageOf } from "@quorate/runtime/options/internal";

export function warnQuietInput(source: string, split: string): void {
  emitWarning(
    "QUORATE_STREAM_QUIET_INPUT",
    `windows and joins wait for ${split && `split ${split} of `}source ${source}, which has no new ` +
      "records. To limit the wait, set idleAfterMs in its watermark options",
    { source, split },
  );
}

export function warnTableNotLoaded(id: string, source: string): void {
  emitWarning(
    "QUORATE_STREAM_EVENT_TIME",
    `${id} has waited a minute for the table ${source}, which has neither ended nor reported that ` +
      "it is loaded. If it never ends, pass { loadedAfterMs } to from(), so that a pause of that " +
      "length ends the wait, or let a custom source yield a batch with hasMore: false",
    { operator: id, source },
  );
}

export function warnNotCaughtUp(source: string, split: string): void {
  emitWarning(
    "QUORATE_STREAM_EVENT_TIME",
    `${split && `split ${split} of `}source ${source} has not reported for a minute that it is ` +
      "caught up, so its windows stay open despite followClock. Check for an outage or an open " +
      "transaction. A source that never sets caughtUpAtMs on a batch does not support followClock",
    { source, split },
  );
}

export function warnFutureTime(id: string, watermarkMs: number, maxAheadMs: number): void {
  emitWarning(
    "QUORATE_STREAM_EVENT_TIME",
    `a record of ${id} would advance the watermark to ${describeTime(watermarkMs)}, more than ` +
      `${maxAheadMs} ms ahead of the clock. Such records are processed but do not advance it; ` +
      "if their timestamps are right, raise maxAheadMs in the watermark options",
    { operator: id },
  );
}

export function warnOpenWindows(id: string, keys: number): void {
  emitWarning(
    "QUORATE_STREAM_OPEN_WINDOWS",
    `the input has ended, and ${id} keeps the windows of ${keys} ${keys === 1 ? "key" : "keys"} open ` +
      "for the next run. Set closeWindowsAtEnd to true to emit them, or to false if a run follows",
    { operator: id, keys },
  );
}

/** Formats a time as a UTC date, or as a number if no date can represent it. */
export function describeTime(ms: number): string {
  return new Date(ms).toJSON() ?? String(ms);
}

export function warnLateRejection(callback: string, error: unknown): void {
  emitWarning(
    "QUORATE_STREAM_CALLBACK",
    `${callback} rejected after the run had ended: ${messageOf(error)}`,
    { callback, err: error },
  );
}
