import { critical, type OptionRules } from "@quorate/runtime/options";
import { byMultiplication, MaglevPlacement } from "./core/maglev.ts";
import type { Locator } from "./locator.ts";
import { nodeInfos } from "./node.ts";
import { HASH_RULES, type HashOptions, locatorParts } from "./options.ts";
import type { Key } from "./key.ts";
import { noNodes, PlacedLocator } from "./placed-locator.ts";
import { validate, type ValueRule } from "./validate.ts";

/** The largest table, as in Envoy. */
const MAX_TABLE_SIZE = 5_000_011;

export interface MaglevOptions extends HashOptions {
  /**
   * Places in the table: a prime number up to 5,000,011, better a hundred times the number of
   * nodes. More places are more even, and move fewer keys for nothing. 4 bytes a place.
   *
   * @default 65537
   */
  readonly tableSize?: number;
}

export const TABLE_SIZE_RULE: ValueRule = critical(
  {
    expected: `a prime number of at most ${MAX_TABLE_SIZE}, such as 65537`,
    accepts: (value) => isTableSize(value as number),
  },
  ["size", "m", "lookupTableSize"],
);

const RULES: OptionRules<MaglevOptions> = { ...HASH_RULES, tableSize: TABLE_SIZE_RULE };

/**
 * Maglev hashing: one look into a table in which each node has as many places as its weight says,
 * to within one in a hundred. A change moves a few keys (under 1 % with the default) between nodes
 * that it does not concern. The table is built at the first lookup after a change. For load
 * balancers, whose connections outlive the few needless moves.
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
