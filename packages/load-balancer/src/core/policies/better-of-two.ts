import type { Random } from "@quorate/runtime";
import type { Fleet } from "../fleet.ts";
import type { Candidates, Chooser } from "../policy.ts";
import { WeightedRandomChooser } from "./random.ts";

/**
 * Samples two candidates by weight and picks the cheaper one, or the first in a tie, in O(1). See
 * `FullScan` for why the comparison is a method.
 */
export abstract class BetterOfTwo implements Chooser {
  readonly #sampler: WeightedRandomChooser;

  constructor(fleet: Fleet, random: Random) {
    this.#sampler = new WeightedRandomChooser(fleet, random);
  }

  /** Returns no cost, because V8 boxes a fraction that a call returns unless it is inlined. */
  protected abstract isCheaper(slot: number, than: number, nowMs: number): boolean;

  update(candidates: Candidates): void {
    this.#sampler.update(candidates);
  }

  pick(nowMs: number): number {
    const one = this.#sampler.pick();
    const other = this.#sampler.another(one);
    return this.isCheaper(other, one, nowMs) ? other : one;
  }
}
