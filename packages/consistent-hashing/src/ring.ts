import { is, type OptionRules } from "@quorate/runtime/options/internal";
import { RingPlacement } from "./core/ring.ts";
import type { Locator } from "./locator.ts";
import { nodeInfos } from "./node.ts";
import { HASH_RULES, type HashOptions, locatorParts } from "./options.ts";
import type { Key } from "./key.ts";
import { noNodes, PlacedLocator } from "./placed-locator.ts";
import { validate } from "./validate.ts";

const MAX_POINTS_PER_WEIGHT = 65_536;

export interface RingOptions extends HashOptions {
  /**
   * The number of virtual nodes (points) per unit of weight, an integer from 1 to 65,536. A node
   * has `weight × pointsPerWeight` points, rounded, and at least one. The standard deviation of the
   * shares is about 1/√points, which is 8% at 160. Each point uses 10 to 17 bytes.
   *
   * @default 160
   */
  readonly pointsPerWeight?: number;
}

const RULES: OptionRules<RingOptions> = {
  ...HASH_RULES,
  pointsPerWeight: is.integer({ min: 1, max: MAX_POINTS_PER_WEIGHT }),
};

/**
 * Creates a hash ring with virtual nodes, the best choice for most programs. A new node only
 * receives keys, and removing a node moves only its keys. Replicas are the next nodes around the
 * ring, and `plan` lists exactly which hash ranges a change moves.
 *
 * A lookup takes O(1). Adding or removing a node takes time proportional to the total number of
 * points, which is limited to 2^24.
 *
 * @throws {ConsistentHashingError} `invalid-option`, `invalid-node`, `invalid-weight`,
 * `duplicate-node`, `full`
 *
 * @example
 * ```ts
 * import { createRing } from "@quorate/consistent-hashing";
 *
 * const ring = createRing({ nodes: ["cache-1", "cache-2", "cache-3"] });
 * console.log(ring.locate("user:42")); // cache-2
 * console.log(ring.locateAll("user:42", 2)); // [ 'cache-2', 'cache-1' ]
 *
 * ring.add("cache-4"); // About a quarter of the keys move, all of them to cache-4.
 * ```
 *
 * @see The guide `docs/shard-a-cache.md`, which ships with this package.
 */
export function createRing(options: RingOptions = {}): Locator {
  const {
    nodes = [],
    hash = "murmur3",
    seed = 0,
    pointsPerWeight = 160,
  } = validate.options("createRing", options, RULES);
  const parts = locatorParts(
    "ring",
    hash,
    seed,
    { pointsPerWeight },
    (members) => new RingPlacement(members, pointsPerWeight, seed),
  );
  return new RingLocator(parts, nodeInfos(nodes));
}

class RingLocator extends PlacedLocator<RingPlacement> {
  override locate(key: Key): string {
    if (this.count === 0) throw noNodes();
    return this.names[this.placement.find(this.low(key))] as string;
  }
}
