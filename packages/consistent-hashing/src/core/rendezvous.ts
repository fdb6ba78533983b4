import { mix32, murmur3Bits } from "../hash/murmur3.ts";
import type { Membership } from "./membership.ts";
import { negativeLog } from "./natural-log.ts";
import type { Placement } from "./placement.ts";

/**
 * Rendezvous hashing, also called highest random weight (Thaler and Ravishankar, 1998). Each node
 * computes a pseudorandom score u for the key, and the highest score wins.
 *
 * With weights, a node's cost is -ln(u)/w, an exponential variable with rate w, and the lowest cost
 * wins. Shares then follow the weights exactly (Schindelhauer and Schomaker, SPAA 2005).
 */
export class RendezvousPlacement implements Placement {
  readonly #members: Membership;
  readonly #seed: number;
  // These arrays are parallel and sorted by node name, so the first name wins a tie. `#first` and
  // `#second` are two hashes of the name.
  #slots = new Int32Array(0);
  #first = new Int32Array(0);
  #second = new Int32Array(0);
  #weights = new Float64Array(0);
  /** False if all weights are equal. The highest score then has the lowest cost. */
  #weighted = false;

  constructor(members: Membership, seed: number) {
    this.#members = members;
    this.#seed = seed;
  }

  find(low: number): number {
    return this.#slots[this.#weighted ? this.#lowestCost(low) : this.#highestScore(low)] as number;
  }

  /** Scans all nodes for each slot that it offers, and so needs no extra memory. */
  visit(low: number, _high: number, accept: (slot: number) => boolean): number {
    let cost = -1;
    let last = -1;
    for (let offered = 0; offered < this.#slots.length; offered++) {
      last = this.#nextAfter(low, cost, last);
      cost = this.#cost(low, last);
      const slot = this.#slots[last] as number;
      if (accept(slot)) return slot;
    }
    return -1;
  }

  checkWeights(): void {
    // Every valid weight is supported.
  }

  add(): void {
    this.#rebuild(this.#members.byName);
  }

  remove(slot: number): void {
    this.#rebuild(this.#members.byName.filter((other) => other !== slot));
  }

  updateWeight(): void {
    this.#rebuild(this.#members.byName);
  }

  memoryBytes(): number {
    return (
      this.#slots.byteLength +
      this.#first.byteLength +
      this.#second.byteLength +
      this.#weights.byteLength
    );
  }

  #rebuild(slots: readonly number[]): void {
    const names = slots.map((slot) => this.#members.name(slot));
    this.#slots = Int32Array.from(slots);
    this.#first = Int32Array.from(names, (name) => murmur3Bits(name, this.#seed));
    this.#second = Int32Array.from(names, (name) => murmur3Bits(name, ~this.#seed));
    this.#weights = Float64Array.from(slots, (slot) => this.#members.weight(slot));
    this.#weighted = this.#weights.some((weight) => weight !== this.#weights[0]);
  }

  #highestScore(low: number): number {
    const first = this.#first;
    const second = this.#second;
    let highest = -1;
    let index = 0;
    for (let at = 0; at < first.length; at++) {
      const nodeScore = score(low, first[at] as number, second[at] as number) >>> 0;
      if (nodeScore > highest) {
        highest = nodeScore;
        index = at;
      }
    }
    return index;
  }

  #lowestCost(low: number): number {
    let lowest = Infinity;
    let index = 0;
    for (let at = 0; at < this.#slots.length; at++) {
      const cost = this.#cost(low, at);
      if (cost < lowest) {
        lowest = cost;
        index = at;
      }
    }
    return index;
  }

  /** Returns the index with the lowest (cost, index) pair that is greater than the given pair. */
  #nextAfter(low: number, cost: number, index: number): number {
    let lowest = Infinity;
    let next = 0;
    for (let at = 0; at < this.#slots.length; at++) {
      const nodeCost = this.#cost(low, at);
      if (nodeCost < lowest && (nodeCost > cost || (nodeCost === cost && at > index))) {
        lowest = nodeCost;
        next = at;
      }
    }
    return next;
  }

  #cost(low: number, at: number): number {
    const bits = score(low, this.#first[at] as number, this.#second[at] as number);
    return negativeLog(bits) / (this.#weights[at] as number);
  }
}

/** Uses two hashes of the node's name, so that nodes still differ if one of the hashes collides. */
function score(key: number, first: number, second: number): number {
  const mixed = Math.imul(key ^ first, 0x9e3779b1);
  return mix32((mixed ^ (mixed >>> 15)) + second);
}
