import type { Random } from "@quorate/runtime";
import type { Fleet } from "../fleet.ts";
import type { Candidates, Chooser, Policy } from "../policy.ts";
import { AliasTable } from "./alias-table.ts";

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
