import { ConsistentHashingError } from "../consistent-hashing-error.ts";
import { checkIntegerWeight } from "../node.ts";
import { invalidState } from "../state.ts";
import type { Membership } from "./membership.ts";
import type { BucketHistory, Placement } from "./placement.ts";
import { visitByRehash } from "./rehash.ts";

/** Maximum number of buckets across all nodes. The table of owners then uses 4 MiB. */
export const MAX_BUCKETS: number = 2 ** 20;

/** An algorithm that maps hashes to numbered buckets. */
export interface BucketAlgorithm {
  /** The algorithm's name in error messages. */
  readonly name: string;
  /** Maximum number of buckets. */
  readonly capacity: number;
  /** Whether only the bucket that was added last can be removed. */
  readonly lastOnly: boolean;
  find(low: number, high: number): number;
  /** Reuses the most recently removed bucket, or creates a new one, and returns its number. */
  add(): number;
  remove(bucket: number): void;
  /** The number of buckets in use, plus the removed buckets that are still tracked. */
  readonly bucketCount: number;
  /** Returns the tracked removed buckets, oldest first. */
  removed(): readonly number[];
  memoryBytes(): number;
}

/**
 * Places nodes with a bucket algorithm. A node owns one bucket per unit of weight. Which buckets it
 * owns depends on the order of additions and removals.
 */
export class BucketPlacement implements Placement {
  readonly #members: Membership;
  readonly #algorithm: BucketAlgorithm;
  /**
   * Each slot's buckets in ascending order. The highest is removed first, so a restored state
   * removes the same bucket as the original.
   */
  readonly #bucketsOf: number[][] = [];
  readonly #find: (low: number, high: number) => number;
  /** The slot that owns each bucket, or -1 for a removed bucket. */
  #owners = new Int32Array(16);
  #inUse = 0;

  constructor(members: Membership, algorithm: BucketAlgorithm) {
    this.#members = members;
    this.#algorithm = algorithm;
    this.#find = (low, high) => this.find(low, high);
  }

  find(low: number, high: number): number {
    return this.#owners[this.#algorithm.find(low, high)] as number;
  }

  visit(low: number, high: number, accept: (slot: number) => boolean): number {
    return visitByRehash(this.#find, this.#members, low, high, accept);
  }

  checkWeights(weights: readonly number[], freed: number): void {
    const { name, capacity } = this.#algorithm;
    for (const weight of weights) checkIntegerWeight(weight, name, capacity);
    const buckets = this.#inUse + weights.reduce((sum, weight) => sum + weight, 0) - freed;
    if (buckets <= capacity) return;
    throw new ConsistentHashingError(
      "full",
      `the weights would add up to ${buckets}, but ${name} has a capacity of ${capacity}`,
    );
  }

  add(slots: readonly number[]): void {
    for (const slot of slots) {
      this.#bucketsOf[slot] = [];
      this.#extend(slot, this.#members.weight(slot));
    }
  }

  checkShrink(slot: number, amount: number): void {
    if (!this.#algorithm.lastOnly) return;
    const last = this.#bucketsOf[slot]?.at(-amount);
    if (last === this.#algorithm.bucketCount - amount) return;
    throw new ConsistentHashingError(
      "not-last",
      `cannot remove or shrink node ${JSON.stringify(this.#members.name(slot))}: ` +
        `${this.#algorithm.name} can only remove the buckets that were added last; ` +
        "use createMemento to remove any node",
    );
  }

  remove(slot: number): void {
    this.#shrink(slot, this.#members.weight(slot));
  }

  updateWeight(slot: number, before: number): void {
    const extra = this.#members.weight(slot) - before;
    if (extra > 0) this.#extend(slot, extra);
    else this.#shrink(slot, -extra);
  }

  memoryBytes(): number {
    return this.#owners.byteLength + this.#algorithm.memoryBytes();
  }

  history(): BucketHistory {
    const buckets = Array.from(this.#owners.subarray(0, this.#algorithm.bucketCount), (slot) =>
      slot < 0 ? null : slot,
    );
    return { buckets, removed: this.#algorithm.removed() };
  }

  /** Replaces the first `add` with a saved `history` of the same nodes. */
  restore({ buckets, removed }: BucketHistory): void {
    const { name, capacity } = this.#algorithm;
    if (buckets.length > capacity) {
      throw invalidState(`${buckets.length} buckets exceed the capacity of ${capacity}`);
    }
    for (const slot of this.#members.byName) this.#bucketsOf[slot] = [];
    for (const slot of buckets) {
      const bucket = this.#algorithm.add();
      this.#assign(bucket, slot ?? -1);
      if (slot !== null) this.#append(slot, bucket);
    }
    for (const bucket of removed) this.#algorithm.remove(bucket);
    // A saved list is invalid if replaying it records fewer removals: jump hashing records none,
    // and MementoHash shrinks instead if the first removal is that of the last bucket.
    if (this.#algorithm.removed().length !== removed.length) {
      throw invalidState(`${name} cannot have produced this list of removed buckets`);
    }
    this.#inUse = buckets.length - removed.length;
  }

  #extend(slot: number, extra: number): void {
    for (let added = 0; added < extra; added++) {
      const bucket = this.#algorithm.add();
      this.#assign(bucket, slot);
      this.#append(slot, bucket);
    }
    this.#bucketsOf[slot]?.sort((a, b) => a - b);
    this.#inUse += extra;
  }

  /** Most nodes have one bucket, and V8 would reserve 17 elements on the first `push`. */
  #append(slot: number, bucket: number): void {
    if (this.#bucketsOf[slot]?.length) this.#bucketsOf[slot].push(bucket);
    else this.#bucketsOf[slot] = [bucket];
  }

  #assign(bucket: number, slot: number): void {
    if (bucket >= this.#owners.length) {
      const owners = new Int32Array(2 * bucket);
      owners.set(this.#owners);
      this.#owners = owners;
    }
    this.#owners[bucket] = slot;
  }

  #shrink(slot: number, amount: number): void {
    for (let removed = 0; removed < amount; removed++) {
      const bucket = this.#bucketsOf[slot]?.pop() as number;
      this.#algorithm.remove(bucket);
      this.#owners[bucket] = -1;
    }
    this.#inUse -= amount;
  }
}
