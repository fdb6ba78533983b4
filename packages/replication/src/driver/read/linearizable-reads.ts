import { renewed } from "@quorate/runtime/internal";
import { STALL_MS } from "../stalls.ts";
import type { ReadIndexListener } from "./read-index-service.ts";

/** A read that waits until this node has applied everything committed before the read started. */
export interface PendingRead {
  readonly deadlineMs: number;
  /** Runs the query, once the state is recent enough. */
  serve(): void;
  fail(reason: "timeout" | "stopped"): void;
}

interface Confirmed {
  readonly index: number;
  readonly read: PendingRead;
}

/**
 * Serves linearizable reads on any node: gets the read index from the leader, waits until that
 * index is applied locally, then runs the query. Failed requests are retried until the read's
 * deadline.
 */
export class LinearizableReads {
  readonly #requestIndex: (listener: ReadIndexListener) => boolean;
  /** All pending reads. `renewed` periodically replaces the set with a copy, to save GC work. */
  #reads = new Set<PendingRead>();
  #added = 0;
  /** Reads to retry on the next tick, because no leader was known or it did not respond. */
  readonly #toRetry = new Set<PendingRead>();
  /** Reads that have their read index, and wait for it to be applied. */
  #confirmed: Confirmed[] = [];
  #appliedIndex: number;
  /** Since when reads have been waiting for a known leader, which has confirmed none of them. */
  #unconfirmedSinceMs: number | undefined;
  /** The last tick with an unconfirmed read. */
  #lastUnconfirmedMs = -Infinity;
  /** Whether there was a moment without reads since that tick. */
  #wasIdle = false;

  /** `ask` returns false if no leader is known. It may call its listener synchronously. */
  constructor(appliedIndex: number, ask: (listener: ReadIndexListener) => boolean) {
    this.#appliedIndex = appliedIndex;
    this.#requestIndex = ask;
  }

  get size(): number {
    return this.#reads.size;
  }

  add(read: PendingRead): void {
    this.#wasIdle ||= this.#reads.size === 0;
    this.#reads = renewed(this.#reads, ++this.#added).add(read);
    this.#request(read);
  }

  /** Drops a read that timed out or was aborted. */
  forget(read: PendingRead): void {
    this.#reads.delete(read);
    this.#toRetry.delete(read);
  }

  applied(index: number): void {
    this.#appliedIndex = index;
    if (this.#confirmed.length === 0) return;
    const ready = this.#confirmed.filter((confirmed) => confirmed.index <= index);
    if (ready.length === 0) return;
    this.#confirmed = this.#confirmed.filter((confirmed) => confirmed.index > index);
    for (const { read } of ready) this.#serve(read);
  }

  tick(nowMs: number): void {
    if (this.#reads.size + this.#confirmed.length === 0) return;
    for (const read of this.#reads) {
      if (read.deadlineMs > nowMs) continue;
      this.forget(read);
      read.fail("timeout");
    }
    this.#confirmed = this.#confirmed.filter(({ read }) => this.#reads.has(read));
    if (this.#reads.size > this.#confirmed.length) {
      this.#unconfirmedSinceMs = this.#waitStartMs(nowMs);
      this.#lastUnconfirmedMs = nowMs;
      this.#wasIdle = false;
    } else if (this.#reads.size > 0) this.#unconfirmedSinceMs = undefined;
    for (const read of Array.from(this.#toRetry)) this.#request(read);
  }

  explain(leader: string | undefined, nowMs: number): string[] {
    const waitedMs = nowMs - this.#waitStartMs(nowMs);
    if (leader === undefined || this.#reads.size === 0 || waitedMs < STALL_MS) return [];
    return [`reads are waiting for ${leader} to confirm with a majority that it still leads`];
  }

  stop(): void {
    for (const read of this.#reads) read.fail("stopped");
    this.#reads.clear();
    this.#toRetry.clear();
    this.#confirmed = [];
  }

  /**
   * The start of the wait that `explain` reports. A read that is retried within `STALL_MS` of its
   * timeout continues the same wait, so that short timeouts do not hide a stall.
   */
  #waitStartMs(nowMs: number): number {
    const isNew = this.#wasIdle && nowMs - this.#lastUnconfirmedMs > STALL_MS;
    return isNew ? nowMs : (this.#unconfirmedSinceMs ?? nowMs);
  }

  #request(read: PendingRead): void {
    this.#toRetry.delete(read);
    const asked = this.#requestIndex((index) => {
      if (!this.#reads.has(read)) return;
      if (index !== undefined) this.#unconfirmedSinceMs = undefined;
      if (index === undefined) this.#toRetry.add(read);
      else if (index <= this.#appliedIndex) this.#serve(read);
      else this.#confirmed.push({ index, read });
    });
    if (asked) return;
    this.#toRetry.add(read);
    this.#unconfirmedSinceMs = undefined;
  }

  #serve(read: PendingRead): void {
    if (this.#reads.delete(read)) read.serve();
  }
}
