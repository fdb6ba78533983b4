import { ConsistentHashingError } from "../consistent-hashing-error.ts";
import { xxh64 } from "../hash/xxh64.ts";
import type { Membership } from "./membership.ts";
import type { Placement, Segments } from "./placement.ts";
import { visitByRehash } from "./rehash.ts";

/** Maps a hash to a table entry. */
export interface MaglevIndex {
  entryOf(low: number, high: number, size: number): number;
  /** True if each entry covers one contiguous range of hashes, in ascending order. */
  readonly inOrder: boolean;
}

/** Multiplication is four times as fast as a remainder, and gives each entry one hash range. */
export const byMultiplication: MaglevIndex = {
  entryOf: (low, _high, size) => Math.floor(((low >>> 0) * size) / 2 ** 32),
  inOrder: true,
};

/** Envoy uses the 64-bit hash modulo the table size. */
export const byRemainder: MaglevIndex = {
  entryOf: (low, high, size) => {
    // Computes (high × 2^32 + low) mod size in 16-bit steps, to keep products below 2^53.
    const upper = (((high >>> 0) % size) * 2 ** 16 + (low >>> 16)) % size;
    return (upper * 2 ** 16 + (low & 0xffff)) % size;
  },
  inOrder: false,
};

/** Rebuilds the table at the first lookup after a change, so a batch of changes costs one build. */
export class MaglevPlacement implements Placement {
  readonly #members: Membership;
  readonly #size: number;
  readonly #index: MaglevIndex;
  readonly #checkWeight: ((weight: number) => void) | undefined;
  readonly #find: (low: number, high: number) => number;
  #table: Int32Array = new Int32Array(0);
  #stale = true;

  constructor(
    members: Membership,
    size: number,
    index: MaglevIndex,
    checkWeight?: (weight: number) => void,
  ) {
    this.#members = members;
    this.#size = size;
    this.#index = index;
    this.#checkWeight = checkWeight;
    this.#find = (low, high) => this.find(low, high);
  }

  find(low: number, high: number): number {
    if (this.#stale) this.#build();
    return this.#table[this.#index.entryOf(low, high, this.#size)] as number;
  }

  visit(low: number, high: number, accept: (slot: number) => boolean): number {
    return visitByRehash(this.#find, this.#members, low, high, accept);
  }

  checkWeights(weights: readonly number[], freed: number): void {
    for (const weight of weights) this.#checkWeight?.(weight);
    if (this.#members.size + weights.length - (freed === 0 ? 0 : 1) > this.#size) {
      throw new ConsistentHashingError(
        "full",
        `a Maglev table cannot have more nodes than tableSize, which is ${this.#size}`,
      );
    }
  }

  add(): void {
    this.#stale = true;
  }

  remove(): void {
    this.#stale = true;
  }

  updateWeight(): void {
    this.#stale = true;
  }

  memoryBytes(): number {
    if (this.#stale) this.#build();
    return this.#table.byteLength;
  }

  segments(): Segments | undefined {
    if (!this.#index.inOrder) return undefined;
    if (this.#stale) this.#build();
    const starts: number[] = [];
    const slots: number[] = [];
    for (let entry = 0; entry < this.#size; entry++) {
      const slot = this.#table[entry] as number;
      if (slot === slots.at(-1)) continue;
      starts.push(this.#startOf(entry));
      slots.push(slot);
    }
    return { starts: Float64Array.from(starts), slots: Int32Array.from(slots) };
  }

  /** Returns the first hash of an entry. The loops correct rounding errors in the division. */
  #startOf(entry: number): number {
    let start = Math.ceil((entry * 2 ** 32) / this.#size);
    while (start > 0 && this.#index.entryOf(start - 1, 0, this.#size) >= entry) start--;
    while (this.#index.entryOf(start, 0, this.#size) < entry) start++;
    return start;
  }

  #build(): void {
    const slots = this.#members.byName;
    const total = slots.reduce((sum, slot) => sum + this.#members.weight(slot), 0);
    const entries = slots.map((slot) => ({
      name: this.#members.name(slot),
      share: this.#members.weight(slot) / total,
    }));
    const table = maglevTable(entries, this.#size);
    for (let entry = 0; entry < table.length; entry++) {
      table[entry] = slots[table[entry] as number] as number;
    }
    this.#table = table;
    this.#stale = false;
  }
}

/** A node to place in the table. */
interface Entry {
  readonly name: string;
  /** The node's weight divided by the sum of all weights. */
  readonly share: number;
}

/**
 * Builds the lookup table of Eisenbud et al., "Maglev: A Fast and Reliable Software Network Load
 * Balancer", NSDI 2016, section 3.4. `size` must be prime, and `entries` must be sorted by name.
 * Each table element is an index into `entries`.
 *
 * Nodes take turns claiming the next free element in their own permutation of the table. Hashes and
 * weights follow Envoy, so the table is identical to Envoy's: a node with half the highest weight
 * claims an element every second turn.
 */
function maglevTable(entries: readonly Entry[], size: number): Int32Array {
  const table = new Int32Array(size).fill(-1);
  const offsets = Int32Array.from(entries, ({ name }) => Number(xxh64(name) % BigInt(size)));
  const skips = Int32Array.from(
    entries,
    ({ name }) => Number(xxh64(name, 1n) % BigInt(size - 1)) + 1,
  );
  const maxShare = entries.reduce((max, { share }) => Math.max(max, share), 0);
  const shares = Float64Array.from(entries, ({ share }) => share);
  const due = new Float64Array(entries.length);
  let filled = 0;
  for (let turn = 1; filled < size; turn++) {
    for (let index = 0; index < shares.length && filled < size; index++) {
      if (turn * (shares[index] as number) < (due[index] as number)) continue;
      due[index] = (due[index] as number) + maxShare;
      const skip = skips[index] as number;
      let position = offsets[index] as number;
      while ((table[position] as number) >= 0) {
        position += skip;
        if (position >= size) position -= size;
      }
      table[position] = index;
      offsets[index] = position;
      filled++;
    }
  }
  return table;
}
