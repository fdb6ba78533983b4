import type { Broker } from "../broker.ts";
import { failureOf } from "../client/dead-letter-records.ts";
import { nextUnresolved, type OffsetRange, resolvedDeadLetters } from "../core/dead-letters.ts";
import { type Partition, type PartitionKey, stableOf } from "../core/state.ts";
import { QueueError } from "../queue-error.ts";
import { committedRecords } from "../records.ts";
import type { Census } from "./census.ts";

const PAGE_BYTES = 256 * 1_024;
/** Per partition and count. The next count continues from there. */
const MAX_PAGES = 32;

/** The progress in one partition. It is valid until messages are removed or resolved. */
interface Scan {
  readonly version: string;
  holdsLetters?: boolean;
  next: number;
  /** Unresolved letters before `next`, by the topic of their jobs. */
  readonly counts: Map<string, number>;
  lastOrigin?: string;
}

/**
 * Counts unresolved dead letters by the topic of their jobs. Only the letters record that topic,
 * because workers can name any dead-letter topic, and can share it. A partition holds letters if its
 * topic's name ends with `.dead`, or if its first message is one.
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
        const total = totals.get(origin) ?? { count: 0, topics: [] };
        total.count += count;
        if (!total.topics.includes(partition.topic)) total.topics.push(partition.topic);
        totals.set(origin, total);
      }
    }
    return totals;
  }

  async #countIn(key: PartitionKey, partition: Partition): Promise<[string, number][]> {
    const { start } = partition;
    const end = stableOf(partition);
    if (start === end) return [];
    const resolved = resolvedDeadLetters(this.#broker.state, { key });
    const version = `${start}/${lengthFrom(start, resolved)}`;
    let scan = this.#scans.get(partition);
    if (scan?.version !== version) {
      scan = { version, next: nextUnresolved(resolved, start), counts: new Map() };
      this.#scans.set(partition, scan);
    }
    try {
      scan.holdsLetters ??= partition.topic.endsWith(".dead") || (await this.#isLetter(key, start));
      if (scan.holdsLetters) await this.#advance(key, scan, resolved, end);
    } catch (error) {
      // One unreadable or deleted topic must not hide the counts of the others.
      if (!(error instanceof QueueError)) throw error;
    }
    // Unread messages are assumed to be like the last letter, which keeps the total right.
    const unread = end - scan.next - lengthFrom(scan.next, resolved);
    if (unread <= 0 || scan.lastOrigin === undefined) return [...scan.counts];
    return [...scan.counts, [scan.lastOrigin, unread]];
  }

  async #isLetter(key: PartitionKey, offset: number): Promise<boolean> {
    const fetched = await this.#broker.fetch({ key, offset, maxBytes: 1 });
    const [first] = committedRecords(fetched, offset);
    return first !== undefined && failureOf(first) !== undefined;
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
