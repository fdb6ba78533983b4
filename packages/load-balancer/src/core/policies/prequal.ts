import type { Random } from "@quorate/runtime";
import type { Fleet } from "../fleet.ts";
import type { Candidates, Chooser, Policy } from "../policy.ts";
import { ProbePool } from "../probe-pool.ts";
import { RunningQuantile } from "../running-quantile.ts";
import { WeightedRandom } from "./random.ts";

// These values are those of the paper, which also evicts one response per pick.
const PROBES_PER_PICK = 3;
/** Maximum number of probe responses in the pool. */
const POOL_SIZE = 16;
const MAX_RESPONSE_AGE_MS = 1_000;
/** An endpoint is hot above this quantile of the recent in-flight counts. */
const HOT_QUANTILE = 0.84;
/** The net rate at which the pool fills, δ in the paper. */
const FILL_RATE = 1;

const QUANTILE_WINDOW = 64;
/** Keeps the load of an endpoint with a negligible weight finite. */
const MAX_WEIGHT_FACTOR = 1_000;
const TARGETS_AHEAD = 64;
/** One 53-bit random number selects several endpoints, leaving 32 bits for the last one. */
const MAX_OUTCOMES: number = 2 ** 21;

/**
 * Probes random endpoints asynchronously for their requests in flight from all clients and their
 * latency at that load. Picks the cold endpoint with the lowest latency, or else the one with the
 * fewest requests, in O(pool size). Requests count relative to weight. Requires a `probe`.
 *
 * Source: B. Wydrowski et al., "Load is not what you should balance: introducing Prequal",
 * NSDI 2024.
 */
export class Prequal implements Policy {
  readonly followsLoad = true;
  readonly #fleet: Fleet;
  readonly #random: Random;
  readonly #inFlight = new RunningQuantile(QUANTILE_WINDOW, HOT_QUANTILE);
  #maxUses = 2;
  #probesDue = 0;
  /** A stack of `#targetsLeft` slots to probe next. */
  readonly #targets = new Int32Array(TARGETS_AHEAD);
  #targetsLeft = 0;
  /** Evictions alternate between the oldest and the worst response. */
  #removeOldest = false;
  /** Whether the pool's costs must be recomputed. */
  #areCostsStale = false;
  #hotAbove = 0;
  /** Among the candidates. Requests on an endpoint with half this weight count double. */
  #maxWeight = 0;
  #isCandidate: Uint8Array = new Uint8Array();
  #candidates: Candidates = { slots: new Int32Array(), count: 0 };
  readonly pool: ProbePool = new ProbePool(POOL_SIZE, MAX_RESPONSE_AGE_MS);

  constructor(fleet: Fleet, random: Random) {
    this.#fleet = fleet;
    this.#random = random;
  }

  chooser(): Chooser {
    return new PrequalChooser(this, this.#fleet, this.#random);
  }

  joined(slot: number): void {
    this.pool.removeSlot(slot);
  }

  /**
   * Picks one of `candidates`, or returns -1 if no probe response is usable. Later probes also go
   * to these candidates.
   *
   * @param isCandidate By slot, 1 for candidates. Must be a new array whenever they change.
   */
  choose(nowMs: number, candidates: Candidates, isCandidate: Uint8Array): number {
    if (isCandidate !== this.#isCandidate) {
      this.#candidates = candidates;
      this.#isCandidate = isCandidate;
      this.#maxUses = this.#reuses();
      this.#maxWeight = 0;
      for (let at = 0; at < candidates.count; at++) {
        const weight = this.#fleet.weight[candidates.slots[at] as number] as number;
        this.#maxWeight = Math.max(this.#maxWeight, weight);
      }
      this.#targetsLeft = 0;
      this.#areCostsStale = true;
    }
    const { pool } = this;
    pool.expire(nowMs);
    if (this.#areCostsStale || this.#inFlight.value !== this.#hotAbove) this.#updateCosts();
    const slot = pool.use(this.#maxUses);
    this.#probesDue += PROBES_PER_PICK;
    if (this.#removeOldest) pool.removeOldest();
    else pool.removeWorst();
    this.#removeOldest = !this.#removeOldest;
    return slot;
  }

  nextProbe(): number {
    if (this.#probesDue < 1 || (this.#targetsLeft === 0 && !this.#drawTargets())) return -1;
    this.#probesDue--;
    return this.#targets[--this.#targetsLeft] as number;
  }

  probed(slot: number, nowMs: number, inFlight: number, latencyMs: number): void {
    const factor = Math.max(1, this.#maxWeight / (this.#fleet.weight[slot] || 1));
    const load = Math.round(inFlight * Math.min(factor, MAX_WEIGHT_FACTOR));
    this.pool.add(slot, nowMs, load, latencyMs);
    this.#inFlight.add(load);
  }

  #updateCosts(): void {
    this.#hotAbove = this.#inFlight.value;
    this.#areCostsStale = false;
    this.pool.setCriteria(this.#hotAbove, this.#isCandidate);
  }

  /** Returns false if there are no candidates to probe. */
  #drawTargets(): boolean {
    const { slots, count } = this.#candidates;
    if (count === 0) return false;
    const targets = this.#targets;
    for (let drawn = 0, uniform = 0, outcomes = MAX_OUTCOMES + 1; drawn < TARGETS_AHEAD; drawn++) {
      outcomes *= count;
      if (outcomes > MAX_OUTCOMES) {
        uniform = this.#random.next();
        outcomes = count;
      }
      const at = Math.trunc(uniform * count);
      // The fractional part is uniform again, with fewer random bits.
      uniform = uniform * count - at;
      targets[drawn] = slots[at] as number;
    }
    this.#targetsLeft = TARGETS_AHEAD;
    return true;
  }

  /**
   * The number of picks that one response may serve, so that the pool does not run empty. This is
   * the paper's b_reuse, rounded up to an integer, or 2 where its denominator is not positive.
   */
  #reuses(): number {
    const share = 1 - Math.min(1, POOL_SIZE / Math.max(1, this.#candidates.count));
    const spare = share * PROBES_PER_PICK - 1;
    return spare <= 0 ? 2 : Math.max(1, Math.ceil((1 + FILL_RATE) / spare));
  }
}

class PrequalChooser implements Chooser {
  readonly #policy: Prequal;
  readonly #fallback: Chooser;
  readonly #fleet: Fleet;
  #isCandidate: Uint8Array = new Uint8Array();
  #candidates: Candidates = { slots: new Int32Array(), count: 0 };

  constructor(policy: Prequal, fleet: Fleet, random: Random) {
    this.#policy = policy;
    this.#fleet = fleet;
    this.#fallback = new WeightedRandom(fleet, random).chooser();
  }

  update(candidates: Candidates): void {
    this.#candidates = candidates;
    this.#fallback.update(candidates);
    this.#isCandidate = new Uint8Array(this.#fleet.slotLimit);
    for (let at = 0; at < candidates.count; at++) {
      this.#isCandidate[candidates.slots[at] as number] = 1;
    }
  }

  pick(nowMs: number): number {
    const slot = this.#policy.choose(nowMs, this.#candidates, this.#isCandidate);
    return slot < 0 ? this.#fallback.pick(nowMs, undefined) : slot;
  }
}
