import type { Random } from "@quorate/runtime";
import type { Fleet } from "../fleet.ts";
import type { Chooser, Policy } from "../policy.ts";
import { BetterOfTwo } from "./better-of-two.ts";
import { FullScan } from "./full-scan.ts";

/** Picks the highest weight / (in flight + 1)^bias in O(n), and breaks ties at random. */
export class LeastRequests implements Policy {
  readonly followsLoad = true;
  readonly #fleet: Fleet;
  readonly #random: Random;
  readonly #bias: number;

  /** With bias 0 only weights matter. With 1, requests in flight are proportional to weight. */
  constructor(fleet: Fleet, random: Random, bias: number) {
    this.#fleet = fleet;
    this.#random = random;
    this.#bias = bias;
  }

  chooser(): Chooser {
    return new LeastRequestsChooser(this.#fleet, this.#random, this.#bias);
  }
}

class LeastRequestsChooser extends FullScan {
  readonly #fleet: Fleet;
  readonly #bias: number;

  constructor(fleet: Fleet, random: Random, bias: number) {
    super(random);
    this.#fleet = fleet;
    this.#bias = bias;
  }

  protected override costOf(slot: number): number {
    return requestCost(this.#fleet, slot, this.#bias);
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
  readonly #bias: number;

  constructor(fleet: Fleet, random: Random, bias: number) {
    this.#fleet = fleet;
    this.#random = random;
    this.#bias = bias;
  }

  chooser(): Chooser {
    return new TwoChoicesChooser(this.#fleet, this.#random, this.#bias);
  }
}

class TwoChoicesChooser extends BetterOfTwo {
  readonly #fleet: Fleet;
  readonly #bias: number;

  constructor(fleet: Fleet, random: Random, bias: number) {
    super(fleet, random);
    this.#fleet = fleet;
    this.#bias = bias;
  }

  protected override isCheaper(slot: number, than: number): boolean {
    return requestCost(this.#fleet, slot, this.#bias) < requestCost(this.#fleet, than, this.#bias);
  }
}

function requestCost(fleet: Fleet, slot: number, bias: number): number {
  const requests = (fleet.inFlight[slot] as number) + 1;
  return (bias === 1 ? requests : requests ** bias) / (fleet.weight[slot] as number);
}
