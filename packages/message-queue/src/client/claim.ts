import type { Lease, Progress } from "../core/positions.ts";
import { batchesIn, headerOf, type StoredRecord } from "../core/record-batch.ts";
import { type JobState, type PartitionKey, type Position, splitKey } from "../core/state.ts";
import { QueueError } from "../queue-error.ts";
import { isAborted, recordsOf } from "../records.ts";
import type { LeaderLink } from "./leader-link.ts";
import { RETRY_GROUP_HEADER } from "./messages.ts";
import { POLL_MS, type TopicWatcher } from "./topic-watcher.ts";

const PAGE_BYTES = 256 * 1_024;
/** Maximum number of stored jobs in one response. */
const JOBS_PER_PAGE = 5_000;
const RETRY_GROUP = Buffer.from(RETRY_GROUP_HEADER);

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
  const { next, start, stable, end, aborted } = fetched;
  const records = [...batchesIn(fetched.records)].flatMap((batch) => {
    const header = headerOf(batch);
    return header.isControl || isAborted(header, aborted) ? [] : recordsOf(batch);
  });
  return { next, start, stable, end, records: records.filter((each) => each.offset >= offset) };
}

/** If `hasMoreJobs` is set, the jobs were left out and must be read in pages. */
type TakenPosition = Position & { readonly hasMoreJobs?: boolean };

/** Starts a lease, and returns the group's position. */
export function takePartition(
  link: LeaderLink,
  lease: Lease & { readonly from: "earliest" | "latest" },
  signal: AbortSignal,
): Promise<TakenPosition> {
  return link.call("take", { ...lease, maxJobs: JOBS_PER_PAGE }, { signal });
}

interface ClaimDependencies {
  readonly link: LeaderLink;
  readonly watcher: TopicWatcher;
  /** Aborted to end the claim. */
  readonly controller: AbortController;
  readonly disconnected: AbortSignal;
  readonly warn: (warning: Error) => void;
}

/** A member's access to one partition, for the duration of one lease. */
export class Claim {
  readonly lease: Lease;
  readonly partition: number;
  /** The group's position at the start of the lease. */
  readonly position: TakenPosition;
  /** Aborts when the member must release the partition. */
  readonly signal: AbortSignal;
  /** Aborts when a stopping member abandons its pending commits. */
  readonly disconnected: AbortSignal;
  readonly #dependencies: ClaimDependencies;
  #changes = 0;

  constructor(lease: Lease, position: TakenPosition, dependencies: ClaimDependencies) {
    this.lease = lease;
    this.partition = splitKey(lease.key)[1];
    this.position = position;
    this.signal = dependencies.controller.signal;
    this.disconnected = dependencies.disconnected;
    this.#dependencies = dependencies;
  }

  /** Ends the claim. The member takes the partition again if it is still assigned to it. */
  release(): void {
    this.#dependencies.controller.abort();
  }

  /** Yields the jobs that were unfinished at the start of the lease, each once. */
  async *storedJobs(): AsyncGenerator<Iterable<readonly [offset: number, state: JobState]>> {
    const { jobs, hasMoreJobs } = this.position;
    if (jobs) yield jobs;
    if (!hasMoreJobs) return;
    const { group, key } = this.lease;
    for (let from = 0; ;) {
      const request = { group, key, from, limit: JOBS_PER_PAGE };
      const page = await this.#dependencies.link.call("readJobs", request, { signal: this.signal });
      const last = page.at(-1);
      if (!last) return;
      yield page;
      from = last[0] + 1;
    }
  }

  /**
   * Yields the messages from the group's position on, and waits for new ones.
   *
   * @throws {QueueError} `closed` when the signal aborts.
   */
  async *pages(): AsyncGenerator<Page> {
    let { offset } = this.position;
    // The first fetch does not wait, so that idle partitions move on to the shared long poll.
    for (let waitMs = 0; ; waitMs = POLL_MS) {
      const page = await this.#read({ offset, waitMs });
      if (page.start > offset) this.warnMissed(offset, page.start - 1);
      const next = Math.max(page.start, page.next);
      if (next > offset) yield { ...page, next };
      offset = next;
      if (offset >= page.stable)
        await this.#dependencies.watcher.waitFor(this.partition, offset, this.signal);
    }
  }

  /** Reads from `offset` to the end of the batch that contains it. */
  readBatch(offset: number): Promise<Page> {
    return this.#read({ offset, maxBytes: 1 });
  }

  /** Commits progress. @throws {QueueError} `revoked` if the lease has ended. */
  advance(progress: Progress): Promise<void> {
    const commit = { ...this.lease, ...progress, change: ++this.#changes };
    return this.#dependencies.link.call("advance", commit, { signal: this.disconnected });
  }

  /** Warns that retention removed these offsets before the group processed them. */
  warnMissed(first: number, last: number): void {
    const offsets = `offsets ${first} to ${last} of partition ${this.partition}`;
    const group = JSON.stringify(this.lease.group);
    const message = `retention has removed ${offsets} before the group ${group} processed them`;
    this.#dependencies.warn(new QueueError("out-of-range", message));
  }

  async #read(request: Omit<PageRequest, "key">): Promise<Page> {
    const { key, group } = this.lease;
    const options = { signal: this.signal, timeoutMs: Infinity };
    const page = await readPage(this.#dependencies.link, { ...request, key }, options);
    return { ...page, records: recordsForGroup(page.records, group) };
  }
}

/** Drops the dead letters that were retried for other groups. */
function recordsForGroup(records: readonly StoredRecord[], group: string): StoredRecord[] {
  const groupBytes = Buffer.from(group);
  return records.filter(({ headers }) => {
    const target = headers.findLast(([name]) => RETRY_GROUP.equals(name))?.[1];
    return !target || groupBytes.equals(target);
  });
}
