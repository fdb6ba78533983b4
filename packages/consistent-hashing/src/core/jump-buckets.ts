import type { BucketAlgorithm } from "./buckets.ts";
import { MAX_BUCKETS } from "./buckets.ts";
import { jump, type JumpRounding } from "./jump.ts";

/** Jump consistent hash as a bucket algorithm. Its only state is the bucket count. */
export class JumpBuckets implements BucketAlgorithm {
  readonly name = "jump hashing";
  readonly capacity: number = MAX_BUCKETS;
  readonly lastOnly = true;
  readonly #rounding: JumpRounding;
  #bucketCount = 0;

  constructor(rounding: JumpRounding) {
    this.#rounding = rounding;
  }

  get bucketCount(): number {
    return this.#bucketCount;
  }

  find(low: number, high: number): number {
    return jump(low, high, this.#bucketCount, this.#rounding);
  }

  add(): number {
    return this.#bucketCount++;
  }

  remove(): void {
    this.#bucketCount--;
  }

  removed(): readonly number[] {
    return [];
  }

  memoryBytes(): number {
    return 0;
  }
}
