import type { Random } from "@quorate/runtime";
import type { Fleet } from "../fleet.ts";
import type { Candidates, Chooser, Policy } from "../policy.ts";
import { ProbePool } from "../probe-pool.ts";
import { RunningQuantile } from "../running-quantile.ts";
import { RandomPolicy } from "./random.ts";

/** How Prequal probes and chooses; the paper's values are the defaults. */
export interface PrequalOptions {
  /** Probes sent for each pick; above 0, maybe a fraction. @default 3 */
  readonly probesPerPick?: number;
  /** Probes removed for each pick, by turns the oldest and the worst. From 0. @default 1 */
  readonly removalsPerPick?: number;
  /** Most answers kept. From 2. @default 16 */
  readonly poolSize?: number;
  /** How long an answer is used, milliseconds. @default 1000 */
  readonly maxAgeMs?: number;
  /** An endpoint is hot above this quantile of the latest in-flight counts. @default 0.84 */
  readonly hotQuantile?: number;
  /** How fast the pool may grow, as the paper's δ. @default 1 */
  readonly delta?: number;
}

const RECENT = 64;
const MOST_AVERSE = 101;
const TARGETS_AHEAD = 64;
/** A random number of 53 bits chooses several endpoints one after the other: 32 bits stay for the last. */
const MOST_OUTCOMES: number = 2 ** 21;

/**
 * Asynchronous probes of random endpoints say how many requests each has in flight, from all clients,
 * and its latency at such a load; the pick is the cold one of lowest latency, or else the one of
 * fewest requests. Needs a `probe`. Per pick O(pool).
 *
 * An endpoint that failed is kept out of the choice as long as its share of failures is above its
 * fellows': the answer of a probe says nothing about errors (the paper's "sinkholing", section 4).
 *
 * Source: B. Wydrowski et al., "Load is not what you should balance: introducing Prequal", NSDI 2024.
 */
export class Prequal implements Policy {
  readonly #fleet: Fleet;
  readonly #random: Random;
  readonly #options: Required<PrequalOptions>;
  readonly #inFlight: RunningQuantile;
  #mostUses = 2;
  #probesDue = 0;
  /** Where the next probes go: the first `#targetsLeft`, from the last of them on. */
  readonly #targets = new Int32Array(TARGETS_AHEAD);
  #targetsLeft = 0;
  #removalsDue = 0;
  #removeOldest = false;
  /**
   * By slot: the factor on what the endpoint costs, 1 to 101 by its share of failures, which decays with
   * each answer.
   */
  #aversion: Float64Array = new Float64Array();
  /** Whether what the pool's answers are judged by has changed. */
  #mustJudge = false;
  #hotAbove = 0;
  #isCandidate: Uint8Array = new Uint8Array();
  #candidates: Candidates = { slots: new Int32Array(), count: 0 };
  readonly pool: ProbePool;

  constructor(fleet: Fleet, random: Random, options: PrequalOptions = {}) {
    this.#fleet = fleet;
    this.#random = random;
    this.#options = {
      probesPerPick: options.probesPerPick ?? 3,
      removalsPerPick: options.removalsPerPick ?? 1,
      poolSize: options.poolSize ?? 16,
      maxAgeMs: options.maxAgeMs ?? 1_000,
      hotQuantile: options.hotQuantile ?? 0.84,
      delta: options.delta ?? 1,
    };
    this.#inFlight = new RunningQuantile(RECENT, this.#options.hotQuantile);
    this.pool = new ProbePool(this.#options.poolSize, this.#options.maxAgeMs);
  }

  chooser(): Chooser {
    return new PrequalChooser(this, this.#fleet, this.#random);
  }

  joined(slot: number): void {
    if (slot >= this.#aversion.length) {
      const grown = new Float64Array(this.#fleet.weight.length);
      grown.set(this.#aversion);
      this.#aversion = grown;
    }
    this.#aversion[slot] = 1;
    this.#mustJudge = true;
    this.pool.forget(slot);
  }

  /**
   * A slot among `candidates`, those of which `isCandidate` is 1; -1 when no answer helps. They are the
   * ones to be probed as well. A change of them comes with another `isCandidate`.
   */
  choose(nowMs: number, candidates: Candidates, isCandidate: Uint8Array): number {
    if (isCandidate !== this.#isCandidate) {
      this.#candidates = candidates;
      this.#isCandidate = isCandidate;
      this.#mostUses = this.#reuses();
      this.#targetsLeft = 0;
      this.#mustJudge = true;
    }
    const { pool } = this;
    pool.expire(nowMs);
    if (this.#mustJudge || this.#inFlight.value !== this.#hotAbove) this.#judge();
    const slot = pool.use(this.#mostUses);
    this.#probesDue += this.#options.probesPerPick;
    this.#removalsDue += this.#options.removalsPerPick;
    while (this.#removalsDue >= 1) {
      this.#removalsDue--;
      if (this.#removeOldest) pool.removeOldest();
      else pool.removeWorst();
      this.#removeOldest = !this.#removeOldest;
    }
    return slot;
  }

  finished(slot: number, _nowMs: number, latencyMs: number, failed: boolean): void {
    if (latencyMs < 0) return;
    const aversion = this.#aversion[slot] as number;
    if (aversion === 1 && !failed) return;
    this.#aversion[slot] = aversion + ((failed ? MOST_AVERSE : 1) - aversion) * 0.2;
    this.#mustJudge = true;
  }

  nextProbe(): number {
    if (this.#probesDue < 1 || (this.#targetsLeft === 0 && !this.#drawTargets())) return -1;
    this.#probesDue--;
    return this.#targets[--this.#targetsLeft] as number;
  }

  probed(slot: number, nowMs: number, inFlight: number, latencyMs: number): void {
    this.pool.add(slot, nowMs, inFlight, latencyMs);
    this.#inFlight.add(inFlight);
  }

  #judge(): void {
    this.#hotAbove = this.#inFlight.value;
    this.#mustJudge = false;
    this.pool.judge(this.#hotAbove, this.#aversion, this.#isCandidate);
  }

  /** False when there is nobody to probe. */
  #drawTargets(): boolean {
    const { slots, count } = this.#candidates;
    if (count === 0) return false;
    const targets = this.#targets;
    for (let drawn = 0, uniform = 0, outcomes = MOST_OUTCOMES + 1; drawn < TARGETS_AHEAD; drawn++) {
      outcomes *= count;
      if (outcomes > MOST_OUTCOMES) {
        uniform = this.#random.next();
        outcomes = count;
      }
      const at = Math.trunc(uniform * count);
      uniform = uniform * count - at;
      targets[drawn] = slots[at] as number;
    }
    this.#targetsLeft = TARGETS_AHEAD;
    return true;
  }

  /** The paper's b_reuse; whole, as uses are. */
  #reuses(): number {
    const { probesPerPick, removalsPerPick, poolSize, delta } = this.#options;
    const share = 1 - Math.min(1, poolSize / Math.max(1, this.#candidates.count));
    const spare = share * probesPerPick - removalsPerPick;
    return spare <= 0 ? 2 : Math.max(1, Math.ceil((1 + delta) / spare));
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
    this.#fallback = new RandomPolicy(random).chooser();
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
