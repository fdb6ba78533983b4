import type { Random } from "@quorate/runtime";
import type { Fleet } from "../fleet.ts";
import { type LatencyEstimateOptions, LatencyEstimates } from "../latency-estimates.ts";
import type { Chooser, Policy } from "../policy.ts";

/** A policy whose choosers share a moving average of each endpoint's latency. */
export abstract class LatencyPolicy implements Policy {
  readonly followsLoad = true;
  protected readonly fleet: Fleet;
  protected readonly random: Random;
  protected readonly estimates: LatencyEstimates;

  constructor(fleet: Fleet, random: Random, options: LatencyEstimateOptions) {
    this.fleet = fleet;
    this.random = random;
    this.estimates = new LatencyEstimates(fleet, options);
  }

  abstract chooser(): Chooser;

  joined(slot: number, nowMs: number): void {
    this.estimates.joined(slot, nowMs);
  }

  finished(slot: number, nowMs: number, latencyMs: number, failed: boolean): void {
    this.estimates.finished(slot, nowMs, latencyMs, failed);
  }

  expectedMs(slot: number, _nowMs: number): number | undefined {
    return this.estimates.estimateMs(slot) || undefined;
  }
}
