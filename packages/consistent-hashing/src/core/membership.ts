import {
  checkNodeCount,
  compareNames,
  duplicateNode,
  type NodeInfo,
  nodeInfo,
  type NodeSpec,
  unknownNode,
} from "../node.ts";

/**
 * The nodes of a locator. Each node occupies a slot, a small integer that it keeps while it is a
 * member. Slots depend on the order of additions, so placement must never depend on them. Break
 * ties by name instead, in UTF-16 code unit order.
 */
export class Membership {
  readonly #slots = new Map<string, number>();
  readonly #nodes: (NodeInfo | undefined)[] = [];
  readonly #freeSlots: number[] = [];
  readonly #byName: number[] = [];

  get size(): number {
    return this.#byName.length;
  }

  /** The occupied slots, sorted by node name. */
  get byName(): readonly number[] {
    return this.#byName;
  }

  /** An exclusive upper bound on the occupied slots. */
  get slotLimit(): number {
    return this.#nodes.length;
  }

  node(slot: number): NodeInfo {
    return this.#nodes[slot] as NodeInfo;
  }

  name(slot: number): string {
    return (this.#nodes[slot] as NodeInfo).name;
  }

  weight(slot: number): number {
    return (this.#nodes[slot] as NodeInfo).weight;
  }

  /** @throws {ConsistentHashingError} `unknown-node` */
  slot(name: string): number {
    const slot = this.#slots.get(name);
    if (slot === undefined) throw unknownNode(name);
    return slot;
  }

  has(name: string): boolean {
    return this.#slots.has(name);
  }

  /** @throws {ConsistentHashingError} `invalid-node`, `invalid-weight`, `duplicate-node`, `full` */
  checked(spec: string | NodeSpec): NodeInfo {
    const node = nodeInfo(spec);
    if (this.#slots.has(node.name)) throw duplicateNode(node.name);
    checkNodeCount(this.size + 1);
    return node;
  }

  /** Adds the first nodes and returns their slots. Sorts once, where `add` would be quadratic. */
  initialize(nodes: readonly NodeInfo[]): number[] {
    for (const [slot, node] of nodes.entries()) {
      this.#nodes.push(node);
      this.#slots.set(node.name, slot);
      this.#byName.push(slot);
    }
    this.#byName.sort((a, b) => compareNames(this.node(a), this.node(b)));
    return Array.from(nodes.keys());
  }

  add(node: NodeInfo): number {
    const slot = this.#freeSlots.pop() ?? this.#nodes.length;
    this.#nodes[slot] = node;
    this.#slots.set(node.name, slot);
    this.#byName.splice(this.rank(node.name), 0, slot);
    return slot;
  }

  remove(slot: number): void {
    const { name } = this.node(slot);
    this.#byName.splice(this.rank(name), 1);
    this.#slots.delete(name);
    this.#nodes[slot] = undefined;
    this.#freeSlots.push(slot);
  }

  setWeight(slot: number, weight: number): void {
    this.#nodes[slot] = { ...this.node(slot), weight };
  }

  /** Returns the number of nodes whose names sort before `name`. */
  rank(name: string): number {
    let low = 0;
    let high = this.#byName.length;
    while (low < high) {
      const middle = (low + high) >>> 1;
      if (this.name(this.#byName[middle] as number) < name) low = middle + 1;
      else high = middle;
    }
    return low;
  }

  /** Returns the `rank` of each slot's node, and 0 for free slots. */
  ranks(): Int32Array {
    const ranks = new Int32Array(this.slotLimit);
    for (const [rank, slot] of this.#byName.entries()) ranks[slot] = rank;
    return ranks;
  }
}
