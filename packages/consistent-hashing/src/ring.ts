import { critical, is, type OptionRules } from "@quorate/runtime/options";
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
   * Virtual points of a node of weight 1; a node of weight w has w times as many, rounded. The
   * shares' standard deviation is about 1/√points: 8 % at 160. A whole number from 1 to 65,536; 8
   * to 13 bytes a point.
   *
   * @default 160
   */
  readonly pointsPerWeight?: number;
}

const RULES: OptionRules<RingOptions> = {
  ...HASH_RULES,
  pointsPerWeight: critical(is.integer({ min: 1, max: MAX_POINTS_PER_WEIGHT }), [
    "points",
    "pointsPerNode",
    "replicas",
    "vnodes",
    "vnodeCount",
    "virtualNodes",
  ]),
};

/**
 * A hash ring with virtual points and an index to them: any node may leave, replicas are the next
 * nodes around the ring, and what moves at a change are ranges that `plan` lists. Lookup O(1);
 * joining and leaving O(points of all). A node takes keys from others only as it joins, and gives
 * up only its own as it leaves.
 *
 * @throws {ConsistentHashingError} `invalid-option`, `invalid-node`, `invalid-weight`,
 * `duplicate-node`, `full`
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
