import type { Random } from "@quorate/runtime";
import type { PickContext } from "../../pick.ts";
import type { Fleet } from "../fleet.ts";
import type { LatencyEstimates } from "../latency-estimates.ts";
import { Neglect } from "../neglect.ts";
import { OvertakenRequests } from "../overtaken-requests.ts";
import type { Candidates, Chooser } from "../policy.ts";
import { LatencyPolicy } from "./latency-policy.ts";

/** The idle time after which an endpoint's latency estimate is halved. */
const FORGET_MS = 10_000;
/** A request overtakes those that started this multiple of the mean latency before it. */
const LEAD_FACTOR = 4;
/** A success is prompt within this multiple of the mean latency. */
const PROMPT_FACTOR = 2;
/** A neglected endpoint gets a request after this fraction of `forgetMs`. */
const NEGLECT_SHARE = 0.25;

/**
 * Picks the lowest expected latency × ((in flight + 1) / weight)², in O(n). The expected latency is
 * a moving average of this client's samples. It decays while an endpoint is idle, so a slow
 * endpoint is eventually tried again. An endpoint without samples gets one request immediately,
 * and one that has lost every comparison for long gets a few more chances: see `Neglect`.
 *
 * A request whose response has started may be an idle WebSocket, so it does not count as in flight.
 * Such streams only double the cost of an endpoint that has its share of them. Nor does a request
 * count once a much later one has overtaken it, because it may be a long poll.
 *
 * The full scan matters. Clients tend to prefer different endpoints, and a client that is an
 * endpoint's main user can infer its queue from its own requests in flight. The square discourages
 * a second request to a busy endpoint. DESIGN.md lists the alternatives that were simulated.
 *
 * Without the square, this is `least-response-time`, which is `least_time` in nginx Plus.
 */
export class Adaptive extends LatencyPolicy {
  readonly #forgetMs: number;
  readonly #isSquared: boolean;
  readonly #overtaken: OvertakenRequests[] = [];
  readonly #neglect: Neglect[] = [];

  constructor(fleet: Fleet, random: Random, isSquared: boolean, forgetMs: number = FORGET_MS) {
    super(fleet, random, { peak: false });
    this.#forgetMs = forgetMs;
    this.#isSquared = isSquared;
  }

  override joined(slot: number, nowMs: number): void {
    super.joined(slot, nowMs);
    this.#overtaken[slot] = new OvertakenRequests();
    this.#neglect[slot] = new Neglect(nowMs);
  }

  override finished(
    slot: number,
    nowMs: number,
    latencyMs: number,
    failed: boolean,
    startedAtMs: number = nowMs - latencyMs,
  ): void {
    super.finished(slot, nowMs, latencyMs, failed);
    const overtaken = this.#overtaken[slot] as OvertakenRequests;
    overtaken.finished(startedAtMs);
    if (failed) return;
    const { meanMs } = this.estimates;
    if (latencyMs <= PROMPT_FACTOR * meanMs) (this.#neglect[slot] as Neglect).succeededPromptly();
    const leadMs = LEAD_FACTOR * meanMs;
    overtaken.succeeded(startedAtMs - leadMs, nowMs, this.fleet.inFlight[slot] as number);
  }

  override chooser(): Chooser {
    return new AdaptiveChooser(
      this.fleet,
      this.random,
      this.estimates,
      this.#overtaken,
      this.#neglect,
      this.#forgetMs,
      this.#isSquared,
    );
  }
}

class AdaptiveChooser implements Chooser {
  readonly #fleet: Fleet;
  readonly #random: Random;
  readonly #estimates: LatencyEstimates;
  readonly #overtaken: readonly OvertakenRequests[];
  readonly #neglect: readonly Neglect[];
  readonly #forgetMs: number;
  readonly #isSquared: boolean;
  #slots: Int32Array = new Int32Array();
  #count = 0;
  #cheapest: Int32Array = new Int32Array();
  #meanWeight = 1;
  /** The index of the candidate whose turn it is to be checked for neglect. */
  #turn = 0;

  constructor(
    fleet: Fleet,
    random: Random,
    estimates: LatencyEstimates,
    overtaken: readonly OvertakenRequests[],
    neglect: readonly Neglect[],
    forgetMs: number,
    isSquared: boolean,
  ) {
    this.#fleet = fleet;
    this.#random = random;
    this.#estimates = estimates;
    this.#overtaken = overtaken;
    this.#neglect = neglect;
    this.#forgetMs = forgetMs;
    this.#isSquared = isSquared;
  }

  update({ slots, count }: Candidates): void {
    this.#slots = slots;
    this.#count = count;
    this.#cheapest = new Int32Array(count);
    const { weight } = this.#fleet;
    this.#meanWeight =
      slots.subarray(0, count).reduce((sum, slot) => sum + (weight[slot] as number), 0) / count;
  }

  pick(nowMs: number, context: PickContext | undefined): number {
    // A retry may be the request's last chance, and may be a request that fails everywhere.
    if (context?.exclude?.size) return this.#pickCheapest(nowMs);
    this.#turn = (this.#turn + 1) % this.#count;
    const next = this.#slots[this.#turn] as number;
    const slot = this.#takeTurn(next, nowMs) ? next : this.#pickCheapest(nowMs);
    (this.#neglect[slot] as Neglect).picked(nowMs);
    return slot;
  }

  /** Counts a round for an endpoint, and returns whether it is neglected. */
  #takeTurn(slot: number, nowMs: number): boolean {
    const { inFlight, weight } = this.#fleet;
    const neglect = this.#neglect[slot] as Neglect;
    neglect.countRound((weight[slot] as number) / this.#meanWeight);
    const looksBad =
      this.#estimates.estimateMs(slot) > PROMPT_FACTOR * this.#estimates.meanMs ||
      (inFlight[slot] as number) > (this.#overtaken[slot] as OvertakenRequests).count;
    return looksBad && neglect.takeChance(nowMs - NEGLECT_SHARE * this.#forgetMs);
  }

  #pickCheapest(nowMs: number): number {
    const { inFlight, streams, totalStreams, weight } = this.#fleet;
    const perStream = this.#count / (totalStreams + this.#count);
    const { estimatesMs, measuredAtMs } = this.#estimates;
    const unknownMs = this.#estimates.meanMs || 1;
    const forgetMs = this.#forgetMs;
    const isSquared = this.#isSquared;
    const overtaken = this.#overtaken;
    const slots = this.#slots;
    const cheapest = this.#cheapest;
    let minCost = Infinity;
    let ties = 0;
    for (let index = 0; index < this.#count; index++) {
      const slot = slots[index] as number;
      const open = streams[slot] as number;
      // Streams and overtaken requests may be the same ones, so they are not added up.
      const idling = Math.max(open, (overtaken[slot] as OvertakenRequests).count);
      const requests = (inFlight[slot] as number) - idling + 1;
      let expectedMs = estimatesMs[slot] as number;
      // Without a sample, the cost is 0 only while the endpoint has nothing in flight.
      if (expectedMs === 0 && requests + idling > 1) expectedMs = unknownMs;
      const busy = requests / (weight[slot] as number);
      let cost = isSquared ? expectedMs * busy * busy : expectedMs * busy;
      if (open > 0) cost *= 1 + open * perStream;
      else if (requests === 1) {
        const idle = (nowMs - (measuredAtMs[slot] as number)) / forgetMs;
        cost /= 1 + idle * idle;
      }
      if (cost > minCost) continue;
      if (cost < minCost) {
        minCost = cost;
        ties = 0;
      }
      cheapest[ties++] = slot;
    }
    if (ties === 1) return cheapest[0] as number;
    return cheapest[Math.floor(this.#random.next() * ties)] as number;
  }
}
