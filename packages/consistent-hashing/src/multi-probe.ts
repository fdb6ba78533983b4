import { is, type OptionRules } from "@quorate/runtime/options/internal";
import { MultiProbePlacement } from "./core/multi-probe.ts";
import type { Locator } from "./locator.ts";
import { nodeInfos } from "./node.ts";
import { HASH_RULES, type HashOptions, locatorParts } from "./options.ts";
import { PlacedLocator } from "./placed-locator.ts";
import { validate } from "./validate.ts";

const MAX_PROBES = 1_024;

export interface MultiProbeOptions extends HashOptions {
  /**
   * The number of ring positions that each key is hashed to, an integer from 1 to 1,024. With k
   * probes and many nodes, the largest share is about 1 + 1/(k - 1) times the mean.
   *
   * @default 21
   */
  readonly probes?: number;
}

const RULES: OptionRules<MultiProbeOptions> = {
  ...HASH_RULES,
  probes: is.integer({ min: 1, max: MAX_PROBES }),
};

/**
 * Creates a multi-probe locator, which holds very many nodes in about 12 bytes each. The ring has
 * one point per unit of weight, and weights must be integers. A key is hashed to several positions
 * and goes to the nearest point. A lookup takes O(probes), and only the keys that must move do.
 *
 * A node whose point closely follows another gets few keys or none. With many nodes, no node gets
 * much more than the mean. With few nodes, the balance can be very uneven.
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
