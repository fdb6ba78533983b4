import {
  describeMetrics,
  DurationHistogram,
  type MetricTable,
} from "@quorate/runtime/metrics/internal";
import type { Durations } from "@quorate/runtime/metrics";

/** A client's reads and writes since it was created. */
export interface KvClientMetrics {
  /** Calls that wait for a result. At `maxInflight`, further ones are queued. */
  readonly inFlight: number;
  /** Calls that have not been sent because of `maxInflight`. */
  readonly queued: number;
  /** Calls rejected because the queue was full, or because they timed out in it. */
  readonly overloaded: number;
  /** Reads that threw, unless their caller aborted them. */
  readonly failedReads: number;
  /** Writes that were sent or waited for a node, and ended as `rejected`. */
  readonly rejectedWrites: number;
  /** Writes that ended as `unknown`. */
  readonly unknownWrites: number;
  /** The time of each read, including its retries. */
  readonly read: Durations;
  /** The time of each write, including its retries. */
  readonly write: Durations;
}

const TABLE: MetricTable<KvClientMetrics> = {
  inFlight: ["gauge", "Calls that wait for a result."],
  queued: ["gauge", "Calls that have not been sent because of maxInflight."],
  overloaded: ["counter", "Calls rejected by the queue of unsent calls."],
  failedReads: ["counter", "Reads that threw."],
  rejectedWrites: ["counter", "Writes that ended as rejected."],
  unknownWrites: ["counter", "Writes that ended as unknown."],
  read: ["histogram", "Time of a read, including its retries."],
  write: ["histogram", "Time of a write, including its retries."],
};

export class CallCounters {
  overloaded = 0;
  failedReads = 0;
  rejectedWrites = 0;
  unknownWrites = 0;
  readonly read: DurationHistogram = new DurationHistogram();
  readonly write: DurationHistogram = new DurationHistogram();

  snapshot(inFlight: number, queued: number): KvClientMetrics {
    const durations = { read: this.read.snapshot(), write: this.write.snapshot() };
    const { overloaded, failedReads, rejectedWrites, unknownWrites } = this;
    return describeMetrics<KvClientMetrics>(
      { inFlight, queued, overloaded, failedReads, rejectedWrites, unknownWrites, ...durations },
      (writer, metrics) => writer.table("quorate_kv_client", TABLE, metrics),
    );
  }
}
