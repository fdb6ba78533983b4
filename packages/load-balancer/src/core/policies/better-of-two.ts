import type { Random } from "@quorate/runtime";
import type { Fleet } from "../fleet.ts";
import type { Candidates, Chooser } from "../policy.ts";
import { WeightedRandomChooser } from "./random.ts";

/**
 * Samples two candidates by weight and picks the cheaper one, or the first in a tie, in O(1). See
 * `FullScan` for why the cost is a method.
 */
export abstract class BetterOfTwo implements Chooser {
  readonly #sampler: WeightedRandomChooser;

  constructor(fleet: Fleet, random: Random) {
    this.#sampler = new WeightedRandomChooser(fleet, random);
  }

  protected abstract costOf(slot: number, nowMs: number): number;

  update(candidates: Candidates): void {
    this.#sampler.update(candidates);
  }

  pick(nowMs: number): number {
    const one = this.#sampler.pick();
    const other = this.#sampler.another(one);
    return this.costOf(other, nowMs) < this.costOf(one, nowMs) ? other : one;
  }
}
