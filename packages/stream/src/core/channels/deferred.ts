import type { OnRecordError } from "./operator-input.ts";

/** An operator that holds records until an asynchronous result arrives. */
export interface Deferred {
  /** Number of queued records and control events. */
  readonly size: number;
  /**
   * Emits completed records, and returns whether it emitted any. Called between batches while there
   * is no backpressure. It should stop when backpressure starts.
   *
   * @throws {StreamError} `record-failed`
   */
  flush(): boolean;
  /** Aborts the calls in flight, whose results are no longer needed. */
  close(): void;
}

/** Lets a `Deferred` operator control the job that drives it. */
export interface Deferral {
  /** Turns backpressure on the operator's input on or off. */
  hold(isOn: boolean): void;
  /** Requests a call of `flush`. */
  wake(): void;
  /** Applies the error policy to a failed record. Throws if the run must fail. */
  readonly failed: OnRecordError;
}
