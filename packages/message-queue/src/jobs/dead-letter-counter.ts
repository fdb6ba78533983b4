import type { Broker } from "../broker.ts";
import { failureOf } from "../client/dead-letter-records.ts";
import {
  isNamed,
  nextUnresolved,
  type OffsetRange,
  resolvedDeadLetters,
} from "../core/dead-letters.ts";
import { type Partition, type PartitionKey, stableOf } from "../core/state.ts";
import { QueueError } from "../queue-error.ts";
import { committedRecords } from "../records.ts";
import type { Census } from "./census.ts";

const PAGE_BYTES = 256 * 1_024;
/** Pages read per partition in one count. The next count continues from there. */
const MAX_PAGES = 32;

/** The progress in one partition. It is valid until messages are removed or resolved. */
interface Scan {
  /** The partition's start and its number of resolved letters. A change invalidates the scan. */
  readonly version: string;
  /** The first offset that has not been read. */
  next: number;
  /** Unresolved letters before `next`, by the topic of their jobs. */
  readonly counts: Map<string, number>;
  /** The topic of the last counted letter's job. */
  lastOrigin?: string;
}

/**
 * Counts unresolved dead letters by the topic of their jobs. For a default topic, `TOPIC.dead`, the
 * count follows from the offsets. A topic that a worker has named can be shared by the jobs of
 * several topics, so its letters must be read: each records the topic of its job.
 */
export class DeadLetterCounter {
  readonly #broker: Broker;
  /** An entry is freed with its partition. */
  readonly #scans = new WeakMap<Partition, Scan>();

  constructor(broker: Broker) {
    this.#broker = broker;
  }

  async count(): Promise<Census["deadLetters"]> {
    const totals = new Map<string, { count: number; topics: string[] }>();
    for (const [key, partition] of this.#broker.state.partitions) {
      for (const [origin, count] of await this.#countIn(key, partition)) {
        const total = totals.getOrInsert(origin, { count: 0, topics: [] });
        total.count += count;
        if (!total.topics.includes(partition.topic)) total.topics.push(partition.topic);
      }
    }
    return totals;
  }

  async #countIn(key: PartitionKey, partition: Partition): Promise<[string, number][]> {
    const { start } = partition;
    const end = stableOf(partition);
    const { state } = this.#broker;
    const [, defaultOrigin] = /^(.+)\.dead$/.exec(partition.topic) ?? [];
    const mustRead = isNamed(state, key);
    if (!mustRead && defaultOrigin === undefined) return [];
    const resolved = resolvedDeadLetters(state, { key });
    const unresolvedFrom = (offset: number): number => end - offset - lengthFrom(offset, resolved);
    if (unresolvedFrom(start) <= 0) return [];
    if (!mustRead) return [[defaultOrigin!, unresolvedFrom(start)]];
    const version = `${start}/${lengthFrom(start, resolved)}`;
    let scan = this.#scans.get(partition);
    if (scan?.version !== version) {
      scan = { version, next: nextUnresolved(resolved, start), counts: new Map() };
      this.#scans.set(partition, scan);
    }
    try {
      await this.#advance(key, scan, resolved, end);
    } catch (error) {
      // One unreadable or deleted topic must not hide the counts of the others.
      if (!(error instanceof QueueError)) throw error;
    }
    // Unread messages are assumed to be like the last letter, which keeps the total right.
    const unread = unresolvedFrom(scan.next);
    if (unread <= 0 || scan.lastOrigin === undefined) return [...scan.counts];
    return [...scan.counts, [scan.lastOrigin, unread]];
  }

  async #advance(
    key: PartitionKey,
    scan: Scan,
    resolved: readonly OffsetRange[],
    end: number,
  ): Promise<void> {
    for (let page = 0; page < MAX_PAGES && scan.next < end; page++) {
      const fetched = await this.#broker.fetch({ key, offset: scan.next, maxBytes: PAGE_BYTES });
      for (const record of committedRecords(fetched, scan.next)) {
        const origin = failureOf(record)?.origin.topic;
        if (!origin || nextUnresolved(resolved, record.offset) !== record.offset) continue;
        scan.counts.set(origin, (scan.counts.get(origin) ?? 0) + 1);
        scan.lastOrigin = origin;
      }
      scan.next = nextUnresolved(resolved, Math.max(fetched.start, fetched.next));
    }
  }
}

/** Returns the number of offsets from `offset` on that are in the ranges. */
function lengthFrom(offset: number, ranges: readonly OffsetRange[]): number {
  return ranges.reduce((sum, [first, end]) => sum + Math.max(0, end - Math.max(first, offset)), 0);
}
