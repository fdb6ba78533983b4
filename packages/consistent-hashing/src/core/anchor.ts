import { mix32 } from "../hash/murmur3.ts";
import type { BucketAlgorithm } from "./buckets.ts";
import { GOLDEN } from "./rehash.ts";
import { scaled } from "./scaled.ts";

/**
 * AnchorHash (Mendelson, Vargaftik, Barabash, Lorenz, Keslassy, Orda, "AnchorHash: A Scalable
 * Consistent Hash", IEEE/ACM ToN 2020), algorithms 3 and 4: buckets that are not in use count as
 * removed from a set of fixed capacity. The arrays' names are the paper's.
 */
export class AnchorBuckets implements BucketAlgorithm {
  readonly name = "AnchorHash";
  readonly capacity: number;
  readonly lastOnly = false;
  /** A: of a removed bucket, how many were left after its removal; 0 of one in use. */
  readonly #remaining: Int32Array;
  /** K: of a removed bucket, its successor. */
  readonly #successor: Int32Array;
  /** W: the buckets in use, in the first N places; L: at which place a bucket is. */
  readonly #inUse: Int32Array;
  readonly #position: Int32Array;
  /** R: the removed ones; those never in use are at the bottom. */
  readonly #stack: Int32Array;
  #stackSize: number;
  /** The buckets that were ever in use are those below. */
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
    // Bucket 0 has 0 left in both senses: it is the last one to be removed.
    while ((remaining[bucket] as number) > 0) {
      const limit = remaining[bucket] as number;
      let next = scaled(mix32(key + Math.imul(bucket + 1, GOLDEN)), limit);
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
