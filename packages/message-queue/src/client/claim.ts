import type { Lease, Progress } from "../core/positions.ts";
import { batchesIn, headerOf, type StoredRecord } from "../core/record-batch.ts";
import { type PartitionKey, type Position, splitKey } from "../core/state.ts";
import { QueueError } from "../queue-error.ts";
import { isAborted, recordsOf } from "../records.ts";
import type { LeaderLink } from "./leader-link.ts";

const PAGE_BYTES = 256 * 1_024;
const WAIT_MS = 4_000;

/** Messages from an offset on, without what transactions have aborted or left open. */
export interface Page {
  readonly records: readonly StoredRecord[];
  readonly next: number;
  /** Of the partition. If it begins behind the offset, there are no records. */
  readonly start: number;
  readonly end: number;
}

/** Waits a few seconds if there is nothing yet. */
export async function readPage(
  link: LeaderLink,
  {
    key,
    offset,
    maxBytes = PAGE_BYTES,
  }: { readonly key: PartitionKey; readonly offset: number; readonly maxBytes?: number },
  options: Parameters<LeaderLink["call"]>[2],
): Promise<Page> {
  const {
    records: bytes,
    aborted,
    ...page
  } = await link.call("fetch", { key, offset, maxBytes, waitMs: WAIT_MS }, options);
  const records = [...batchesIn(bytes)].flatMap((batch) => {
    const header = headerOf(batch);
    return header.isControl || isAborted(header, aborted) ? [] : recordsOf(batch);
  });
  return { ...page, records: records.filter((record) => record.offset >= offset) };
}

/** A partition for as long as it is a member's. */
export class Claim {
  readonly lease: Lease;
  readonly partition: number;
  /** Where the group was when it began. */
  readonly position: Position;
  /** Aborts when it is to be given up. */
  readonly signal: AbortSignal;
  readonly #link: LeaderLink;
  readonly #warn: (error: Error) => void;
  #changes = 0;

  constructor(
    link: LeaderLink,
    lease: Lease,
    position: Position,
    signal: AbortSignal,
    warn: (error: Error) => void,
  ) {
    this.#link = link;
    this.lease = lease;
    this.partition = splitKey(lease.key)[1];
    this.position = position;
    this.signal = signal;
    this.#warn = warn;
  }

  /** All from the group's position on, as it comes. @throws {QueueError} `closed` when the signal aborts. */
  async *pages(): AsyncGenerator<Page> {
    for (let { offset } = this.position; ;) {
      const page = await this.read(offset);
      if (page.start > offset) this.missed(offset, page.start - 1);
      const next = Math.max(page.start, page.next);
      if (next > offset) yield { ...page, next };
      offset = next;
    }
  }

  read(offset: number, maxBytes: number = PAGE_BYTES): Promise<Page> {
    return readPage(
      this.#link,
      { key: this.lease.key, offset, maxBytes },
      { signal: this.signal, timeoutMs: Infinity },
    );
  }

  advance(progress: Progress): Promise<void> {
    return this.#link.call("advance", { ...this.lease, ...progress, change: ++this.#changes });
  }

  missed(first: number, last: number): void {
    const which = `offsets ${first} to ${last} of partition ${this.partition}`;
    const group = JSON.stringify(this.lease.group);
    this.#warn(
      new QueueError(
        "out-of-range",
        `retention has removed ${which} before the group ${group} came to them`,
      ),
    );
  }
}
