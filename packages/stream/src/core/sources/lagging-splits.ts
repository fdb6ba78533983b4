import { StreamError } from "../../base/stream-error.ts";
import { describeTime } from "../../base/warnings.ts";

/**
 * What one subtask has seen of a source's records behind the watermark that an earlier run left.
 * One subtask may read a record and another drop it, so only a checkpoint, which has the parts of
 * all, can tell whether a record was lost to the division into runs.
 */
export interface Lag {
  readonly source: string;
  /** The watermark that the earlier run left. */
  readonly watermarkMs: number;
  /** The oldest record behind that watermark that was in order within its own split. */
  oldest: { readonly split: string; readonly timestampMs: number } | undefined;
  /** The newest timestamp that an operator has dropped as late before it passed that watermark. */
  droppedMs: number;
}

/** @throws {StreamError} `invalid-record` if a record was late only because an earlier run ended. */
export function checkLags(lags: readonly Lag[]): void {
  for (const { source, watermarkMs, oldest } of lags) {
    if (!oldest) continue;
    if (!lags.some((lag) => lag.source === source && lag.droppedMs >= oldest.timestampMs)) continue;
    throw new StreamError(
      "invalid-record",
      `a record's time is ${describeTime(oldest.timestampMs)}, but an earlier run found no more ` +
        `records in ${oldest.split}, and other files moved the watermark to ` +
        `${describeTime(watermarkMs)}. Process all input again, with a source for each log or a ` +
        "bound that covers the delay between them. To drop such records as late, set " +
        `idleAfterMs on the source ${source}`,
    );
  }
}
