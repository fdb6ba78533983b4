import {
  describeMetrics,
  DurationHistogram,
  type MetricTable,
} from "@quorate/runtime/metrics/internal";
import type { Durations } from "@quorate/runtime/metrics";

/** The state of one `Locks`, and its counters since it was created. */
export interface LockMetrics {
  /** Locks that are held now. Each name of `mutexes` counts as one lock. */
  readonly held: number;
  /** Calls that are waiting for a lock now. */
  readonly waiting: number;
  readonly acquired: number;
  /** Waits that ended because `waitMs` elapsed. A call that does not wait never counts. */
  readonly timeouts: number;
  /** Locks that expired or were revoked while they were held. */
  readonly lost: number;
  /** Store requests that failed and were retried, other than renewals. */
  readonly retries: number;
  /** Time until a call acquired its lock or failed. */
  readonly waitDuration: Durations;
  /** Time from acquiring a lock until it was released or lost. */
  readonly holdDuration: Durations;
}

/** The state of one `Election` object. */
export interface ElectionMetrics {
  /** Whether a candidate of this object is the leader, as far as this process knows. */
  readonly isLeader: boolean;
}

const LOCK_METRICS: MetricTable<LockMetrics> = {
  held: ["gauge", "Locks that this process holds."],
  waiting: ["gauge", "Calls that are waiting for a lock."],
  acquired: ["counter", "Locks that were acquired."],
  timeouts: ["counter", "Waits that ended because waitMs elapsed."],
  lost: ["counter", "Locks that expired or were revoked while they were held."],
  retries: ["counter", "Store requests that failed and were retried."],
  waitDuration: ["histogram", "Time until a call acquired its lock or failed."],
  holdDuration: ["histogram", "Time from acquiring a lock until it was released or lost."],
};
const ELECTION_METRICS: MetricTable<ElectionMetrics> = {
  isLeader: ["gauge", "Whether this candidate is the leader."],
};

/** The counters behind `LockMetrics`. */
export class LockMeter {
  readonly waits: DurationHistogram = new DurationHistogram();
  readonly holds: DurationHistogram = new DurationHistogram();
  waiting = 0;
  acquired = 0;
  timeouts = 0;
  lost = 0;
  retries = 0;

  metrics(): LockMetrics {
    const { waiting, acquired, timeouts, lost, retries } = this;
    const waitDuration = this.waits.snapshot();
    const holdDuration = this.holds.snapshot();
    const held = acquired - holdDuration.count;
    return describeMetrics(
      { held, waiting, acquired, timeouts, lost, retries, waitDuration, holdDuration },
      (writer, metrics) => writer.table("quorate_lock", LOCK_METRICS, metrics),
    );
  }
}

export function electionMetrics(isLeader: boolean): ElectionMetrics {
  return describeMetrics({ isLeader }, (writer, metrics) =>
    writer.table("quorate_election", ELECTION_METRICS, metrics),
  );
}
