import { createMaglev, createRing, type Locator, type Key } from "@quorate/consistent-hashing";
import type { Random } from "@quorate/runtime";
import type { PickContext } from "../../pick.ts";
import { type Endpoint, weightAsCandidate } from "../../endpoint.ts";
import type { Fleet } from "../fleet.ts";
import type { Candidates, Chooser, KeyedChooser, Policy } from "../policy.ts";
import { WeightedRandom } from "./random.ts";

/**
 * Picks the owner of the request's `hashKey` on a hash ring or in a Maglev table, in O(1). Without
 * a key it picks at random. When an endpoint becomes unhealthy, only its keys move (with Maglev, a
 * few others too). It uses the configured weights, so slow start moves no keys.
 *
 * With a `loadFactor`, a key skips endpoints that have more than that multiple of their share of
 * the requests in flight ("Consistent hashing with bounded loads", Mirrokni, Thorup and
 * Zadimoghaddam, SODA 2018).
 */
export class Hashing implements Policy {
  readonly hashes = true;
  readonly #fleet: Fleet;
  readonly #random: Random;
  readonly #makeLocator: () => Locator;
  readonly #loadFactor: number;

  constructor(
    fleet: Fleet,
    random: Random,
    table: "ring" | "maglev",
    loadFactor: number = Infinity,
  ) {
    this.#fleet = fleet;
    this.#random = random;
    this.#makeLocator = () => (table === "ring" ? createRing() : createMaglev());
    this.#loadFactor = loadFactor;
  }

  chooser(): KeyedChooser {
    const keyless = new WeightedRandom(this.#fleet, this.#random).chooser();
    const locator = this.#makeLocator();
    return this.#loadFactor === Infinity
      ? new HashingChooser(this.#fleet, locator, keyless)
      : new BoundedChooser(this.#fleet, locator, keyless, this.#loadFactor);
  }
}

class HashingChooser implements KeyedChooser {
  readonly fleet: Fleet;
  readonly locator: Locator;
  readonly slotOf = new Map<string, number>();
  readonly #keyless: Chooser;

  constructor(fleet: Fleet, locator: Locator, keyless: Chooser) {
    this.fleet = fleet;
    this.locator = locator;
    this.#keyless = keyless;
  }

  update(candidates: Candidates): void {
    this.#keyless.update(candidates);
    this.slotOf.clear();
    for (let at = 0; at < candidates.count; at++) {
      const slot = candidates.slots[at] as number;
      const endpoint = this.fleet.endpoints[slot];
      if (endpoint !== undefined) this.slotOf.set(endpoint.id, slot);
    }
    for (const { name } of this.locator.nodes()) {
      if (!this.slotOf.has(name)) this.locator.remove(name);
    }
    for (const [name, slot] of this.slotOf) {
      const weight = weightAsCandidate(this.fleet.endpoints[slot] as Endpoint);
      if (this.locator.has(name)) this.locator.setWeight(name, weight);
      else this.locator.add({ name, weight });
    }
  }

  pick(nowMs: number, context: PickContext | undefined): number {
    const key = context?.hashKey ?? undefined;
    return key === undefined ? this.#keyless.pick(nowMs, undefined) : this.slotFor(key);
  }

  ownerOf(key: Key): number {
    return this.slotOf.get(this.locator.locate(key)) as number;
  }

  protected slotFor(key: Key): number {
    return this.ownerOf(key);
  }

  pickAmong(key: Key, accepts: (slot: number) => boolean): number {
    const name = this.locator.locateWhere(key, (id) => accepts(this.slotOf.get(id) as number));
    return name === undefined ? -1 : (this.slotOf.get(name) as number);
  }
}

class BoundedChooser extends HashingChooser {
  readonly #loadFactor: number;
  readonly #hasCapacity: (name: string) => boolean;
  #totalWeight = 0;
  /** The bound on requests in flight per unit of weight. Recomputed for each keyed pick. */
  #limitPerWeight = 0;

  constructor(fleet: Fleet, locator: Locator, keyless: Chooser, loadFactor: number) {
    super(fleet, locator, keyless);
    this.#loadFactor = loadFactor;
    this.#hasCapacity = (name) => this.#isBelowLimit(this.slotOf.get(name) as number);
  }

  override update(candidates: Candidates): void {
    super.update(candidates);
    this.#totalWeight = 0;
    for (const { weight } of this.locator.nodes()) this.#totalWeight += weight;
  }

  override pickAmong(key: Key, accepts: (slot: number) => boolean): number {
    this.#updateLimit();
    const slot = super.pickAmong(key, (one) => accepts(one) && this.#isBelowLimit(one));
    return slot < 0 ? super.pickAmong(key, accepts) : slot;
  }

  protected override slotFor(key: Key): number {
    this.#updateLimit();
    // The limits add up to more than the requests in flight, so some endpoint has capacity.
    return this.slotOf.get(this.locator.locateWhere(key, this.#hasCapacity) as string) as number;
  }

  #updateLimit(): void {
    this.#limitPerWeight = (this.#loadFactor * (this.fleet.totalInFlight + 1)) / this.#totalWeight;
  }

  #isBelowLimit(slot: number): boolean {
    const { endpoints, inFlight } = this.fleet;
    return (
      (inFlight[slot] as number) <
      this.#limitPerWeight * weightAsCandidate(endpoints[slot] as Endpoint)
    );
  }
}
