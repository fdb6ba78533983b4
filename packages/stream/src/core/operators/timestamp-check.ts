import { programError } from "../../base/check-results.ts";
import type { Channel } from "../channels/channel.ts";
import { Operator } from "./operator.ts";

/** The timestamp of a record that has none. It equals 0, but differs from a 0 that is assigned. */
export const MISSING_TIME = -0;

/** Fails the run if a record with `MISSING_TIME` reaches the operator `id`. */
export class TimestampCheck<T> extends Operator<T, T> {
  readonly #id: string;

  constructor(id: string, next: Channel<T>) {
    super(next);
    this.#id = id;
  }

  record(value: T, timestampMs: number): void {
    if (Object.is(timestampMs, MISSING_TIME)) {
      throw programError(
        this.#id,
        "it uses event time, but received a record without a timestamp; pass { watermarks: boundedDisorder(timestampOf, boundMs) } " +
          "to from(), or a timestamp to emit",
      );
    }
    this.next.record(value, timestampMs);
  }
}
