import { StreamError } from "../../base/stream-error.ts";
import { describeTime } from "../../base/warnings.ts";

/**
 * The event time for which an operator has emitted its final results, because the input had ended.
 * A later run cannot add a record to them, and would emit a second result with only that record.
 */
export class ClosedTime {
  /** The highest closed timestamp, of any key. Checkpoints store it. */
  throughMs: number = -Infinity;

  extend(ms: number): void {
    if (ms > this.throughMs && ms < Infinity) this.throughMs = ms;
  }

  /** @throws {StreamError} `invalid-record` if the timestamp is closed. */
  check(timestampMs: number): void {
    if (timestampMs > this.throughMs) return;
    throw new StreamError(
      "invalid-record",
      `the record's time is ${describeTime(timestampMs)}, but an earlier run has closed the ` +
        `windows up to ${describeTime(this.throughMs)} at the end of its input. Process all input ` +
        'again without closeWindowsAtEnd, or skip such records with onError("skip")',
    );
  }
}
