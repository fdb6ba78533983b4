import { describeValue, is, type OptionRules, required } from "@quorate/runtime/options/internal";
import { ConsistentHashingError } from "./consistent-hashing-error.ts";
import type { Key } from "./key.ts";
import type { Locator } from "./locator.ts";
import { unknownNode } from "./node.ts";
import { noNodes } from "./placed-locator.ts";
import { validate } from "./validate.ts";

const MIN_EPSILON = 1e-6;
/** Number of removed nodes whose unreleased load is remembered. The oldest is evicted first. */
const MAX_REMOVED_NODES = 1_024;

export interface BoundedLoadOptions {
  /**
   * How far a node may exceed its fair share of the load: 0.25 allows 25% more. At least
   * 0.000001. A smaller value sends more keys away from their primary node, and `acquire` checks
   * O(1/ε²) nodes.
   */
  readonly epsilon: number;
}

/**
 * Tracks the load on each node. A key goes to its primary node if that node is below capacity, and
 * otherwise to the next node in the key's preference order.
 */
export interface BoundedLoads {
  /** Units of load that current members have acquired and not released. */
  readonly total: number;
  /**
   * Chooses a node for `key`, adds one unit to its load and returns its name. The node's new load
   * does not exceed its `capacity`. Call `release` when the work finishes.
   *
   * @throws {ConsistentHashingError} `no-nodes`, `invalid-key`
   */
  acquire(key: Key): string;
  /**
   * Releases one unit of load. A removed node's load is no longer counted, but it can still be
   * released, even after the node was added again. Does nothing if `name` is not a member.
   *
   * @throws {ConsistentHashingError} `not-acquired` if a member has no load to release;
   * `invalid-option` if `name` is not a string
   */
  release(name: string): void;
  /**
   * Returns the units of load that a node currently has.
   *
   * @throws {ConsistentHashingError} `unknown-node`
   */
  load(name: string): number;
  /**
   * Returns the node's load limit: ⌈(1 + ε) × total × weight / sum of weights⌉. The limit falls as
   * load is released, so a node can exceed it until enough of its own load is released.
   *
   * @throws {ConsistentHashingError} `unknown-node`
   */
  capacity(name: string): number;
}

const RULES: OptionRules<BoundedLoadOptions> = {
  epsilon: required(is.number({ min: MIN_EPSILON })),
};

/**
 * Adds load limits to any locator, following "Consistent hashing with bounded loads" (Mirrokni,
 * Thorup and Zadimoghaddam, 2016). Add and remove nodes through `locator`. A key tries nodes in the
 * same order as `locateWhere`. Loads are counted in this process only.
 *
 * @throws {ConsistentHashingError} `invalid-option`
 */
export function boundLoads(locator: Locator, options: BoundedLoadOptions): BoundedLoads {
  validate.argument("locator", locator, is.object("a Locator", ["locateWhere", "nodes"]));
  const { epsilon } = validate.options("boundLoads", options, RULES);
  return new LocatorWithLoads(locator, epsilon);
}

interface Member {
  load: number;
  weight: number;
}

class LocatorWithLoads implements BoundedLoads {
  readonly #locator: Locator;
  readonly #factor: number;
  readonly #hasCapacity: (name: string) => boolean;
  #members = new Map<string, Member>();
  /** Load that nodes had when they were removed. It may still be released after they return. */
  readonly #loadAtRemoval = new Map<string, number>();
  #totalWeight = 0;
  #total = 0;
  #seenVersion = -1;
  /** Load limit per unit of weight, for the `acquire` in progress. */
  #limit = 0;

  constructor(locator: Locator, epsilon: number) {
    this.#locator = locator;
    this.#factor = 1 + epsilon;
    this.#hasCapacity = (name) => {
      const { load, weight } = this.#members.get(name) as Member;
      return load < Math.ceil(this.#limit * weight);
    };
  }

  get total(): number {
    this.#refresh();
    return this.#total;
  }

  acquire(key: Key): string {
    this.#refresh();
    this.#limit = (this.#factor * (this.#total + 1)) / this.#totalWeight;
    const name = this.#locator.locateWhere(key, this.#hasCapacity);
    // The limits add up to more than the total load, so only an empty locator returns no node.
    if (name === undefined) throw noNodes();
    this.#member(name).load++;
    this.#total++;
    return name;
  }

  release(name: string): void {
    validate.argument("name", name, is.string);
    this.#refresh();
    const member = this.#members.get(name);
    if (member !== undefined && member.load > 0) {
      member.load--;
      this.#total--;
      return;
    }
    const earlier = this.#loadAtRemoval.get(name) ?? 0;
    if (earlier > 1) this.#loadAtRemoval.set(name, earlier - 1);
    else this.#loadAtRemoval.delete(name);
    if (member !== undefined && earlier === 0) {
      throw new ConsistentHashingError(
        "not-acquired",
        `node ${describeValue(name)} has no load to release; call release once for each acquire`,
      );
    }
  }

  load(name: string): number {
    this.#refresh();
    return this.#member(name).load;
  }

  capacity(name: string): number {
    this.#refresh();
    const { weight } = this.#member(name);
    return Math.ceil(((this.#factor * this.#total) / this.#totalWeight) * weight);
  }

  #member(name: string): Member {
    const member = this.#members.get(name);
    if (member !== undefined) return member;
    throw unknownNode(name);
  }

  /** Applies the membership and weight changes made since the last call. */
  #refresh(): void {
    if (this.#seenVersion === this.#locator.version) return;
    this.#seenVersion = this.#locator.version;
    const before = this.#members;
    this.#members = new Map();
    this.#totalWeight = 0;
    this.#total = 0;
    for (const { name, weight } of this.#locator.nodes()) {
      const load = before.get(name)?.load ?? 0;
      this.#members.set(name, { load, weight });
      this.#totalWeight += weight;
      this.#total += load;
    }
    for (const [name, { load }] of before) {
      if (load > 0 && !this.#members.has(name)) this.#rememberLoad(name, load);
    }
  }

  #rememberLoad(name: string, load: number): void {
    const loads = this.#loadAtRemoval;
    loads.set(name, (loads.get(name) ?? 0) + load);
    if (loads.size > MAX_REMOVED_NODES) loads.delete(loads.keys().next().value as string);
  }
}
