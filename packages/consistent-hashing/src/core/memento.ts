import { mix32 } from "../hash/murmur3.ts";
import { type BucketAlgorithm, MAX_BUCKETS } from "./buckets.ts";
import { jump } from "./jump.ts";
import { GOLDEN } from "./rehash.ts";
import { scaled } from "./scaled.ts";

/**
 * MementoHash, from Coluzzi, Brocco, Antonucci and Leidi, "MementoHash: A Stateful, Minimal Memory,
 * Best Performing Consistent Hash Algorithm", 2023.
 *
 * It extends jump hashing with a record of the removed buckets. A key that lands on a removed
 * bucket is rehashed among the buckets that remained after that removal.
 */
export class MementoBuckets implements BucketAlgorithm {
  readonly name = "MementoHash";
  readonly capacity: number = MAX_BUCKETS;
  readonly lastOnly = false;
  /** The paper's n: the number of working and removed buckets. */
  #size = 0;
  /**
   * Maps each removed bucket to its replacement, whose number also equals the count of buckets
   * that remained.
   */
  readonly #replacers = new Map<number, number>();
  readonly #removed: number[] = [];

  get bucketCount(): number {
    return this.#size;
  }

  find(low: number, high: number): number {
    let bucket = jump(low, high, this.#size, "google");
    if (this.#replacers.size === 0) return bucket;
    for (
      let remaining = this.#replacers.get(bucket);
      remaining !== undefined;
      remaining = this.#replacers.get(bucket)
    ) {
      let next = scaled(mix32((low ^ high) + Math.imul(bucket + 1, GOLDEN)), remaining);
      // If the chosen bucket was removed earlier than this one, follow its replacements.
      for (
        let replacer = this.#replacers.get(next);
        replacer !== undefined && replacer >= remaining;
        replacer = this.#replacers.get(next)
      ) {
        next = replacer;
      }
      bucket = next;
    }
    return bucket;
  }

  add(): number {
    const bucket = this.#removed.pop();
    if (bucket === undefined) return this.#size++;
    this.#replacers.delete(bucket);
    return bucket;
  }

  remove(bucket: number): void {
    if (this.#removed.length === 0 && bucket === this.#size - 1) {
      this.#size--;
      return;
    }
    this.#replacers.set(bucket, this.#size - this.#removed.length - 1);
    this.#removed.push(bucket);
  }

  removed(): readonly number[] {
    return [...this.#removed];
  }

  /** Estimates one map entry and one array element per removed bucket. */
  memoryBytes(): number {
    return this.#removed.length * 40;
  }
}
