import { keyOf } from "../core/state.ts";
import type { WatchCursor } from "../topic-changes.ts";
import type { LeaderLink } from "./leader-link.ts";

/** Maximum duration of a long poll. */
export const POLL_MS = 4_000;
/** After a watch has failed, partitions poll individually for this long. */
const FALLBACK_MS = 60_000;

interface Waiter {
  readonly offset: number;
  readonly wake: () => void;
}

/** Waits for new messages in all partitions of a member with a single long poll. */
export class TopicWatcher {
  readonly topicId: string;
  readonly #link: LeaderLink;
  readonly #countPartitions: () => number;
  readonly #stopping = new AbortController();
  /** The last known stable offsets, by partition. */
  readonly #ends = new Map<number, number>();
  readonly #waiters = new Map<number, Waiter>();
  #cursor: WatchCursor | undefined;
  #isPolling = false;
  #fallbackUntilMs = -Infinity;

  /** @param countPartitions Returns the number of partitions that the member is serving. */
  constructor(link: LeaderLink, topicId: string, countPartitions: () => number) {
    this.#link = link;
    this.topicId = topicId;
    this.#countPartitions = countPartitions;
  }

  /**
   * Resolves when the partition has a message at `offset`, or `signal` aborts. It resolves earlier
   * if the caller should use a long poll of its own: with only one partition, where that saves a
   * round trip, or after a watch has failed. One call per partition at a time.
   */
  async waitFor(partition: number, offset: number, signal: AbortSignal): Promise<void> {
    if (signal.aborted || this.#countPartitions() === 1) return;
    if (this.#link.options.clock.now() < this.#fallbackUntilMs) return;
    if ((this.#ends.get(partition) ?? 0) > offset) return;
    await new Promise<void>((resolve) => {
      const wake = (): void => {
        this.#waiters.delete(partition);
        signal.removeEventListener("abort", wake);
        resolve();
      };
      signal.addEventListener("abort", wake);
      this.#waiters.set(partition, { offset, wake });
      if (!this.#isPolling) void this.#pollWhileNeeded();
    });
  }

  stop(): void {
    this.#stopping.abort();
  }

  async #pollWhileNeeded(): Promise<void> {
    this.#isPolling = true;
    while (this.#waiters.size > 0) {
      // Each partition's own fetch reports a permanent error, such as a deleted topic.
      const hasFailed = await this.#poll().then(
        () => false,
        () => true,
      );
      if (!hasFailed) continue;
      this.#fallbackUntilMs = this.#link.options.clock.now() + FALLBACK_MS;
      for (const { wake } of this.#waiters.values()) wake();
    }
    this.#isPolling = false;
  }

  async #poll(): Promise<void> {
    const watch = { cursor: this.#cursor, waitMs: POLL_MS };
    const response = await this.#link.call(
      "fetch",
      { key: keyOf(this.topicId, 0), offset: 0, maxBytes: 0, waitMs: 0, watch },
      { signal: this.#stopping.signal, timeoutMs: Infinity },
    );
    const { cursor, ends } = response.changes!;
    this.#cursor = cursor;
    for (const [partition, end] of ends) {
      this.#ends.set(partition, end);
      const waiter = this.#waiters.get(partition);
      if (waiter && end > waiter.offset) waiter.wake();
    }
  }
}
