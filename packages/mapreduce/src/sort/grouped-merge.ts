import { ByteSink, compareBytes } from "../codec/bytes.ts";
import type { Merge } from "./merge.ts";

export interface GroupingOptions {
  /** Returns the end of the part of a key that defines its group. By default, the whole key. */
  readonly groupEnd?: ((bytes: Uint8Array, start: number, end: number) => number) | undefined;
  /** Called once for each group that spans `LARGE_GROUP_BATCHES`, while its pairs are read. */
  readonly onLargeGroup?: () => void;
}

/** A batch ends after 512 pairs or with a block, so this is at most 2,048 pairs or 4 blocks. */
const LARGE_GROUP_BATCHES = 4;

/** Iterates over the pairs of a merge in groups that share a key. */
export class GroupedMerge {
  /** Positioned at the current pair after `next` has returned true. */
  readonly merge: Merge;
  /** The key of the current group, without the suffix for a secondary sort. */
  readonly key: ByteSink = new ByteSink();
  /** The number of pairs read or skipped so far. */
  pairs = 0;
  readonly #groupEnd: GroupingOptions["groupEnd"];
  readonly #onLargeGroup: GroupingOptions["onLargeGroup"];
  /** False once the merge is exhausted. */
  #hasPair: boolean;
  /**
   * The position of `merge`: at the group's first pair, which `next` has yet to return; at a pair
   * that `next` has returned; or past the group, at the first pair of the next one if it exists.
   */
  #state: "first-pair" | "inside" | "between" = "between";
  #batchesInGroup = 0;

  constructor(merge: Merge, { groupEnd, onLargeGroup }: GroupingOptions = {}) {
    this.merge = merge;
    this.#groupEnd = groupEnd;
    this.#onLargeGroup = onLargeGroup;
    this.#hasPair = merge.advance();
  }

  /** Skips the rest of this group and moves to the next. Returns false after the last group. */
  nextGroup(): boolean {
    while (this.#state !== "between") this.next();
    if (!this.#hasPair) return false;
    const { bytes, keyStart, keyEnd } = this.merge;
    const end = this.#groupEnd ? this.#groupEnd(bytes, keyStart, keyEnd) : keyEnd;
    this.key.length = 0;
    this.key.append(bytes, keyStart, end);
    this.#state = "first-pair";
    this.#batchesInGroup = 0;
    return true;
  }

  /** Moves to the next pair of the group. Returns false after its last pair. */
  next(): boolean {
    const state = this.#state;
    if (state === "between") return false;
    if (state === "first-pair") {
      this.#state = "inside";
    } else if (!this.#advanceInGroup()) {
      this.#state = "between";
      return false;
    }
    this.pairs++;
    return true;
  }

  #advanceInGroup(): boolean {
    const { merge } = this;
    if (!merge.advance()) return (this.#hasPair = false);
    if (merge.repeatsKey) return true;
    // `repeatsKey` is always false at the start of a batch, and with `groupEnd`, different keys can
    // share a group. In any other case, the key has changed and the group has ended.
    return (merge.startsBatch || this.#groupEnd !== undefined) && this.#isInGroup();
  }

  #isInGroup(): boolean {
    const { bytes, keyStart, keyEnd, startsBatch } = this.merge;
    const end = this.#groupEnd ? this.#groupEnd(bytes, keyStart, keyEnd) : keyEnd;
    const isInGroup = compareBytes(this.key.bytes, 0, this.key.length, bytes, keyStart, end) === 0;
    this.#batchesInGroup += startsBatch ? 1 : 0;
    if (this.#batchesInGroup === LARGE_GROUP_BATCHES && startsBatch && isInGroup) {
      this.#onLargeGroup?.();
    }
    return isInGroup;
  }
}
