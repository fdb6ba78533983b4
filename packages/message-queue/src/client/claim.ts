import type { Lease } from "../core/positions.ts";
import type { StoredRecord } from "../core/record-batch.ts";
import { type PartitionKey, type Position, splitKey } from "../core/state.ts";
import { QueueError } from "../queue-error.ts";
import { committedRecords, recordsForGroup } from "../records.ts";
import type { LeaderLink } from "./leader-link.ts";
import { POLL_MS, type TopicWatcher } from "./topic-watcher.ts";
import type { Warn } from "./warnings.ts";

const PAGE_BYTES = 256 * 1_024;

/** Messages from an offset on, excluding those of aborted and open transactions. */
export interface Page {
  readonly records: readonly StoredRecord[];
  /** The offset at which the next page starts. */
  readonly next: number;
  /** The partition's first offset. If it is after the requested one, the page has no records. */
  readonly start: number;
  /** The offset up to which the partition can be read. */
  readonly stable: number;
  readonly end: number;
}

interface PageRequest {
  readonly key: PartitionKey;
  readonly offset: number;
  readonly maxBytes?: number;
  /** How long to wait if there is no message yet. @default 4_000 */
  readonly waitMs?: number;
}

/** Fetches and decodes one page of a partition. */
export async function readPage(
  link: LeaderLink,
  { key, offset, maxBytes = PAGE_BYTES, waitMs = POLL_MS }: PageRequest,
  options: Parameters<LeaderLink["call"]>[2],
): Promise<Page> {
  const fetched = await link.call("fetch", { key, offset, maxBytes, waitMs }, options);
  const { next, start, stable, end } = fetched;
  return { next, start, stable, end, records: committedRecords(fetched, offset) };
}

/** Returns the warning that these offsets were deleted before the group processed them. */
export function missedWarning(
  group: string,
  key: PartitionKey,
  first: number,
  last: number,
): Error {
  const offsets = `offsets ${first} to ${last} of partition ${splitKey(key)[1]}`;
  const message = `retention or a deletion has removed ${offsets} before the group ${JSON.stringify(group)} processed them`;
  return new QueueError("out-of-range", message);
}

interface ClaimDependencies {
  readonly link: LeaderLink;
  readonly watcher: TopicWatcher;
  /** Aborted to end the claim. */
  readonly controller: AbortController;
  readonly warn: Warn;
}

/** A subscriber's access to one partition, for the duration of one lease. */
export class Claim {
  readonly lease: Lease;
  readonly partition: number;
  /** The group's position at the start of the lease. */
  readonly position: Position;
  /** Aborts when the member must release the partition. */
  readonly signal: AbortSignal;
  readonly #dependencies: ClaimDependencies;
  /** Numbers the commits of this lease, so that the queue ignores a duplicate or overtaken one. */
  #changes = 0;

  constructor(lease: Lease, position: Position, dependencies: ClaimDependencies) {
    this.lease = lease;
    this.partition = splitKey(lease.key)[1];
    this.position = position;
    this.signal = dependencies.controller.signal;
    this.#dependencies = dependencies;
  }

  /** Ends the claim. The member takes the partition again if it is still assigned to it. */
  release(): void {
    this.#dependencies.controller.abort();
  }

  /**
   * Yields the messages from the group's position on, and waits for new ones.
   *
   * @throws {QueueError} `closed` when the signal aborts.
   */
  async *pages(): AsyncGenerator<Page> {
    const { link, watcher, warn } = this.#dependencies;
    const { key, group } = this.lease;
    const options = { signal: this.signal, timeoutMs: Infinity };
    let { offset } = this.position;
    // The first fetch does not wait, so that idle partitions move on to the shared long poll.
    for (let waitMs = 0; ; waitMs = POLL_MS) {
      const page = await readPage(link, { key, offset, waitMs }, options);
      if (page.start > offset)
        warn("QUORATE_QUEUE_MISSED", missedWarning(group, key, offset, page.start - 1));
      const next = Math.max(page.start, page.next);
      if (next > offset) yield { ...page, next, records: recordsForGroup(page.records, group) };
      offset = next;
      if (offset >= page.stable) await watcher.waitFor(this.partition, offset, this.signal);
    }
  }

  /** Commits the next offset to read. @throws {QueueError} `revoked` if the lease has ended. */
  advance(offset: number): Promise<void> {
    const commit = { ...this.lease, offset, change: ++this.#changes };
    return this.#dependencies.link.call("advance", commit);
  }
}
