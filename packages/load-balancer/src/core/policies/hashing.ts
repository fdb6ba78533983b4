import { createMaglev, createRing, type Locator, type Key } from "@quorate/consistent-hashing";
import type { Random } from "@quorate/runtime";
import type { PickContext } from "../../pick.ts";
import { type Endpoint, weightAsCandidate } from "../../endpoint.ts";
import type { Fleet } from "../fleet.ts";
import type { Candidates, Chooser, KeyOwners, Policy } from "../policy.ts";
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

  chooser(): Chooser {
    return this.#loadFactor === Infinity
      ? this.keyOwners()
      : new BoundedChooser(this.#fleet, this.#makeLocator(), this.#keyless(), this.#loadFactor);
  }

  readonly keyOwners = (): KeyOwners & Chooser =>
    new HashingChooser(this.#fleet, this.#makeLocator(), this.#keyless());

  #keyless(): Chooser {
    return new WeightedRandom(this.#fleet, this.#random).chooser();
  }
}

class HashingChooser implements Chooser, KeyOwners {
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
    return key === undefined ? this.#keyless.pick(nowMs, undefined) : this.ownerOf(key);
  }

  ownerOf(key: Key): number {
    return this.slotOf.get(this.locator.locate(key)) as number;
  }

  ownerAmong(key: Key, slots: ReadonlySet<number>): number {
    const name = this.locator.locateWhere(key, (id) => slots.has(this.slotOf.get(id) as number));
    return name === undefined ? -1 : (this.slotOf.get(name) as number);
  }
}

class BoundedChooser extends HashingChooser {
  readonly #loadFactor: number;
  readonly #hasCapacity: (name: string) => boolean;
  #totalWeight = 0;
  #limitPerWeight = 0;

  constructor(fleet: Fleet, locator: Locator, keyless: Chooser, loadFactor: number) {
    super(fleet, locator, keyless);
    this.#loadFactor = loadFactor;
    this.#hasCapacity = (name) => {
      const slot = this.slotOf.get(name) as number;
      const limit = this.#limitPerWeight * weightAsCandidate(fleet.endpoints[slot] as Endpoint);
      return (fleet.inFlight[slot] as number) < limit;
    };
  }

  override update(candidates: Candidates): void {
    super.update(candidates);
    this.#totalWeight = 0;
    for (const { weight } of this.locator.nodes()) this.#totalWeight += weight;
  }

  override ownerOf(key: Key): number {
    this.#limitPerWeight = (this.#loadFactor * (this.fleet.totalInFlight + 1)) / this.#totalWeight;
    // The limits add up to more than the requests in flight, so some endpoint has capacity.
    return this.slotOf.get(this.locator.locateWhere(key, this.#hasCapacity) as string) as number;
  }
}
