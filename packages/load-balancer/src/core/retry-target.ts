import { type Key, xxh32 } from "@quorate/consistent-hashing";
import type { PickContext } from "../pick.ts";
import type { Avoidance } from "./avoidance.ts";
import type { Fleet } from "./fleet.ts";
import type { Lanes } from "./lanes.ts";
import type { Member } from "./member.ts";

/** Number of policy picks to try before scanning. Policies do not know which IDs are excluded. */
const MAX_DRAWS = 4;
/** Added to an avoided endpoint's load to rank it last. It exceeds any load or 32-bit hash. */
const AVOIDED = 1e12;
const NONE: ReadonlySet<string> = new Set();

/** Chooses the endpoint for a retry or hedge, which should avoid the endpoints already tried. */
export class RetryTarget {
  readonly #lanes: Lanes;
  readonly #fleet: Fleet;
  readonly #members: readonly (Member | undefined)[];
  readonly #avoidance: Avoidance | undefined;

  constructor(
    lanes: Lanes,
    fleet: Fleet,
    members: readonly (Member | undefined)[],
    avoidance: Avoidance | undefined,
  ) {
    this.#avoidance = avoidance;
    this.#lanes = lanes;
    this.#fleet = fleet;
    this.#members = members;
  }

  /**
   * Returns the first of these that exists. All but the last are outside `exclude`. An endpoint is
   * available unless its last request ended with a 503 or a refused or reset connection.
   *
   * 1. An available endpoint that the policy picks, starting with `drawn`.
   * 2. The least busy available candidate, from another zone or priority if necessary. One that
   *    is avoided counts as busier than all others. With a key, a hash takes the place of load.
   * 3. The candidate that was found unavailable longest ago, or else such an endpoint that is
   *    ejected or unhealthy.
   * 4. `drawn` if it is available, otherwise the same as 3 without exclusions.
   */
  choose(drawn: number, exclude: ReadonlySet<string>, nowMs: number, context: PickContext): number {
    const key = context.hashKey ?? undefined;
    const next =
      key === undefined
        ? this.#redraw(drawn, exclude, nowMs, context)
        : this.#nextForKey(drawn, key, exclude);
    if (next >= 0) return next;
    for (const candidates of this.#lanes.candidateGroups) {
      const best = this.#leastBusy(candidates, exclude, key);
      if (best >= 0) return best;
    }
    const lastResort = this.lastResort(exclude);
    if (lastResort >= 0) return lastResort;
    return this.#isAvailable(drawn, NONE) ? drawn : this.lastResort(NONE);
  }

  /** Step 3 of `choose`. Returns -1 if every endpoint that a retry may use is excluded. */
  lastResort(exclude: ReadonlySet<string>): number {
    const { candidateGroups, retrySlots, panic } = this.#lanes;
    const healthy = panic ? -1 : this.#longestAgo(candidateGroups.flat(), exclude);
    return healthy >= 0 ? healthy : this.#longestAgo(retrySlots, exclude);
  }

  #longestAgo(slots: readonly number[], exclude: ReadonlySet<string>): number {
    let best = -1;
    let bestAtMs = Infinity;
    for (const slot of slots) {
      const { endpoint, unavailableAtMs } = this.#members[slot] as Member;
      if (unavailableAtMs >= bestAtMs || exclude.has(endpoint.id)) continue;
      best = slot;
      bestAtMs = unavailableAtMs;
    }
    return best;
  }

  #redraw(
    drawn: number,
    exclude: ReadonlySet<string>,
    nowMs: number,
    context: PickContext,
  ): number {
    let slot = drawn;
    for (let draw = 0; draw < MAX_DRAWS; draw++) {
      if (this.#isAvailable(slot, exclude)) return slot;
      slot = this.#lanes.choose().pick(nowMs, context);
    }
    return -1;
  }

  /**
   * Step 1 of `choose` for a request with a key. Returns -1 if it finds no endpoint.
   *
   * With zones or priorities, an ejection can move a key to another lane (the candidates of one
   * zone and priority). A tried endpoint that was unavailable is about to be ejected, so the retry
   * goes where the key will be then. If that lane has no acceptable endpoint, all tried endpoints
   * are treated as ejected.
   */
  #nextForKey(drawn: number, key: Key, exclude: ReadonlySet<string>): number {
    const accepts = (slot: number): boolean => this.#isAvailable(slot, exclude);
    if (accepts(drawn)) return drawn;
    const lanes = this.#lanes;
    if (!lanes.hasPreference) return lanes.pickAmong(key, accepts);
    const memberOf = (slot: number): Member => this.#members[slot] as Member;
    const tried = lanes.retrySlots.filter((slot) => exclude.has(memberOf(slot).endpoint.id));
    const down = tried.filter((slot) => memberOf(slot).unavailableAtMs >= 0);
    const near =
      down.length > 0 ? lanes.pickWithout(down, key, accepts) : lanes.pickAmong(key, accepts);
    return near >= 0 ? near : lanes.pickWithout(tried, key, accepts);
  }

  #isAvailable(slot: number, exclude: ReadonlySet<string>): boolean {
    const { endpoint, unavailableAtMs } = this.#members[slot] as Member;
    return unavailableAtMs < 0 && !exclude.has(endpoint.id);
  }

  #leastBusy(slots: readonly number[], exclude: ReadonlySet<string>, key: Key | undefined): number {
    const { inFlight, weight, endpoints } = this.#fleet;
    const seed = key === undefined ? undefined : xxh32(key);
    let best = -1;
    let bestLoad = Infinity;
    for (const slot of slots) {
      let load =
        seed === undefined
          ? ((inFlight[slot] as number) + 1) / (weight[slot] as number)
          : xxh32(endpoints[slot]!.id, seed);
      if (this.#avoidance?.reasonFor(slot) !== undefined) load += AVOIDED;
      if (load >= bestLoad || !this.#isAvailable(slot, exclude)) continue;
      best = slot;
      bestLoad = load;
    }
    return best;
  }
}
