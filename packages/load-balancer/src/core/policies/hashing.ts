import {
  createMaglev,
  createRing,
  type Key,
  type Locator,
  type NodeSpec,
} from "@quorate/consistent-hashing";
import type { Random } from "@quorate/runtime";
import { type Endpoint, weightAsCandidate } from "../../endpoint.ts";
import type { Fleet } from "../fleet.ts";
import type { Candidates, Chooser, KeyedChooser, Policy } from "../policy.ts";
import { WeightedRandom } from "./random.ts";

type Table = (options: { readonly nodes: readonly NodeSpec[] }) => Locator;

/** A ring has 160 points per unit of weight, and room for 2^24 points. */
const POINTS_PER_WEIGHT = 160;
const MAX_POINTS: number = 2 ** 24;
/** Weights are scaled if the largest is outside this range: too few points, or needlessly many. */
const MIN_WEIGHT = 0.1;
const MAX_WEIGHT = 1_000;
/** The largest weight after scaling is from this value to twice as much. */
const SCALED_WEIGHT = 8;
/** Each change of a ring moves all its points, so for more changes a new ring is faster. */
const MAX_CHANGES = 16;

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
  readonly #table: Table;
  readonly #loadFactor: number;

  constructor(
    fleet: Fleet,
    random: Random,
    table: "ring" | "maglev",
    loadFactor: number = Infinity,
  ) {
    this.#fleet = fleet;
    this.#random = random;
    this.#table = table === "ring" ? createRing : createMaglev;
    this.#loadFactor = loadFactor;
  }

  chooser(): Chooser {
    return new WeightedRandom(this.#fleet, this.#random).chooser();
  }

  keyedChooser(): KeyedChooser {
    return this.#loadFactor === Infinity
      ? new HashingChooser(this.#fleet, this.#table)
      : new BoundedChooser(this.#fleet, this.#table, this.#loadFactor);
  }
}

export class HashingChooser implements KeyedChooser {
  readonly fleet: Fleet;
  readonly slotOf: Map<string, number> = new Map();
  locator: Locator;
  readonly #table: Table;

  constructor(fleet: Fleet, table: Table = createRing) {
    this.fleet = fleet;
    this.#table = table;
    this.locator = table({ nodes: [] });
  }

  update({ slots, count }: Candidates): void {
    const unit = weightUnit(this.fleet);
    const weights = new Map<string, number>();
    this.slotOf.clear();
    for (const slot of slots.subarray(0, count)) {
      const endpoint = this.fleet.endpoints[slot] as Endpoint;
      this.slotOf.set(endpoint.id, slot);
      weights.set(endpoint.id, Math.max(Number.MIN_VALUE, weightAsCandidate(endpoint) / unit));
    }
    const stale = this.locator.nodes().filter(({ name, weight }) => weights.get(name) !== weight);
    const changes = 2 * stale.length + count - this.locator.nodes().length;
    const nodes = Array.from(weights, ([name, weight]) => ({ name, weight }));
    if (changes > MAX_CHANGES) {
      this.locator = this.#table({ nodes });
      return;
    }
    for (const { name } of stale) this.locator.remove(name);
    for (const node of nodes) if (!this.locator.has(node.name)) this.locator.add(node);
  }

  pick(key: Key): number {
    return this.ownerOf(key);
  }

  ownerOf(key: Key): number {
    return this.slotOf.get(this.locator.locate(key)) as number;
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

  constructor(fleet: Fleet, table: Table, loadFactor: number) {
    super(fleet, table);
    this.#loadFactor = loadFactor;
    this.#hasCapacity = (name) => this.#isBelowLimit(this.slotOf.get(name) as number);
  }

  override update(candidates: Candidates): void {
    super.update(candidates);
    this.#totalWeight = 0;
    for (const slot of this.slotOf.values()) {
      this.#totalWeight += weightAsCandidate(this.fleet.endpoints[slot] as Endpoint);
    }
  }

  override pickAmong(key: Key, accepts: (slot: number) => boolean): number {
    this.#updateLimit();
    const slot = super.pickAmong(key, (one) => accepts(one) && this.#isBelowLimit(one));
    return slot < 0 ? super.pickAmong(key, accepts) : slot;
  }

  override pick(key: Key): number {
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

/**
 * Returns the divisor that makes relative weights fit a ring. It is a power of two and ignores
 * health, so it rarely changes, and an outage moves no keys between the other endpoints.
 */
function weightUnit(fleet: Fleet): number {
  const weights = fleet.endpoints.flatMap((endpoint, slot) =>
    endpoint && fleet.slotOf(endpoint.id) === slot ? [weightAsCandidate(endpoint)] : [],
  );
  const largest = weights.reduce((max, weight) => Math.max(max, weight), 0);
  const fits = (unit: number): boolean =>
    weights.reduce((sum, weight) => sum + Math.ceil((weight / unit) * POINTS_PER_WEIGHT), 0) <=
    MAX_POINTS;
  if (largest >= MIN_WEIGHT && largest <= MAX_WEIGHT && fits(1)) return 1;
  let unit = Math.max(Number.MIN_VALUE, 2 ** Math.floor(Math.log2(largest / SCALED_WEIGHT)));
  while (!fits(unit)) unit *= 2;
  return unit;
}
