import type { Flow } from "../channels/flow.ts";
import { findNear } from "./find-near.ts";
import type { KeyedRows } from "./keyed-rows.ts";
import { NO_TIMERS, type Row } from "./row.ts";
import { KeyTimer, type Namespace, type TimeDomain } from "./key-timer.ts";
import { TimerHeap } from "./timer-heap.ts";

/** A key with more timers than this gets an index instead of a linear scan. */
const MAX_SCANNED = 64;

/** A process function has all its timers in namespace 0, so those are indexed by time instead. */
type TimerIndex<K> = Record<"byTime" | "byNamespace", Map<Namespace, KeyTimer<K>[]>>;

/**
 * The timers of one operator. Each is stored in its key's row, so checkpoints and rescaling include
 * it. The heaps are an in-memory index that a restore rebuilds.
 */
export class KeyTimers<K> {
  readonly #rows: KeyedRows<K>;
  readonly #heaps: { readonly [domain in TimeDomain]: TimerHeap<K> } = {
    event: new TimerHeap(),
    processing: new TimerHeap(),
  };
  #sequence = 0;
  /** The position of the last timer that a scan found. */
  #foundAt = 0;
  /** The index of each long timer list. Built on first use. */
  readonly #indexes = new WeakMap<readonly KeyTimer<K>[], TimerIndex<K>>();

  constructor(rows: KeyedRows<K>) {
    this.#rows = rows;
  }

  get size(): number {
    return this.#heaps.event.size + this.#heaps.processing.size;
  }

  /** Sets a timer for the current key, unless it is already set. */
  set(domain: TimeDomain, timeMs: number, namespace: Namespace = 0): void {
    const row = this.#rows.row as Row<K>;
    if (this.#find(row, domain, timeMs, namespace)) return;
    const timer = this.#add(row.key, domain, timeMs, namespace, this.#sequence++);
    addTimer(row, timer);
    const index = row.timers.length > MAX_SCANNED && this.#indexes.get(row.timers);
    if (index) addToIndex(index, timer, row.timers.length - 1);
    this.#rows.use(row);
  }

  /** Cancels a timer of the current key, if it is set. */
  delete(domain: TimeDomain, timeMs: number, namespace: Namespace = 0): void {
    const row = this.#rows.row as Row<K>;
    const timer = this.#find(row, domain, timeMs, namespace);
    if (timer) this.#remove(row, timer);
  }

  /** Whether the current key has a timer of this namespace. */
  has(namespace: Namespace): boolean {
    return this.#candidates(this.#rows.row as Row<K>, namespace).some((timer) => {
      return timer.namespace === namespace;
    });
  }

  /** Cancels all of the current key's timers in one namespace. */
  clear(namespace: Namespace): void {
    const row = this.#rows.row as Row<K>;
    const candidates = this.#candidates(row, namespace);
    for (let at = candidates.length - 1; at >= 0; at--) {
      const timer = candidates[at] as KeyTimer<K>;
      if (timer.namespace === namespace) this.#remove(row, timer);
    }
  }

  /**
   * Fires the timers that are due at `nowMs`, including any that `onTimer` sets. Each timer's key
   * becomes the current key. Returns false if `flow` paused it with some unfired.
   */
  fire(
    domain: TimeDomain,
    nowMs: number,
    onTimer: (timer: KeyTimer<K>) => void,
    flow?: Flow,
  ): boolean {
    const heap = this.#heaps[domain];
    for (let timer = heap.earliest; timer && timer.timeMs <= nowMs; timer = heap.earliest) {
      if (flow?.mustPause()) return false;
      const row = timer.row ?? this.#rows.select(timer.key);
      if (timer.row) this.#rows.enter(row);
      this.#remove(row, timer);
      onTimer(timer);
    }
    return true;
  }

  /**
   * Restores a timer from a checkpoint. Call it in sequence order, and add the result to the key's
   * row, whose `used` count already includes it.
   */
  adopt(key: K, { domain, timeMs, namespace, sequence }: EncodedTimer): KeyTimer<K> {
    this.#sequence = Math.max(this.#sequence, sequence + 1);
    return this.#add(key, domain, timeMs, namespace, sequence);
  }

  #add(
    key: K,
    domain: TimeDomain,
    timeMs: number,
    namespace: Namespace,
    sequence: number,
  ): KeyTimer<K> {
    const timer = new KeyTimer(key, domain, timeMs, namespace, sequence);
    this.#heaps[domain].add(timer);
    return timer;
  }

  #remove(row: Row<K>, timer: KeyTimer<K>): void {
    const { timers } = row;
    if (timers.length > MAX_SCANNED) this.#swapOut(timers, timer);
    else if (timers.at(-1) === timer) timers.pop();
    else timers.splice(timers.indexOf(timer), 1);
    this.#heaps[timer.domain].remove(timer);
    this.#rows.release(row);
  }

  /** Removes a timer in constant time by moving the last one into its position. */
  #swapOut(timers: KeyTimer<K>[], timer: KeyTimer<K>): void {
    const [index, entry] = entryOf(this.#indexOf(timers), timer);
    const same = index.get(entry) as KeyTimer<K>[];
    if (same.length > 1) same.splice(same.indexOf(timer), 1);
    else index.delete(entry);
    const last = timers.pop() as KeyTimer<K>;
    if (last !== timer) {
      timers[timer.place] = last;
      last.place = timer.place;
    }
    if (timers.length <= MAX_SCANNED) this.#indexes.delete(timers);
  }

  /** Returns a list that includes all timers of `namespace`, or those that also have `timeMs`. */
  #candidates({ timers }: Row<K>, namespace: Namespace, timeMs?: number): readonly KeyTimer<K>[] {
    if (timers.length <= MAX_SCANNED) return timers;
    const { byTime, byNamespace } = this.#indexOf(timers);
    if (namespace !== 0) return byNamespace.get(namespace) ?? NO_TIMERS;
    return timeMs === undefined ? [...byTime.values()].flat() : (byTime.get(timeMs) ?? NO_TIMERS);
  }

  #indexOf(timers: readonly KeyTimer<K>[]): TimerIndex<K> {
    let index = this.#indexes.get(timers);
    if (!index) {
      index = { byTime: new Map(), byNamespace: new Map() };
      for (const [place, timer] of timers.entries()) addToIndex(index, timer, place);
      this.#indexes.set(timers, index);
    }
    return index;
  }

  #find(
    row: Row<K>,
    domain: TimeDomain,
    timeMs: number,
    namespace: Namespace,
  ): KeyTimer<K> | undefined {
    const timers = this.#candidates(row, namespace, timeMs);
    const at = findNear(
      timers,
      this.#foundAt,
      (timer) =>
        timer.timeMs === timeMs && timer.namespace === namespace && timer.domain === domain,
    );
    if (at < 0) return undefined;
    this.#foundAt = at;
    return timers[at];
  }
}

function entryOf<K>(
  index: TimerIndex<K>,
  { namespace, timeMs }: KeyTimer<K>,
): readonly [Map<Namespace, KeyTimer<K>[]>, Namespace] {
  return namespace === 0 ? [index.byTime, timeMs] : [index.byNamespace, namespace];
}

function addToIndex<K>(all: TimerIndex<K>, timer: KeyTimer<K>, place: number): void {
  timer.place = place;
  const [index, entry] = entryOf(all, timer);
  const same = index.get(entry);
  if (same) same.push(timer);
  else index.set(entry, [timer]);
}

export function addTimer<K>(row: Row<K>, timer: KeyTimer<K>): void {
  timer.row = row;
  if (row.timers === NO_TIMERS) row.timers = [timer];
  else row.timers.push(timer);
}

/** The fields of a timer that a checkpoint stores. */
export type EncodedTimer = Pick<KeyTimer<unknown>, "domain" | "timeMs" | "namespace" | "sequence">;

export function encodedTimer({ domain, timeMs, namespace, sequence }: EncodedTimer): EncodedTimer {
  return { domain, timeMs, namespace, sequence };
}
