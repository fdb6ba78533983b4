import { describeValue } from "@quorate/runtime/options/internal";
import { ConsistentHashingError } from "./consistent-hashing-error.ts";

/** Maximum length of a node name, in UTF-16 code units. */
const MAX_NAME_LENGTH = 1_024;
const MAX_WEIGHT = 2 ** 32 - 1;
const MAX_NODES = 2 ** 20;

/** A node to add to a locator. Other properties are ignored, so it can be a record of your own. */
export interface NodeSpec {
  /**
   * A unique name: well-formed Unicode of 1 to 1,024 UTF-16 code units. Placement is computed from
   * the name, so every process must spell it the same way.
   */
  readonly name: string;
  /**
   * The node's share of the keys, relative to the other weights: greater than 0 and at most 2^32-1.
   * Only `createRing`, `createRendezvous` and `createMaglev` accept fractions.
   *
   * @default 1
   */
  readonly weight?: number;
  /**
   * The node's failure domain, such as an availability zone, rack or machine. It does not affect
   * `locate`. Use it with the `distinctBy` option of `locateAll`.
   */
  readonly zone?: string;
}

/** A member of a locator, with the default weight filled in. */
export interface NodeInfo {
  readonly name: string;
  readonly weight: number;
  readonly zone?: string;
}

/**
 * Validates a node and fills in its default weight.
 *
 * @throws {ConsistentHashingError} `invalid-node`, `invalid-weight`
 */
export function nodeInfo(spec: string | NodeSpec): NodeInfo {
  if (typeof spec === "string") return { name: checkedName(spec), weight: 1 };
  if (typeof spec !== "object" || spec === null || Array.isArray(spec)) {
    throw invalidNode(
      `a node must be a name or { name, weight, zone }, not ${describeValue(spec)}`,
    );
  }
  const { name, weight = 1, zone } = spec;
  checkedName(name);
  if (zone !== undefined && typeof zone !== "string") {
    throw invalidNode(
      `the zone of node ${describeValue(name)} must be a string, not ${describeValue(zone)}`,
    );
  }
  checkWeight(name, weight);
  return zone === undefined ? { name, weight } : { name, weight, zone };
}

/**
 * Validates a list of nodes.
 *
 * @throws {ConsistentHashingError} `invalid-node`, `invalid-weight`, `duplicate-node`, `full`
 */
export function nodeInfos(specs: readonly (string | NodeSpec)[]): NodeInfo[] {
  checkNodeCount(specs.length);
  const names = new Set<string>();
  return Array.from(specs, (spec) => {
    const node = nodeInfo(spec);
    if (names.has(node.name)) throw duplicateNode(node.name);
    names.add(node.name);
    return node;
  });
}

/** Orders nodes with distinct names by UTF-16 code units, which does not depend on the locale. */
export function compareNames(a: NodeInfo, b: NodeInfo): number {
  return a.name < b.name ? -1 : 1;
}

/** @throws {ConsistentHashingError} `invalid-node` */
export function checkedName(name: unknown): string {
  if (typeof name !== "string" || name.length === 0 || name.length > MAX_NAME_LENGTH) {
    throw invalidNode(
      `a node name must be a string of 1 to ${MAX_NAME_LENGTH} characters, ` +
        `not ${describeValue(name)}`,
    );
  }
  if (!name.isWellFormed()) {
    throw invalidNode(`a node name must be well-formed Unicode, not ${describeValue(name)}`);
  }
  return name;
}

/** @throws {ConsistentHashingError} `invalid-weight` */
export function checkWeight(name: string, weight: number): void {
  if (typeof weight === "number" && weight > 0 && weight <= MAX_WEIGHT) return;
  const hint = weight === 0 ? "; to stop using a node, remove it" : "";
  throw new ConsistentHashingError(
    "invalid-weight",
    `the weight of node ${describeValue(name)} must be a number greater than 0 ` +
      `and at most ${MAX_WEIGHT}, not ${describeValue(weight)}${hint}`,
  );
}

/** @throws {ConsistentHashingError} `invalid-weight` */
export function checkIntegerWeight(
  weight: number,
  algorithm: string,
  max: number = MAX_WEIGHT,
): void {
  if (Number.isInteger(weight) && weight >= 1 && weight <= max) return;
  throw new ConsistentHashingError(
    "invalid-weight",
    `a weight for ${algorithm} must be an integer from 1 to ${max}, not ${weight}`,
  );
}

/** @throws {ConsistentHashingError} `full` */
export function checkNodeCount(count: number): void {
  if (count <= MAX_NODES) return;
  throw new ConsistentHashingError(
    "full",
    `a locator can have at most ${MAX_NODES} nodes, not ${count}`,
  );
}

export function duplicateNode(name: string): ConsistentHashingError {
  return new ConsistentHashingError(
    "duplicate-node",
    `duplicate node ${describeValue(name)}; to give a node more keys, increase its weight`,
  );
}

export function unknownNode(name: unknown): ConsistentHashingError {
  const message =
    typeof name === "string"
      ? `unknown node ${describeValue(name)}`
      : `expected the name of a node, not ${describeValue(name)}`;
  return new ConsistentHashingError("unknown-node", message);
}

function invalidNode(message: string): ConsistentHashingError {
  return new ConsistentHashingError("invalid-node", message);
}
