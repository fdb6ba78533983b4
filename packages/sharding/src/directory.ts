import { type Compare, modRevision } from "@quorate/kv";
import { type Clock, pause, type Timer } from "@quorate/runtime";
import { isProgrammingError, messageOf } from "@quorate/runtime/options";
import { contains, describeKey, type Key, overlaps, type Ownership } from "./core/ownership.ts";
import { abortMove, activate } from "./core/recovery.ts";
import { execute } from "./executor.ts";
import { groupOf, type Groups, LAST_KEY } from "./groups.ts";
import { decodeRecord, recordKey, recordsUpTo } from "./records.ts";
import { ShardingError } from "./sharding-error.ts";

/** A range that a group was seen to serve. */
export interface ServedRange extends Ownership {
  /** True as long as the group's record is unchanged. */
  readonly guard: Compare;
}

/** One search for the owner of a key. */
interface Search {
  readonly key: Key;
  isFinished: boolean;
  /** The last error of each group that is currently failing. */
  readonly failures: Map<string, unknown>;
}

const POLL_INTERVAL_MS = 10;
/** A move that keeps a range frozen for this long is presumed dead, and is aborted. */
const MAX_FROZEN_MS = 1_000;
/** Maximum time that calls wait for a shared search before each searches for its own key. */
const SHARED_SEARCH_MS = 100;

/**
 * A cache of which group serves which range. An entry may be outdated, so every request includes
 * the entry's guard. A search that finds an interrupted move completes or aborts it.
 */
export class Directory {
  readonly #groups: Groups;
  readonly #clock: Clock;
  /** Sorted and disjoint. */
  #ranges: ServedRange[] = [];
  readonly #refreshes = new WeakMap<ServedRange, Promise<unknown>>();
  /** When a frozen range was first seen, by its first key. */
  readonly #frozenSince = new Map<Key, { readonly id: string; readonly ms: number }>();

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
    return this.cached(key) ?? this.#search(key, deadlineMs);
  }

  /** Evicts a range whose guard has failed. All calls that report it share one search. */
  async refresh(stale: ServedRange, deadlineMs: number): Promise<void> {
    if (this.#ranges.includes(stale)) {
      this.#ranges = this.#ranges.filter((range) => range !== stale);
      const sharedUntilMs = Math.min(deadlineMs, this.#clock.now() + SHARED_SEARCH_MS);
      // If this search fails, each caller's own `find` reports the reason.
      this.#refreshes.set(
        stale,
        this.#search(stale.start, sharedUntilMs).catch(() => {}),
      );
    }
    await this.#refreshes.get(stale);
  }

  /** Polls every group independently, so that an unresponsive one delays no other. */
  async #search(key: Key, deadlineMs: number): Promise<ServedRange> {
    const search: Search = { key, isFinished: false, failures: new Map() };
    let timer: Timer | undefined;
    try {
      return await new Promise<ServedRange>((resolve, reject) => {
        const timeoutMs = Math.max(0, deadlineMs - this.#clock.now());
        timer = this.#clock.setTimer(timeoutMs, () => reject(notServed(search)));
        for (const group of Object.keys(this.#groups)) {
          this.#poll(group, search).then((range) => range && resolve(range), reject);
        }
      });
    } finally {
      search.isFinished = true;
      timer?.cancel();
    }
  }

  async #poll(group: string, search: Search): Promise<ServedRange | undefined> {
    const { key, failures } = search;
    while (!search.isFinished) {
      try {
        const [stored] = (await groupOf(this.#groups, group).range(recordsUpTo(key), LAST_KEY)).kvs;
        failures.delete(group);
        const record = stored && decodeRecord(group, stored);
        if (record && contains(record, key)) {
          if (record.state === "serving") return this.#remember(record, stored.modRevision);
          if (!search.isFinished) await this.#recover(record);
        }
      } catch (error) {
        if (isProgrammingError(error)) throw error;
        failures.set(group, error);
      }
      if (!search.isFinished) await pause(this.#clock, POLL_INTERVAL_MS);
    }
    return undefined;
  }

  #remember(record: Ownership, revision: number): ServedRange {
    // Comparing the revision is equivalent to comparing the record, and makes requests smaller.
    const range = { ...record, guard: modRevision(recordKey(record.start), "=", revision) };
    const others = this.#ranges.filter((other) => !overlaps(other, range));
    const at = others.findIndex(({ start }) => start > range.start);
    others.splice(at < 0 ? others.length : at, 0, range);
    this.#ranges = others;
    this.#frozenSince.delete(range.start);
    return range;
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

function notServed({ key, failures }: Search): ShardingError {
  const errors = [...failures.values()];
  const corrupt = errors.find(
    (error) => error instanceof ShardingError && error.code === "corrupt",
  );
  if (corrupt) return corrupt as ShardingError;
  const reasons = [...failures].map(([group, error]) => `${group}: ${messageOf(error)}`);
  const hint = "check that initialize was called and that every group is configured and reachable";
  return new ShardingError(
    "unavailable",
    `no group served the key ${describeKey(key)} in time (${reasons.join("; ") || hint})`,
  );
}
