import { is, type OptionRules, required } from "@quorate/runtime/options/internal";
import type { SavedBuckets } from "./bucket-history.ts";
import { AnchorBuckets } from "./core/anchor.ts";
import { BucketPlacement, MAX_BUCKETS } from "./core/buckets.ts";
import type { Locator } from "./locator.ts";
import { compareNames, nodeInfos } from "./node.ts";
import { HASH_RULES, type HashOptions, locatorParts } from "./options.ts";
import { PlacedLocator } from "./placed-locator.ts";
import { validate } from "./validate.ts";

export interface AnchorOptions extends HashOptions {
  /**
   * The maximum sum of all weights, which is the maximum number of nodes if every weight is 1. An
   * integer from 1 to 1,048,576 that cannot be changed later. Each unit uses 20 bytes. A lookup
   * takes about 1 + ln(capacity / nodes) steps.
   */
  readonly capacity: number;
}

const RULES: OptionRules<AnchorOptions> = {
  capacity: required(is.integer({ min: 1, max: MAX_BUCKETS })),
  ...HASH_RULES,
};

/**
 * Creates an AnchorHash locator with a fixed capacity. Any node can be removed, keys are spread
 * evenly, and only the keys that must move do. Lookups do not slow down as nodes are added. Weights
 * must be integers.
 *
 * Placement depends on the order of changes. Every process must apply the same changes in the same
 * order, or share the state from `toJSON`.
 *
 * @throws {ConsistentHashingError} `invalid-option`, `invalid-node`, `invalid-weight`,
 * `duplicate-node`, `full`
 */
export function createAnchor(options: AnchorOptions): Locator {
  return anchorLocator(options);
}

/** Implements `createAnchor`. `fromJSON` also passes the saved buckets. */
export function anchorLocator(options: AnchorOptions, saved?: SavedBuckets): Locator {
  const {
    nodes = [],
    hash = "murmur3",
    seed = 0,
    capacity,
  } = validate.options("createAnchor", options, RULES);
  const parts = locatorParts(
    "anchor",
    hash,
    seed,
    { capacity },
    (members) => new BucketPlacement(members, new AnchorBuckets(capacity)),
  );
  return new PlacedLocator(parts, nodeInfos(nodes).sort(compareNames), saved);
}
