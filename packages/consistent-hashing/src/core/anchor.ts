import { mix32 } from "../hash/murmur3.ts";
import type { BucketAlgorithm } from "./buckets.ts";
import { GOLDEN } from "./rehash.ts";
import { scaled } from "./scaled.ts";

/**
 * AnchorHash, algorithms 3 and 4 of Mendelson, Vargaftik, Barabash, Lorenz, Keslassy and Orda,
 * "AnchorHash: A Scalable Consistent Hash", IEEE/ACM ToN 2020.
 *
 * A key first hashes into the full capacity, where unused buckets count as removed. If it lands on
 * a removed bucket, it is rehashed among the buckets that remained after that removal. The comments
 * give the paper's name for each array.
 */
export class AnchorBuckets implements BucketAlgorithm {
  readonly name = "AnchorHash";
  readonly capacity: number;
  readonly lastOnly = false;
  /**
   * A: for a removed bucket, the number of buckets that remained after its removal; otherwise 0.
   */
  readonly #remaining: Int32Array;
  /** K: for a removed bucket, the bucket that took its position. */
  readonly #successor: Int32Array;
  /** W: the working buckets, in the first N positions. L: the position of each bucket in W. */
  readonly #inUse: Int32Array;
  readonly #position: Int32Array;
  /** R: the stack of removed buckets. Buckets that were never used are at the bottom. */
  readonly #stack: Int32Array;
  #stackSize: number;
  /** Every bucket below this number has been used. */
  #bucketCount = 0;

  constructor(capacity: number) {
    this.capacity = capacity;
    this.#remaining = Int32Array.from({ length: capacity }, (_, bucket) => bucket);
    this.#successor = Int32Array.from(this.#remaining);
    this.#inUse = Int32Array.from(this.#remaining);
    this.#position = Int32Array.from(this.#remaining);
    this.#stack = Int32Array.from(this.#remaining).toReversed();
    this.#stackSize = capacity;
  }

  get bucketCount(): number {
    return this.#bucketCount;
  }

  find(low: number, high: number): number {
    const remaining = this.#remaining;
    const key = low ^ high;
    let bucket = scaled(key, this.capacity);
    // Removing the only working bucket also stores 0, but an empty set is never searched.
    while ((remaining[bucket] as number) > 0) {
      const limit = remaining[bucket] as number;
      let next = scaled(mix32(key + Math.imul(bucket + 1, GOLDEN)), limit);
      // A count of at least `limit` means that `next` was removed no later than `bucket`.
      while ((remaining[next] as number) >= limit) next = this.#successor[next] as number;
      bucket = next;
    }
    return bucket;
  }

  add(): number {
    const bucket = this.#stack[--this.#stackSize] as number;
    const count = this.capacity - this.#stackSize - 1;
    this.#remaining[bucket] = 0;
    this.#position[this.#inUse[count] as number] = count;
    this.#inUse[this.#position[bucket] as number] = bucket;
    this.#successor[bucket] = bucket;
    this.#bucketCount = Math.max(this.#bucketCount, bucket + 1);
    return bucket;
  }

  remove(bucket: number): void {
    this.#stack[this.#stackSize++] = bucket;
    const count = this.capacity - this.#stackSize;
    const last = this.#inUse[count] as number;
    this.#remaining[bucket] = count;
    this.#inUse[this.#position[bucket] as number] = last;
    this.#successor[bucket] = last;
    this.#position[last] = this.#position[bucket] as number;
  }

  removed(): readonly number[] {
    return Array.from(this.#stack.subarray(this.capacity - this.#bucketCount, this.#stackSize));
  }

  memoryBytes(): number {
    return 5 * this.#remaining.byteLength;
  }
}
