import { critical, is, type OptionRules } from "@quorate/runtime/options";
import { MultiProbePlacement } from "./core/multi-probe.ts";
import type { Locator } from "./locator.ts";
import { nodeInfos } from "./node.ts";
import { HASH_RULES, type HashOptions, locatorParts } from "./options.ts";
import { PlacedLocator } from "./placed-locator.ts";
import { validate } from "./validate.ts";

const MAX_PROBES = 1_024;

export interface MultiProbeOptions extends HashOptions {
  /**
   * Positions to which a key is hashed. With k of them the greatest share of many nodes is about
   * 1 + 1/(k - 1) times the mean. A whole number from 1 to 1,024.
   *
   * @default 21
   */
  readonly probes?: number;
}

const RULES: OptionRules<MultiProbeOptions> = {
  ...HASH_RULES,
  probes: critical(is.integer({ min: 1, max: MAX_PROBES }), ["k", "probeCount", "numProbes"]),
};

/**
 * Multi-probe consistent hashing: a ring with one point a node (as many as its weight, a whole
 * number), and the nearest point to any of several positions of the key. Lookup O(probes), about 12
 * bytes a node, nothing moves needlessly. No node of many gets much more than the mean, but one whose
 * point lies close to another's gets little or nothing; of a few nodes, the others then have its share.
 * For very many nodes in little memory.
 *
 * @throws {ConsistentHashingError} `invalid-option`, `invalid-node`, `invalid-weight`,
 * `duplicate-node`, `full`
 */
export function createMultiProbe(options: MultiProbeOptions = {}): Locator {
  const {
    nodes = [],
    hash = "murmur3",
    seed = 0,
    probes = 21,
  } = validate.options("createMultiProbe", options, RULES);
  const parts = locatorParts(
    "multi-probe",
    hash,
    seed,
    { probes },
    (members) => new MultiProbePlacement(members, probes, seed),
  );
  return new PlacedLocator(parts, nodeInfos(nodes));
}
