import { type ByteString, FROM_KEY, inByteOrder } from "../byte-string.ts";
import type { KeyHistory } from "./key-history.ts";
import { rank } from "./rank.ts";
import { BTree } from "./sorted-btree.ts";

/** Fastest for puts and gets at 1 M keys of 24 bytes. */
const NODE_SIZE = 64;

const STOP = { break: 0 };

/** Keys in byte order. Ranges follow etcd's conventions; see `Range`. */
export class KeyTree {
  readonly #tree: BTree<ByteString, KeyHistory>;

  constructor(tree: BTree<ByteString, KeyHistory> = new BTree(undefined, inByteOrder, NODE_SIZE)) {
    this.#tree = tree;
  }

  get size(): number {
    return this.#tree.size;
  }

  get(key: ByteString): KeyHistory | undefined {
    return this.#tree.get(key);
  }

  set(history: KeyHistory): void {
    this.#tree.set(history.key, history);
  }

  /** Returns false, and keeps the existing history, if the tree already has the key. */
  add(history: KeyHistory): boolean {
    return this.#tree.setIfNotPresent(history.key, history);
  }

  delete(key: ByteString): void {
    this.#tree.delete(key);
  }

  /** Returns a copy-on-write clone in constant time. */
  clone(): KeyTree {
    return new KeyTree(this.#tree.clone());
  }

  /**
   * Iterates over all keys. The tree must not change during iteration, so iterate over a `clone`.
   */
  values(): IterableIterator<KeyHistory> {
    return this.#tree.values();
  }

  /**
   * Maps the keys of a range with `pick`, in order. Skips undefined results and returns at most
   * `max`.
   */
  range<R>(
    key: ByteString,
    rangeEnd: ByteString,
    max: number,
    pick: (history: KeyHistory) => R | undefined,
  ): R[] {
    const found: R[] = [];
    if (rangeEnd === "") {
      const history = this.#tree.get(key);
      const picked = history && pick(history);
      if (picked !== undefined) found.push(picked);
      return found;
    }
    const toLast = rangeEnd === FROM_KEY;
    const high = toLast ? this.#tree.maxKey() : rangeEnd;
    // sorted-btree rejects a range whose end is before its start.
    if (high === undefined || high < key) return found;
    this.#tree.forRange(key, high, toLast, (_key, history) => {
      const picked = pick(history);
      if (picked !== undefined) found.push(picked);
      return found.length >= max ? STOP : undefined;
    });
    return found;
  }

  /** Iterates over a range that has an end. The tree must not change during iteration. */
  *between(key: ByteString, rangeEnd: ByteString): Generator<KeyHistory, undefined> {
    for (const [at, history] of this.#tree.entries(key)) {
      if (rangeEnd !== FROM_KEY && at >= rangeEnd) return;
      yield history;
    }
  }

  /** Returns at most `max` keys of a range, in descending order. */
  rangeDown(key: ByteString, rangeEnd: ByteString, max: number): KeyHistory[] {
    if (rangeEnd === "") return this.range(key, rangeEnd, max, (history) => history);
    const found: KeyHistory[] = [];
    const highest = rangeEnd === FROM_KEY ? undefined : rangeEnd;
    for (const [at, history] of this.#tree.entriesReversed(highest, undefined, true)) {
      if (at < key || found.length >= max) break;
      found.push(history);
    }
    return found;
  }

  /** Counts the keys in a range, in O(log n). */
  count(key: ByteString, rangeEnd: ByteString): number {
    if (rangeEnd === "") return this.#tree.get(key) ? 1 : 0;
    const end = rangeEnd === FROM_KEY ? this.#tree.size : rank(this.#tree, rangeEnd);
    return Math.max(0, end - rank(this.#tree, key));
  }
}
