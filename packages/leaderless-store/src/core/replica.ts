import { type Entry, fromEntry, toEntry } from "./entry.ts";
import type { FullCopy } from "./full-copy.ts";
import { bucketOf, KeyTable } from "./key-table.ts";
import { fillPage, type Page, type PageLimit } from "./page.ts";
import { type RecentWrite, RecentWrites } from "./recent-writes.ts";
import { Seen, type SeenState } from "./seen.ts";
import {
  type Change,
  type Context,
  covers,
  coversAll,
  type Dot,
  join,
  mergeSiblings,
  NO_CONTEXT,
  type Sibling,
  subtract,
  valueBytes,
  type Versions,
} from "./versions.ts";

/** The state of a replica that belongs to no single key. */
export interface ClockState {
  readonly seen: SeenState;
  /** Same as `RecentWrites.forgotten`. */
  readonly forgotten: Context;
}

/** Size of the index of recent writes. A peer that is further behind gets a full copy. */
const MAX_RECENT_WRITES = 1_000_000;
/** Keys or writes that one step of a long operation visits. */
const STEP_SIZE = 2_000;
/** Characters of a key that do not count as bytes, because the limit on values bounds them. */
const FREE_KEY_LENGTH = 256;

/**
 * One node's copy of all keys, as a state machine without I/O. One clock records the writes seen
 * for all keys, so a deleted key needs no tombstone and still cannot come back.
 *
 * Source: R. Gonçalves et al., "DottedDB: anti-entropy without Merkle trees, deletes without
 * tombstones", SRDS 2017.
 */
export class Replica {
  /** Names this run of the node in the dots of its writes. */
  readonly actor: string;
  /** Set while a peer copies this replica. Deleted keys are then retained; see `FullCopy`. */
  isBeingCopied = false;
  readonly #seen = new Seen();
  /** Each entry holds only the part of its context that the clock did not cover. */
  readonly #entries = new KeyTable<Entry>();
  readonly #recent = new RecentWrites();
  readonly #bucketsWithContexts = new Set<number>();
  // The keys of a page share one context object. These caches preserve that sharing.
  readonly #withClock = cacheLast(join);
  readonly #withIncoming = cacheLast(join);
  readonly #withoutClock = cacheLast(subtract);
  /** Set while `finishCopy` runs, so that `apply` also drops the values that the source deleted. */
  #finishingCopy: FullCopy | undefined;
  /** The clock at the start of the last `prune`. Until it changes, there is nothing to prune. */
  #prunedAt = NO_CONTEXT;
  #keyCount = 0;
  #valueCount = 0;
  #bytes = 0;
  #evictions = 0;

  /** @param actor Must differ from the actor of every other run of any node. */
  constructor(actor: string) {
    this.actor = actor;
  }

  /** The writes seen without a gap. */
  get clock(): Context {
    return this.#seen.upTo;
  }

  get seen(): SeenState {
    return this.#seen.state;
  }

  get clockState(): ClockState {
    return { seen: this.seen, forgotten: this.#recent.forgotten };
  }

  /** Number of keys that have a value. */
  get size(): number {
    return this.#keyCount;
  }

  /** Number of values, counting each sibling. */
  get valueCount(): number {
    return this.#valueCount;
  }

  /** Sum of `countedBytes` over all keys. */
  get bytes(): number {
    return this.#bytes;
  }

  /** Number of deleted keys that this run has dropped from memory. */
  get evictions(): number {
    return this.#evictions;
  }

  get(key: string): Versions {
    const { siblings, context } = this.#stored(key);
    return { siblings, context: this.#withClock(context, this.clock) };
  }

  /**
   * Prepares a write, or a deletion if `value` is undefined. Pass the result to `apply` before the
   * next call. Only siblings that the writer's `context` covers are replaced.
   */
  prepareWrite(key: string, value: Uint8Array | undefined, context: Context): Change {
    const counter = (this.clock[this.actor] ?? 0) + 1;
    const dot: Dot = [this.actor, counter];
    const before = this.get(key);
    const concurrent = before.siblings.filter((sibling) => !covers(context, sibling.dot));
    const siblings = value ? [...concurrent, { dot, value }] : concurrent;
    const after = { ...join(before.context, context), [this.actor]: counter };
    return { key, dots: [dot], versions: { siblings, context: after } };
  }

  /** Merges changes, each for a different key, into the replica. */
  apply(changes: readonly Change[]): void {
    // The merge needs the clock from before these dots. A clock that covered an incoming value
    // would mean that this replica had seen and deleted it, and the merge would drop it.
    const clockBefore = this.clock;
    for (const change of changes) this.#recordDots(change);
    for (const { key, versions } of changes) {
      const stored = this.#stored(key);
      const context = this.#withClock(stored.context, clockBefore);
      const siblings = mergeSiblings({ siblings: stored.siblings, context }, versions);
      this.#set(key, siblings, this.#withIncoming(stored.context, versions.context));
      if (this.#finishingCopy) this.#dropIfDeleted(key, this.#finishingCopy);
    }
  }

  /** Returns a key's state for the log, without the part of its context that the clock covers. */
  toLogged(key: string, dots: readonly Dot[] = []): Change {
    return { key, dots, versions: this.#stored(key) };
  }

  /** Replaces a key's state with a result of `toLogged`. */
  restore(change: Change): void {
    this.#recordDots(change);
    this.#set(change.key, change.versions.siblings, change.versions.context);
  }

  restoreClock({ seen, forgotten }: ClockState): void {
    this.#seen.addAll(seen);
    this.#recent.forget(forgotten);
  }

  restoreRecent(writes: readonly RecentWrite[]): void {
    for (const [key, ...dot] of writes) this.#recent.add(key, dot);
  }

  /** Iterates over the index of recent writes. The replica may change during the iteration. */
  *recentWrites(): Generator<RecentWrite> {
    const seenAtStart = new Seen(this.seen);
    for (const write of this.#recent.after(NO_CONTEXT)) {
      if (seenAtStart.has([write[1], write[2]])) yield write;
    }
  }

  /** Returns the first changes that a peer is missing, or undefined if it needs a full copy. */
  missing(seen: SeenState, limit: PageLimit): Page | undefined {
    if (!coversAll(seen.upTo, this.#recent.forgotten)) return undefined;
    const theirs = new Seen(seen);
    const dotsByKey = new Map<string, Dot[]>();
    let count = 0;
    for (const [key, ...dot] of this.#recent.after(seen.upTo)) {
      if (theirs.has(dot)) continue;
      if (++count > STEP_SIZE) break;
      dotsByKey.getOrInsert(key, []).push(dot);
    }
    const all = [...dotsByKey].map(([key, dots]) => ({ key, dots, versions: this.get(key) }));
    const { changes, isLast } = fillPage(all, limit);
    return { changes, isLast: isLast && count <= STEP_SIZE };
  }

  /** Removes the writes that this replica and all these peers have seen from the recent writes. */
  forget(peerClocks: readonly Context[]): void {
    const common = Object.entries(this.clock).map(([actor, counter]) => {
      return [actor, Math.min(counter, ...peerClocks.map((clock) => clock[actor] ?? 0))] as const;
    });
    this.#recent.forget(Object.fromEntries(common.filter(([, counter]) => counter > 0)));
  }

  /** Iterates in scan order over the keys after `after`, with full contexts, for a peer. */
  *scan(after?: string): Generator<Change> {
    for (const key of this.#entries.scan(after)) yield { key, dots: [], versions: this.get(key) };
  }

  /** Same as `scan`, but in the form of `toLogged`. */
  *scanLogged(after?: string): Generator<Change> {
    for (const key of this.#entries.scan(after)) yield this.toLogged(key);
  }

  /**
   * Drops the values that the source of a copy had deleted, then adopts its clock. Each step yields
   * the keys that it changed; other calls may run between steps.
   */
  *finishCopy(copy: FullCopy): Generator<readonly string[]> {
    if (!copy.isComplete) throw new Error("invariant violated: the full copy is incomplete");
    // A delayed message can bring back a deleted value after its key was visited.
    this.#finishingCopy = copy;
    try {
      for (const keys of this.#inSteps(this.#entries.usedBuckets())) {
        yield keys.filter((key) => this.#dropIfDeleted(key, copy));
      }
      // A copy carries no dots, so its writes are not in the index and count as forgotten.
      this.restoreClock({ seen: { upTo: copy.upTo, beyond: {} }, forgotten: copy.upTo });
    } finally {
      this.#finishingCopy = undefined;
    }
  }

  /** Drops the contexts that the clock now covers, and with them deleted keys. Runs in steps. */
  *prune(): Generator<void> {
    if (this.#prunedAt === this.clock) return;
    this.#prunedAt = this.clock;
    const buckets = [...this.#bucketsWithContexts];
    this.#bucketsWithContexts.clear();
    for (const keys of this.#inSteps(buckets)) {
      for (const key of keys) {
        if ((this.#entries.get(key)?.context ?? NO_CONTEXT) === NO_CONTEXT) continue;
        const { siblings, context } = this.#stored(key);
        this.#set(key, siblings, context);
      }
      yield;
    }
  }

  *#inSteps(buckets: readonly number[]): Generator<readonly string[]> {
    let keys: readonly string[] = [];
    for (const bucket of buckets) {
      keys = keys.concat(this.#entries.keysIn(bucket));
      if (keys.length < STEP_SIZE) continue;
      yield keys;
      keys = [];
    }
    if (keys.length > 0) yield keys;
  }

  /**
   * Drops the values that the source of a copy had deleted: it had seen them before the copy
   * started, but did not send their key. Returns whether any were dropped.
   */
  #dropIfDeleted(key: string, copy: FullCopy): boolean {
    if (copy.contains(key)) return false;
    const { siblings, context } = this.#stored(key);
    const newer = siblings.filter(({ dot }) => !covers(copy.upTo, dot));
    if (newer.length === siblings.length) return false;
    this.#set(key, newer, join(context, copy.upTo));
    return true;
  }

  #recordDots({ key, dots }: Change): void {
    for (const dot of dots) {
      this.#seen.add(dot);
      this.#recent.add(key, dot);
    }
    if (this.#recent.size > MAX_RECENT_WRITES) this.#recent.trim(MAX_RECENT_WRITES, this.clock);
  }

  #stored(key: string): Versions {
    return fromEntry(this.#entries.get(key));
  }

  #set(key: string, siblings: readonly Sibling[], fullContext: Context): void {
    const before = this.#stored(key).siblings;
    this.#keyCount += Math.sign(siblings.length) - Math.sign(before.length);
    this.#valueCount += siblings.length - before.length;
    this.#bytes += countedBytes(key, siblings) - countedBytes(key, before);
    const context = this.#withoutClock(fullContext, this.clock);
    if (context !== NO_CONTEXT) this.#bucketsWithContexts.add(bucketOf(key));
    // A deleted key needs no entry once the clock covers its context: the clock alone then shows
    // that its old values were seen, so a merge does not bring them back.
    if (siblings.length === 0 && context === NO_CONTEXT) this.#evict(key);
    else this.#entries.set(key, toEntry(siblings, context, before));
  }

  #evict(key: string): void {
    if (!this.#entries.get(key)) return;
    if (!this.isBeingCopied) {
      this.#evictions++;
      return this.#entries.delete(key);
    }
    this.#entries.set(key, toEntry([], this.clock, []));
    // A later `prune` visits the key again.
    this.#bucketsWithContexts.add(bucketOf(key));
    this.#prunedAt = NO_CONTEXT;
  }
}

/** The bytes of a key that count toward a node's `maxBytes`. */
export function countedBytes(key: string, siblings: readonly Sibling[]): number {
  if (siblings.length === 0) return 0;
  return valueBytes(siblings) + Math.max(0, key.length - FREE_KEY_LENGTH);
}

type ContextOperation = (one: Context, other: Context) => Context;

/** Returns the previous result while the arguments are the same objects. */
function cacheLast(operation: ContextOperation): ContextOperation {
  let last = { one: NO_CONTEXT, other: NO_CONTEXT, result: NO_CONTEXT };
  return (one, other) => {
    if (one !== last.one || other !== last.other) {
      last = { one, other, result: operation(one, other) };
    }
    return last.result;
  };
}
