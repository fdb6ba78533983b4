import type { Random } from "@quorate/runtime";
import type { Fleet } from "../fleet.ts";
import type { LatencyEstimates } from "../latency-estimates.ts";
import type { Chooser } from "../policy.ts";
import { BetterOfTwo } from "./better-of-two.ts";
import { LatencyPolicy } from "./latency-policy.ts";

/** The cost per request in flight on an endpoint that has no samples yet. */
const UNKNOWN_MS = 1_000;

/**
 * Samples two endpoints by weight and picks the lower estimate × (in flight + 1), in O(1). The
 * estimate jumps up to any higher sample and decays over time. As in Finagle, it also decays while
 * the endpoint is idle, so that a slow endpoint is eventually tried again.
 *
 * Source: Finagle, com.twitter.finagle.loadbalancer.PeakEwma.
 */
export class PeakEwma extends LatencyPolicy {
  constructor(fleet: Fleet, random: Random) {
    super(fleet, random, { peak: true });
  }

  override chooser(): Chooser {
    return new PeakEwmaChooser(this.fleet, this.random, this.estimates);
  }

  override expectedMs(slot: number, nowMs: number): number | undefined {
    return this.estimates.decayedMs(slot, nowMs) || undefined;
  }
}

class PeakEwmaChooser extends BetterOfTwo {
  readonly #fleet: Fleet;
  readonly #estimates: LatencyEstimates;

  constructor(fleet: Fleet, random: Random, estimates: LatencyEstimates) {
    super(fleet, random);
    this.#fleet = fleet;
    this.#estimates = estimates;
  }

  protected override isCheaper(slot: number, than: number, nowMs: number): boolean {
    let cost = 0;
    let otherCost = 0;
    // A loop, because V8 has the budget to inline `#costOf` only once.
    for (let turn = 0; turn < 2; turn++) {
      cost = otherCost;
      otherCost = this.#costOf(turn === 0 ? slot : than, nowMs);
    }
    return cost < otherCost;
  }

  #costOf(slot: number, nowMs: number): number {
    const inFlight = this.#fleet.inFlight[slot] as number;
    const estimateMs = this.#estimates.decayedMs(slot, nowMs);
    return estimateMs === 0 ? inFlight * UNKNOWN_MS : estimateMs * (inFlight + 1);
  }
}
