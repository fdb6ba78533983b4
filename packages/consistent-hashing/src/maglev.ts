import { type OptionRules } from "@quorate/runtime/options/internal";
import { byMultiplication, MaglevPlacement } from "./core/maglev.ts";
import type { Locator } from "./locator.ts";
import { nodeInfos } from "./node.ts";
import { HASH_RULES, type HashOptions, locatorParts } from "./options.ts";
import type { Key } from "./key.ts";
import { noNodes, PlacedLocator } from "./placed-locator.ts";
import { validate, type ValueRule } from "./validate.ts";

/** Maximum table size, the same as in Envoy. */
const MAX_TABLE_SIZE = 5_000_011;

export interface MaglevOptions extends HashOptions {
  /**
   * The size of the lookup table: a prime number up to 5,000,011, ideally at least 100 times the
   * number of nodes. A larger table spreads keys more evenly and moves fewer keys unnecessarily.
   * Each entry uses 4 bytes.
   *
   * @default 65537
   */
  readonly tableSize?: number;
}

export const TABLE_SIZE_RULE: ValueRule = {
  expected: `a prime number of at most ${MAX_TABLE_SIZE}, such as 65537`,
  accepts: (value) => isTableSize(value as number),
};

const RULES: OptionRules<MaglevOptions> = { ...HASH_RULES, tableSize: TABLE_SIZE_RULE };

/**
 * Creates a Maglev locator, which suits load balancers. A lookup reads one table entry. With at
 * least 100 entries per node, each node's share is within 1% of its fair share by weight.
 *
 * A change also moves a few keys between unaffected nodes: under 1% for one node with the default
 * table. The first lookup after a change rebuilds the table.
 *
 * @throws {ConsistentHashingError} `invalid-option`, `invalid-node`, `invalid-weight`,
 * `duplicate-node`, `full`
 */
export function createMaglev(options: MaglevOptions = {}): Locator {
  const {
    nodes = [],
    hash = "murmur3",
    seed = 0,
    tableSize = 65_537,
  } = validate.options("createMaglev", options, RULES);
  const parts = locatorParts(
    "maglev",
    hash,
    seed,
    { tableSize },
    (members) => new MaglevPlacement(members, tableSize, byMultiplication),
  );
  return new MaglevLocator(parts, nodeInfos(nodes));
}

function isTableSize(size: number): boolean {
  if (!Number.isInteger(size) || size < 2 || size > MAX_TABLE_SIZE) return false;
  for (let divisor = 2; divisor * divisor <= size; divisor++) {
    if (size % divisor === 0) return false;
  }
  return true;
}

class MaglevLocator extends PlacedLocator<MaglevPlacement> {
  override locate(key: Key): string {
    if (this.count === 0) throw noNodes();
    return this.names[this.placement.find(this.low(key), 0)] as string;
  }
}
