/**
 * One edge of a running pipeline, which an operator calls to send its output downstream. Records,
 * watermarks and barriers are method calls in a single order, so nothing is allocated, queued or
 * awaited between chained operators.
 *
 * See P. Carbone et al., "State Management in Apache Flink", VLDB 10(12), 2017, section 3.
 */
export interface Channel<T> {
  /** `timestampMs` is the event time, in milliseconds since any epoch. */
  record(value: T, timestampMs: number): void;
  /** Any later record with a timestamp of `ms` or less is late. Watermarks never decrease. */
  watermark(ms: number): void;
  /** Stops this input from holding back the reader's watermark, until its next watermark. */
  idle(): void;
  /** Checkpoint `checkpointId` covers everything before this call, and nothing after it. */
  barrier(checkpointId: number): void;
  /** Ends the input. Follows a watermark of `Infinity`, unless the run keeps its windows open. */
  end(): void;
}
