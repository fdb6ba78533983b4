import type { ByteString } from "../byte-string.ts";
import { ChangeLog } from "../history/change-log.ts";
import { type Entry, isTombstone } from "../history/entry.ts";
import { KeyHistory } from "../history/key-history.ts";
import { KeyTree } from "../history/key-tree.ts";
import type { StoreEngine, StoreView, Swept } from "./store-engine.ts";

/** A cached lookup. `key` is undefined once the result may be out of date. */
interface Lookup {
  key: ByteString | undefined;
  found: KeyHistory | undefined;
}

/**
 * Stores all versions on the JavaScript heap. Existing and deleted keys are in separate trees, so
 * deleted keys do not slow down reads of the current revision.
 */
export class MemoryEngine implements StoreEngine {
  readonly maxKeyBytes: number = Infinity;
  readonly records: undefined;
  readonly #live = new KeyTree();
  /** Keys whose latest version is a tombstone. */
  readonly #dead = new KeyTree();
  readonly #log = new ChangeLog();
  readonly #uncommitted: KeyHistory[] = [];
  /**
   * The two most recent lookups. A key is often compared and then looked up again before it is
   * written, and many transactions also compare one other key that they all share.
   */
  #last: Lookup = { key: undefined, found: undefined };
  #secondLast: Lookup = { key: undefined, found: undefined };
  /**
   * Whether an entry with `version` 1 was written to a key that already existed, as when a restore
   * mixes backup parts of two stores. `sweep` can then no longer skip such entries.
   */
  #hasCreatedLiveKey = false;

  get size(): number {
    return this.#live.size;
  }

  get(key: ByteString): Entry | undefined {
    return this.#historyOf(key)?.latest;
  }

  range(key: ByteString, rangeEnd: ByteString, max: number = Infinity): Entry[] {
    if (rangeEnd === "") {
      const found = this.get(key);
      return found ? [found] : [];
    }
    return this.#live.range(key, rangeEnd, max, latestOf);
  }

  rangeDown(key: ByteString, rangeEnd: ByteString, max: number): Entry[] {
    return this.#live.rangeDown(key, rangeEnd, max).map(latestOf);
  }

  count(key: ByteString, rangeEnd: ByteString): number {
    return this.#live.count(key, rangeEnd);
  }

  rangeAt(
    revision: number,
    key: ByteString,
    rangeEnd: ByteString,
    max: number = Infinity,
  ): Entry[] {
    if (rangeEnd === "") {
      const entry = (this.#live.get(key) ?? this.#dead.get(key))?.at(revision);
      return entry ? [entry] : [];
    }
    // The trees advance together, so that neither is read beyond the last key that is returned.
    const liveKeys = this.#live.between(key, rangeEnd);
    const deadKeys = this.#dead.between(key, rangeEnd);
    let live = liveKeys.next().value;
    let dead = deadKeys.next().value;
    const found: Entry[] = [];
    while (found.length < max) {
      const history = live && (!dead || live.key < dead.key) ? live : dead;
      if (!history) break;
      if (history === live) live = liveKeys.next().value;
      else dead = deadKeys.next().value;
      const entry = history.at(revision);
      if (entry) found.push(entry);
    }
    return found;
  }

  changes(revision: number, max: number): Entry[] {
    return this.#log.since(revision, max);
  }

  write(entry: Entry): void {
    this.#log.add(entry);
    this.#uncommitted.push(this.#add(entry));
  }

  commit(): void {
    this.#uncommitted.length = 0;
  }

  rollback(): void {
    this.#clearLookups();
    for (const history of this.#uncommitted.toReversed()) {
      this.#log.removeLast();
      const wasLive = !isTombstone(history.latest);
      const hasVersions = history.removeLast();
      const isLive = hasVersions && !isTombstone(history.latest);
      if (wasLive !== isLive) (wasLive ? this.#live : this.#dead).delete(history.key);
      if (hasVersions && wasLive !== isLive) (isLive ? this.#live : this.#dead).set(history);
    }
    this.#uncommitted.length = 0;
  }

  sweep(below: number, max: number): Swept {
    this.#clearLookups();
    // Only the last change of each key matters. Dropping versions once per change would copy the
    // history of a frequently written key thousands of times.
    const lastChanges = new Map<ByteString, Entry>();
    let revision = 0;
    for (let taken = 0; ; taken++) {
      const first = this.#log.first;
      if (!first || first.modRevision >= below) break;
      if (taken >= max && first.modRevision !== revision) break;
      revision = first.modRevision;
      this.#log.dropFirst();
      // A put that creates its key leaves nothing to drop: if the key existed earlier, sweeping its
      // tombstone drops all of those versions.
      if (first.version !== 1 || this.#hasCreatedLiveKey) lastChanges.set(first.key, first);
    }
    const removed: Entry[] = [];
    for (const change of lastChanges.values()) this.#dropVersionsBefore(change, removed);
    return { removed, upTo: Math.min(below, this.#log.first?.modRevision ?? below) };
  }

  batch<R>(run: () => R): R {
    return run();
  }

  async flush(): Promise<void> {}

  fresh(): MemoryEngine {
    return new MemoryEngine();
  }

  adopt(): void {}

  async close(): Promise<void> {}

  load(entry: Entry): void {
    this.#clearLookups();
    this.#live.set(new KeyHistory(entry));
  }

  view(): StoreView {
    const trees = [this.#live.clone(), this.#dead.clone()];
    const before = (this.#log.first ?? { modRevision: Infinity }).modRevision;
    const changes = this.#log.view();
    return {
      *base() {
        for (const tree of trees) {
          for (const { past, latest } of tree.values()) {
            // The clones share their histories with the engine, which can append to them but does
            // not change their first version. That version is swept if it precedes the change log.
            const first = past[0] ?? latest;
            if (first.modRevision < before) yield first;
          }
        }
      },
      changes,
      release: () => {},
    };
  }

  #historyOf(key: ByteString): KeyHistory | undefined {
    const last = this.#last;
    if (key === last.key) return last.found;
    const lookup = this.#secondLast;
    if (key !== lookup.key) {
      lookup.key = key;
      lookup.found = this.#live.get(key);
    }
    this.#secondLast = last;
    this.#last = lookup;
    return lookup.found;
  }

  #clearLookups(): void {
    this.#last.key = this.#secondLast.key = undefined;
  }

  #add(entry: Entry): KeyHistory {
    if (entry.version === 1 && !this.#dead.get(entry.key)) {
      // Inserting without a lookup saves a restore one of its two tree searches per new key.
      const created = new KeyHistory(entry);
      (entry.key === this.#last.key ? this.#last : this.#secondLast).key = undefined;
      if (this.#live.add(created)) return created;
      this.#hasCreatedLiveKey = true;
    }
    const history = this.#historyOf(entry.key);
    this.#last.key = undefined;
    if (history) {
      history.add(entry);
      if (!isTombstone(entry)) return history;
      this.#live.delete(entry.key);
      this.#dead.set(history);
      return history;
    }
    const dead = this.#dead.size > 0 ? this.#dead.get(entry.key) : undefined;
    if (dead) {
      dead.add(entry);
      this.#dead.delete(entry.key);
    }
    const liveHistory = dead ?? new KeyHistory(entry);
    this.#live.set(liveHistory);
    return liveHistory;
  }

  #dropVersionsBefore(entry: Entry, removed: Entry[]): void {
    const live = this.#live.get(entry.key);
    const tree = live ? this.#live : this.#dead;
    const history = live ?? this.#dead.get(entry.key);
    const left = history!.from(entry, removed);
    if (!left) tree.delete(entry.key);
    else if (left !== history) tree.set(left);
  }
}

function latestOf(history: KeyHistory): Entry {
  return history.latest;
}
