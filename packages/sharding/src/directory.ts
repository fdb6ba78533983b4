import { type Compare, type KeyValue, modRevision } from "@quorate/kv";
import { type Clock, pause, type Timer } from "@quorate/runtime";
import { isProgrammingError, messageOf } from "@quorate/runtime/options/internal";
import { outsideTraces } from "@quorate/runtime/tracing/internal";
import {
  contains,
  describeKey,
  type Extent,
  type Key,
  KEY_SPACE,
  overlaps,
  type Ownership,
} from "./core/ownership.ts";
import { abortMove, activate } from "./core/recovery.ts";
import { execute } from "./executor.ts";
import { groupOf, type Groups, LAST_KEY, PAGE } from "./groups.ts";
import { decodeRecord, recordKey, recordsUpTo, startOf } from "./records.ts";
import { ShardingError } from "./sharding-error.ts";
import type { ShardingMetrics } from "./sharding-metrics.ts";

/** A range that a group was seen to serve. */
export interface ServedRange extends Ownership {
  /** True as long as the group's record is unchanged. */
  readonly guard: Compare;
  /** The revision at which the group's record was written. */
  readonly since: number;
}

/** A call that waits for the owner of a key. */
interface Lookup {
  readonly key: Key;
  readonly timer: Timer;
  readonly resolve: (range: ServedRange) => void;
  readonly reject: (error: unknown) => void;
}

const POLL_INTERVAL_MS = 10;
/** A move that keeps a range frozen for this long is presumed dead, and is aborted. */
const MAX_FROZEN_MS = 1_000;
/** Maximum number of ownership records per read. */
const MAX_PAGE_RECORDS = 100;

/**
 * A cache of which group serves which range. An entry may be outdated, so every request includes
 * the entry's guard. All calls that miss the cache share one poll per group, which also completes
 * or aborts the interrupted moves of their keys.
 */
export class Directory {
  readonly #groups: Groups;
  readonly #clock: Clock;
  /** Sorted and disjoint. */
  #ranges: ServedRange[] = [];
  readonly #lookups = new Set<Lookup>();
  /** The groups that are being polled, each with a function that skips its next pause. */
  readonly #polls = new Map<string, () => void>();
  /** The last error of each group or move that is currently failing. */
  readonly #failures = new Map<string, unknown>();
  /** The IDs of the moves that are being completed or aborted. */
  readonly #recovering = new Set<string>();
  /** When a frozen range was first seen, by its first key. */
  readonly #frozenSince = new Map<Key, { readonly id: string; readonly ms: number }>();
  readonly #counts = { staleRanges: 0, lookupTimeouts: 0 };

  constructor(groups: Groups, clock: Clock) {
    this.#groups = groups;
    this.#clock = clock;
  }

  /** Returns the cached range that contains `key`. */
  cached(key: Key): ServedRange | undefined {
    let low = 0;
    let high = this.#ranges.length;
    while (low < high) {
      const middle = (low + high) >> 1;
      if (this.#ranges[middle]!.start <= key) low = middle + 1;
      else high = middle;
    }
    const range = this.#ranges[low - 1];
    return range && contains(range, key) ? range : undefined;
  }

  /**
   * Returns the range that contains `key`, from the cache or from the groups.
   *
   * @throws {ShardingError} `unavailable` if no group serves it by the deadline; `corrupt`.
   */
  async find(key: Key, deadlineMs: number): Promise<ServedRange> {
    return this.cached(key) ?? this.#lookUp(key, deadlineMs);
  }

  /** Evicts a range that may be outdated. */
  evict(stale: ServedRange): void {
    if (this.cached(stale.start) !== stale) return;
    this.#counts.staleRanges++;
    this.#ranges = this.#ranges.filter((range) => range !== stale);
  }

  metrics(): Omit<ShardingMetrics, "reads" | "writes"> {
    return { ...this.#counts, waitingLookups: this.#lookups.size };
  }

  #lookUp(key: Key, deadlineMs: number): Promise<ServedRange> {
    if (this.#lookups.size === 0) this.#failures.clear();
    return new Promise((resolve, reject) => {
      const timer = this.#clock.setTimer(Math.max(0, deadlineMs - this.#clock.now()), () => {
        this.#lookups.delete(lookup);
        this.#counts.lookupTimeouts++;
        reject(notServed(key, this.#failures));
      });
      const lookup: Lookup = { key, timer, resolve, reject };
      this.#lookups.add(lookup);
      // Every group is polled independently, so that an unresponsive one delays no other.
      for (const group of Object.keys(this.#groups)) {
        const skipPause = this.#polls.get(group);
        if (skipPause) skipPause();
        else void outsideTraces(() => this.#poll(group));
      }
    });
  }

  async #poll(group: string): Promise<void> {
    while (this.#lookups.size > 0) {
      const newLookup = new Promise<void>((resolve) => this.#polls.set(group, resolve));
      await this.#search(group).catch((error: unknown) => this.#onFailure(group, error));
      if (this.#lookups.size > 0) await pause(this.#clock, POLL_INTERVAL_MS, [], newLookup);
    }
    this.#polls.delete(group);
  }

  /** Reads the group's records of all keys that are being looked up, from the last key down. */
  async #search(group: string): Promise<void> {
    const kv = groupOf(this.#groups, group);
    const keys = Array.from(this.#lookups, ({ key }) => key).toSorted();
    while (keys.length > 0 && this.#lookups.size > 0) {
      const page = { ...LAST_KEY, ...PAGE, limit: Math.min(keys.length, MAX_PAGE_RECORDS) };
      const { kvs, more } = await kv.range(recordsUpTo(keys.at(-1)!), page);
      this.#failures.delete(group);
      for (const stored of kvs) {
        const start = startOf(stored);
        const [first] = keys.splice(keys.findLastIndex((key) => key < start) + 1);
        if (first !== undefined) this.#onRecord(group, stored, first);
      }
      if (!more) return;
    }
  }

  /** @param key The first key that is being looked up at or after the record's start. */
  #onRecord(group: string, stored: KeyValue, key: Key): void {
    let record: Ownership;
    try {
      record = decodeRecord(group, stored);
    } catch (error) {
      // A corrupt record must not hide the group's other ranges.
      return this.#onFailure(`a record of ${group}`, error);
    }
    if (!contains(record, key) || this.#lookups.size === 0) return;
    if (record.state === "serving") return this.#remember(record, stored.modRevision);
    if (
      (record.state !== "moved" && record.state !== "frozen") ||
      this.#recovering.has(record.id)
    ) {
      return;
    }
    // Recovery may wait for another group, so the poll continues without it.
    this.#recovering.add(record.id);
    void this.#recover(record)
      .catch((error: unknown) => this.#onFailure(`a move from ${group}`, error))
      .finally(() => this.#recovering.delete(record.id));
  }

  #onFailure(source: string, error: unknown): void {
    this.#failures.set(source, error);
    if (!isProgrammingError(error)) return;
    for (const { reject } of this.#takeLookups(KEY_SPACE)) reject(error);
  }

  /** Removes and returns the lookups of the keys in an extent. */
  #takeLookups(extent: Extent): Lookup[] {
    const taken = [...this.#lookups].filter(({ key }) => contains(extent, key));
    for (const lookup of taken) {
      lookup.timer.cancel();
      this.#lookups.delete(lookup);
    }
    return taken;
  }

  #remember(record: Ownership, revision: number): void {
    // Comparing the revision is equivalent to comparing the record, and makes requests smaller.
    const range = {
      ...record,
      since: revision,
      guard: modRevision(recordKey(record.start), "=", revision),
    };
    const others = this.#ranges.filter((other) => !overlaps(other, range));
    const at = others.findIndex(({ start }) => start > range.start);
    others.splice(at < 0 ? others.length : at, 0, range);
    this.#ranges = others;
    this.#frozenSince.delete(range.start);
    for (const { resolve } of this.#takeLookups(range)) resolve(range);
  }

  /** Completes a decided move, and aborts one that has kept its range frozen for too long. */
  async #recover(record: Ownership): Promise<void> {
    const options = { groups: this.#groups, clock: this.#clock };
    if (record.state === "moved") await execute(activate(record), options);
    if (record.state !== "frozen") return;
    const nowMs = this.#clock.now();
    const since = this.#frozenSince.get(record.start);
    if (since?.id !== record.id) this.#frozenSince.set(record.start, { id: record.id, ms: nowMs });
    else if (nowMs - since.ms >= MAX_FROZEN_MS) await execute(abortMove(record), options);
  }
}

function notServed(key: Key, failures: ReadonlyMap<string, unknown>): ShardingError {
  const errors = [...failures.values()];
  const corrupt = errors.find(
    (error) => error instanceof ShardingError && error.code === "corrupt",
  );
  if (corrupt) return corrupt as ShardingError;
  const reasons = [...failures].map(([group, error]) => `${group}: ${messageOf(error)}`);
  const hint =
    "check that every group is configured and reachable, that no store has lost its data, and that initialize was called";
  return new ShardingError(
    "unavailable",
    `no group served the key ${describeKey(key)} in time (${reasons.join("; ") || hint})`,
  );
}
