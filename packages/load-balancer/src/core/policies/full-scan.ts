import type { Random } from "@quorate/runtime";
import type { Candidates, Chooser } from "../policy.ts";

/**
 * Picks the cheapest candidate in O(n), and breaks ties at random.
 *
 * The cost is a method instead of a callback. V8 can inline the methods of several classes at one
 * call site but only one callback, and a call that is not inlined boxes its result.
 */
export abstract class FullScan implements Chooser {
  readonly #random: Random;
  #slots: Int32Array = new Int32Array();
  #count = 0;
  #cheapest: Int32Array = new Int32Array();

  constructor(random: Random) {
    this.#random = random;
  }

  protected abstract costOf(slot: number): number;

  update({ slots, count }: Candidates): void {
    this.#slots = slots;
    this.#count = count;
    this.#cheapest = new Int32Array(count);
  }

  pick(): number {
    const slots = this.#slots;
    const cheapest = this.#cheapest;
    let minCost = Infinity;
    let ties = 0;
    for (let index = 0; index < this.#count; index++) {
      const slot = slots[index] as number;
      const cost = this.costOf(slot);
      if (cost < minCost) {
        minCost = cost;
        ties = 0;
      }
      if (cost === minCost) cheapest[ties++] = slot;
    }
    if (ties === 1) return cheapest[0] as number;
    return cheapest[Math.floor(this.#random.next() * ties)] as number;
  }
}
