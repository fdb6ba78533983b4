import type { Key } from "../../../core/state/key-groups.ts";
import { hashOf } from "./assignment.ts";

/** The fact that an operator has received a key in the task of a partition. */
export interface KeyClaim {
  readonly operator: string;
  readonly key: Key;
  readonly partition: number;
}

/** A key that one operator has received in two tasks. */
export interface SplitKey extends KeyClaim {
  readonly otherPartition: number;
}

/**
 * The partition in which each keyed operator has seen each key. Two claims for one key from
 * different partitions prove that its state is split, in whichever order they arrive.
 *
 * At most `maxKeys` keys are tracked. At the limit, the table halves its share of the hash space.
 * Every process uses the same hash, so the remaining sample is still checked across all tasks.
 */
export class KeyClaims {
  /** The first split key that was found. */
  split: SplitKey | undefined;
  readonly #partitions: ReadonlyMap<string, Map<Key, number>>;
  readonly #maxKeys: number;
  #size = 0;
  /** A key is tracked if these bits of its hash are 0. */
  #sampleMask = 0;

  /** Claims for other operators than `operators` are ignored. */
  constructor(operators: readonly string[], maxKeys: number) {
    this.#partitions = new Map(operators.map((operator) => [operator, new Map()]));
    this.#maxKeys = maxKeys;
  }

  /** Whether the limit was reached, so that only a sample of the keys is checked. */
  get isSampling(): boolean {
    return this.#sampleMask !== 0;
  }

  /** Records a claim. Returns whether it is new, and so must be published to other processes. */
  add(operator: string, key: Key, partition: number): boolean {
    const partitions = this.#partitions.get(operator);
    if (!partitions) return false;
    const owner = partitions.get(key);
    if (owner === partition) return false;
    if (owner !== undefined) {
      if (this.split) return false;
      this.split = { operator, key, partition, otherPartition: owner };
      return true;
    }
    if (!this.#isSampled(key)) return false;
    // A substring would keep the whole decoded record in memory, so store a copy.
    partitions.set(typeof key === "string" ? structuredClone(key) : key, partition);
    if (++this.#size > this.#maxKeys) this.#halveSample();
    return true;
  }

  #isSampled(key: Key): boolean {
    return this.#sampleMask === 0 || (hashOf(String(key)) & this.#sampleMask) === 0;
  }

  #halveSample(): void {
    this.#sampleMask = (this.#sampleMask << 1) | 1;
    for (const partitions of this.#partitions.values()) {
      for (const key of partitions.keys()) {
        if (this.#isSampled(key)) continue;
        partitions.delete(key);
        this.#size--;
      }
    }
  }
}
