import { RendezvousPlacement } from "./core/rendezvous.ts";
import type { Locator } from "./locator.ts";
import { nodeInfos } from "./node.ts";
import { HASH_RULES, type HashOptions, locatorParts } from "./options.ts";
import { PlacedLocator } from "./placed-locator.ts";
import { validate } from "./validate.ts";

export type RendezvousOptions = HashOptions;

/**
 * Creates a rendezvous (highest random weight) locator. Every node computes a score for the key,
 * and the best score wins. Shares follow any weights exactly, and the runners-up are evenly spread
 * replicas. A node uses 20 bytes. A lookup takes O(nodes), so use it for up to a few dozen nodes.
 *
 * @throws {ConsistentHashingError} `invalid-option`, `invalid-node`, `invalid-weight`,
 * `duplicate-node`, `full`
 */
export function createRendezvous(options: RendezvousOptions = {}): Locator {
  const {
    nodes = [],
    hash = "murmur3",
    seed = 0,
  } = validate.options("createRendezvous", options, HASH_RULES);
  const parts = locatorParts(
    "rendezvous",
    hash,
    seed,
    {},
    (members) => new RendezvousPlacement(members, seed),
  );
  return new PlacedLocator(parts, nodeInfos(nodes));
}
