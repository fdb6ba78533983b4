import type { Key } from "./key.ts";
import type { NodeInfo, NodeSpec } from "./node.ts";
import type { LocatorState } from "./state.ts";

/** The name of an algorithm. The last three reproduce the placement of other programs. */
export type Algorithm =
  | "ring"
  | "rendezvous"
  | "jump"
  | "maglev"
  | "multi-probe"
  | "anchor"
  | "memento"
  | "ketama"
  | "envoy-ring"
  | "envoy-maglev";

export interface LocateAllOptions {
  /**
   * Groups nodes by the returned value, compared as in a `Set`, and selects at most one node per
   * group. `(node) => node.zone` puts replicas in different zones; all nodes without a zone then
   * form one group. Must be synchronous, and must not modify the node or the locator.
   */
  readonly distinctBy?: (node: NodeInfo) => unknown;
}

/**
 * A set of nodes that assigns each key to one of them. All methods are synchronous. A call that
 * throws leaves the locator unchanged.
 */
export interface Locator {
  readonly algorithm: Algorithm;
  /** The number of nodes. */
  readonly size: number;
  /**
   * A counter that increases with every change, for invalidating derived data. It starts at 0 and
   * is not part of the saved state.
   */
  readonly version: number;

  /**
   * Returns the name of the node that owns `key`. Does not allocate for bytes or for strings of up
   * to 21,845 code units, except when it rebuilds a table after a change.
   *
   * @throws {ConsistentHashingError} `no-nodes`, `invalid-key`
   */
  locate(key: Key): string;
  /**
   * Returns up to `count` distinct nodes in the key's preference order, starting with the result of
   * `locate`. Returns fewer if there are not enough nodes or `distinctBy` groups, and an empty
   * array if the locator is empty.
   *
   * @throws {ConsistentHashingError} `invalid-key`; `invalid-option` if `count` is not an integer
   * of at least 0 or `options` is invalid
   */
  locateAll(key: Key, count: number, options?: LocateAllOptions): string[];
  /**
   * Returns the first node in the key's preference order for which `accept` returns true, such as
   * the first healthy node. Returns `undefined` only after `accept` has rejected every node.
   *
   * `accept` must be synchronous and may be called more than once for a node. It may remove the
   * node that it rejects. `index` is a small integer that identifies the node while it is a member.
   *
   * @throws {ConsistentHashingError} `invalid-key`; `invalid-option` if `accept` is not a function
   * or returns a promise
   */
  locateWhere(key: Key, accept: (name: string, index: number) => boolean): string | undefined;
  /**
   * Same as `locate`, for a key that is already hashed. `hash` is from 0 to 2^32-1. Jump hashing
   * and the two Envoy modes also accept a bigint up to 2^64-1.
   *
   * @throws {ConsistentHashingError} `no-nodes`, `invalid-option`
   */
  locateHash(hash: number | bigint): string;
  /**
   * Returns the hash that this locator uses for `key`, as a bigint if the hash has 64 bits. The
   * ranges of a `plan` refer to these hashes.
   *
   * @throws {ConsistentHashingError} `invalid-key`
   */
  hashOf(key: Key): number | bigint;

  /**
   * Adds a node. A string is the name of a node with weight 1.
   *
   * @throws {ConsistentHashingError} `duplicate-node`, `invalid-node`, `invalid-weight`, `full`
   */
  add(node: string | NodeSpec): void;
  /**
   * Removes a node and reassigns its keys to the remaining nodes.
   *
   * @throws {ConsistentHashingError} `unknown-node`; `not-last` with jump hashing
   */
  remove(name: string): void;
  /**
   * Changes a node's weight.
   *
   * @throws {ConsistentHashingError} `unknown-node`, `invalid-weight`, `full`, `not-last`
   */
  setWeight(name: string, weight: number): void;
  has(name: string): boolean;
  /** Returns a copy of all nodes, sorted by name in UTF-16 code unit order. */
  nodes(): readonly NodeInfo[];
  /**
   * Returns each node's fraction of the hash space, from 0 to 1. The result is exact for
   * `createRing`, `createMaglev` and `createKetama`, and otherwise estimated from 65,536 hashes.
   */
  shares(): ReadonlyMap<string, number>;
  /** Returns the size of the lookup tables in bytes, excluding the names and records of nodes. */
  memoryBytes(): number;
  /** Returns the state as plain data for `fromJSON`. Equal locators have equal states. */
  toJSON(): LocatorState;
}
