import type { Random } from "@quorate/runtime";
import type { Fleet } from "../fleet.ts";
import type { Candidates, Chooser, Policy } from "../policy.ts";

/** Picks at random in proportion to weight, in O(1). */
export class WeightedRandom implements Policy {
  readonly #fleet: Fleet;
  readonly #random: Random;

  constructor(fleet: Fleet, random: Random) {
    this.#fleet = fleet;
    this.#random = random;
  }

  chooser(): WeightedRandomChooser {
    return new WeightedRandomChooser(this.#fleet, this.#random);
  }
}

/** Samples by weight. `BetterOfTwo` uses it as well. */
export class WeightedRandomChooser implements Chooser {
  readonly #fleet: Fleet;
  readonly #random: Random;
  #slots: Int32Array = new Int32Array();
  #count = 0;
  /** `undefined` if all weights are equal. */
  #table: AliasTable | undefined;

  constructor(fleet: Fleet, random: Random) {
    this.#fleet = fleet;
    this.#random = random;
  }

  update({ slots, count }: Candidates): void {
    this.#slots = slots;
    this.#count = count;
    const weights = Float64Array.from(
      slots.subarray(0, count),
      (slot) => this.#fleet.weight[slot] as number,
    );
    const equal = weights.every((weight) => weight === weights[0]);
    this.#table = equal ? undefined : new AliasTable(weights);
  }

  pick(): number {
    const uniform = this.#random.next();
    const index = this.#table ? this.#table.draw(uniform) : Math.floor(uniform * this.#count);
    return this.#slots[index] as number;
  }

  /** Tries a few times to sample a slot other than `slot`, and returns `slot` if that fails. */
  another(slot: number): number {
    for (let draw = 0; draw < 4; draw++) {
      const other = this.pick();
      if (other !== slot) return other;
    }
    return slot;
  }
}

/**
 * Samples an index by weight in O(1) from one random number. Construction is O(n).
 *
 * Source: M. D. Vose, "A linear algorithm for generating random numbers with a given distribution",
 * IEEE Transactions on Software Engineering 17(9), 1991.
 */
class AliasTable {
  readonly #keep: Float64Array;
  readonly #alias: Int32Array;

  /** @param weights At least one weight, all greater than 0. */
  constructor(weights: ArrayLike<number>) {
    const count = weights.length;
    let total = 0;
    for (let index = 0; index < count; index++) total += weights[index] as number;
    const scaled = Float64Array.from(weights, (weight) => (weight * count) / total);
    this.#keep = new Float64Array(count).fill(1);
    this.#alias = Int32Array.from({ length: count }, (_, index) => index);
    this.#pair(scaled);
  }

  /** @param uniform A random number in [0, 1). */
  draw(uniform: number): number {
    const scaled = uniform * this.#keep.length;
    const index = Math.floor(scaled);
    return scaled - index < (this.#keep[index] as number) ? index : (this.#alias[index] as number);
  }

  /** Tops up each index whose weight is below the mean from one whose weight is above it. */
  #pair(scaled: Float64Array): void {
    const small: number[] = [];
    const large: number[] = [];
    for (const [index, share] of scaled.entries()) (share < 1 ? small : large).push(index);
    while (small.length > 0 && large.length > 0) {
      const low = small.pop() as number;
      const high = large.pop() as number;
      this.#keep[low] = scaled[low] as number;
      this.#alias[low] = high;
      scaled[high] = (scaled[high] as number) - (1 - (scaled[low] as number));
      (scaled[high] < 1 ? small : large).push(high);
    }
  }
}
