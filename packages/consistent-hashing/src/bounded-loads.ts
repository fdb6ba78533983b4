import { critical, describeValue, is, type OptionRules, required } from "@quorate/runtime/options";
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
   * How far above its share of the load a node may be: 0.25 is a quarter. The less, the more keys
   * go to another than their own node, O(1/ε²) nodes being tried. 0.000001 or more.
   */
  readonly epsilon: number;
}

/** Keys go to their own node as long as that one has room, else to the next in their order. */
export interface BoundedLoads {
  /** How much is acquired and not released, of nodes that are members. */
  readonly total: number;
  /**
   * The node that takes one more unit of load for `key`, which is then counted. At this moment the
   * node has no more than `capacity`.
   *
   * @throws {ConsistentHashingError} `no-nodes`, `invalid-key`
   */
  acquire(key: Key): string;
  /**
   * Gives back one unit. Of a node that has left it does nothing: its load left with it.
   *
   * @throws {ConsistentHashingError} `not-acquired` when the node has no load
   */
  release(name: string): void;
  /** @throws {ConsistentHashingError} `unknown-node` */
  load(name: string): number;
  /**
   * The most that a node may have: ⌈(1 + ε) × total × weight / sum of weights⌉. When loads are
   * released it shrinks, and a node may be above it until enough of its own are.
   *
   * @throws {ConsistentHashingError} `unknown-node`
   */
  capacity(name: string): number;
}

const RULES: OptionRules<BoundedLoadOptions> = {
  epsilon: required(critical(is.number({ min: MIN_EPSILON }), ["eps"])),
};

/**
 * Consistent hashing with bounded loads (Mirrokni, Thorup, Zadimoghaddam, 2016) over any set of
 * nodes. Nodes join and leave through `locator`; the order in which a key tries nodes is its
 * `locateWhere`'s.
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
  /** Of a node of weight 1, for the call under way. */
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
    // The limits sum up to more than all load, so a node that has room is always found.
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

  /** Takes over joins, leaves and weights since the last call. */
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
