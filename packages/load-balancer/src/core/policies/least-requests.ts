import type { Random } from "@quorate/runtime";
import type { Fleet } from "../fleet.ts";
import type { Chooser, Policy } from "../policy.ts";
import { BetterOfTwo } from "./better-of-two.ts";
import { FullScan } from "./full-scan.ts";

/** Picks the highest weight / (in flight + 1) in O(n), and breaks ties at random. */
export class LeastRequests implements Policy {
  readonly followsLoad = true;
  readonly #fleet: Fleet;
  readonly #random: Random;

  constructor(fleet: Fleet, random: Random) {
    this.#fleet = fleet;
    this.#random = random;
  }

  chooser(): Chooser {
    return new LeastRequestsChooser(this.#fleet, this.#random);
  }
}

class LeastRequestsChooser extends FullScan {
  readonly #fleet: Fleet;

  constructor(fleet: Fleet, random: Random) {
    super(random);
    this.#fleet = fleet;
  }

  protected override costOf(slot: number): number {
    return requestCost(this.#fleet, slot);
  }
}

/**
 * Samples two endpoints by weight and compares them like `LeastRequests`, in O(1).
 *
 * Source: M. Mitzenmacher, "The power of two choices in randomized load balancing", IEEE TPDS
 * 12(10), 2001; Envoy's least request policy.
 */
export class TwoChoices implements Policy {
  readonly followsLoad = true;
  readonly #fleet: Fleet;
  readonly #random: Random;

  constructor(fleet: Fleet, random: Random) {
    this.#fleet = fleet;
    this.#random = random;
  }

  chooser(): Chooser {
    return new TwoChoicesChooser(this.#fleet, this.#random);
  }
}

class TwoChoicesChooser extends BetterOfTwo {
  readonly #fleet: Fleet;

  constructor(fleet: Fleet, random: Random) {
    super(fleet, random);
    this.#fleet = fleet;
  }

  protected override isCheaper(slot: number, than: number): boolean {
    return requestCost(this.#fleet, slot) < requestCost(this.#fleet, than);
  }
}

function requestCost(fleet: Fleet, slot: number): number {
  return ((fleet.inFlight[slot] as number) + 1) / (fleet.weight[slot] as number);
}
