import type { SavedBuckets } from "./bucket-history.ts";
import { BucketPlacement } from "./core/buckets.ts";
import { MementoBuckets } from "./core/memento.ts";
import type { Locator } from "./locator.ts";
import { compareNames, nodeInfos } from "./node.ts";
import { HASH_RULES, type HashOptions, locatorParts } from "./options.ts";
import { PlacedLocator } from "./placed-locator.ts";
import { validate } from "./validate.ts";

export type MementoOptions = HashOptions;

/**
 * Creates a MementoHash locator, a variant of jump hashing from which any node can be removed. Keys
 * are spread evenly, and only the keys that must move do. A lookup takes O(ln nodes), plus a little
 * for removed nodes, and the algorithm stores only the removals. Weights must be integers.
 *
 * Placement depends on the order of changes. Every process must apply the same changes in the same
 * order, or share the state from `toJSON`.
 *
 * @throws {ConsistentHashingError} `invalid-option`, `invalid-node`, `invalid-weight`,
 * `duplicate-node`, `full`
 */
export function createMemento(options: MementoOptions = {}): Locator {
  return mementoLocator(options);
}

/** Implements `createMemento`. `fromJSON` also passes the saved buckets. */
export function mementoLocator(options: MementoOptions, saved?: SavedBuckets): Locator {
  const {
    nodes = [],
    hash = "murmur3",
    seed = 0,
  } = validate.options("createMemento", options, HASH_RULES);
  const parts = locatorParts(
    "memento",
    hash,
    seed,
    {},
    (members) => new BucketPlacement(members, new MementoBuckets()),
  );
  return new PlacedLocator(parts, nodeInfos(nodes).sort(compareNames), saved);
}
