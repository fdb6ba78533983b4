import type { Row } from "./row.ts";
import type { Moment } from "./timer-heap.ts";

/** The clock of a timer or window: the watermark (`"event"`) or the machine's (`"processing"`). */
export type TimeDomain = "event" | "processing";

/** Distinguishes the timers of one key's windows and expiring states. */
export type Namespace = number | string;

/** A timer. Each key has at most one per time, domain and namespace. */
export class KeyTimer<K> {
  readonly key: K;
  /** The key's row while it is in memory, which saves a lookup when the timer fires. */
  row: Row<K> | undefined = undefined;
  readonly domain: TimeDomain;
  readonly timeMs: number;
  readonly namespace: Namespace;
  /**
   * Makes timers with equal times fire in the order in which they were set, even after a restore.
   */
  readonly sequence: number;
  /** The position in the row's timer list. Maintained only while that list has an index. */
  place = -1;
  /** The heap entry that holds this timer while it is pending. */
  moment: Moment<K> | undefined = undefined;
  before: KeyTimer<K> | undefined = undefined;
  after: KeyTimer<K> | undefined = undefined;

  constructor(key: K, domain: TimeDomain, timeMs: number, namespace: Namespace, sequence: number) {
    this.key = key;
    this.domain = domain;
    this.timeMs = timeMs;
    this.namespace = namespace;
    this.sequence = sequence;
  }
}
