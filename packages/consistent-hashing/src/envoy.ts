import { is, type OptionRules } from "@quorate/runtime/options/internal";
import { ConsistentHashingError } from "./consistent-hashing-error.ts";
import { EnvoyRingPlacement } from "./core/envoy-ring.ts";
import { byRemainder, MaglevPlacement } from "./core/maglev.ts";
import type { Locator } from "./locator.ts";
import { TABLE_SIZE_RULE } from "./maglev.ts";
import { checkIntegerWeight, nodeInfos } from "./node.ts";
import { locatorParts, SET_RULES, type SetOptions } from "./options.ts";
import { PlacedLocator } from "./placed-locator.ts";
import { validate } from "./validate.ts";

/** Envoy's limit for both ring size options. */
const MAX_RING_SIZE = 8_388_608;

export interface EnvoyRingOptions extends SetOptions {
  /**
   * Envoy's `minimum_ring_size`: 1 to 8,388,608.
   *
   * @default 1024
   */
  readonly minimumRingSize?: number;
  /**
   * Envoy's `maximum_ring_size`: `minimumRingSize` to 8,388,608.
   *
   * @default 8388608
   */
  readonly maximumRingSize?: number;
}

const RING_SIZE = is.integer({ min: 1, max: MAX_RING_SIZE });
const RING_RULES: OptionRules<EnvoyRingOptions> = {
  ...SET_RULES,
  minimumRingSize: RING_SIZE,
  maximumRingSize: RING_SIZE,
};

/**
 * Creates a locator that chooses the same host as Envoy's `ring_hash` policy with the XX_HASH
 * function. Weights must be integers.
 *
 * Name each node with the string that Envoy hashes for the host: its address (`10.0.0.1:80`),
 * hostname or `hash_key`. List the hosts in the same order as in Envoy. `locate` hashes a key the
 * way Envoy hashes a header value, and `locateHash` accepts Envoy's 64-bit hash.
 *
 * @throws {ConsistentHashingError} `invalid-option`, `invalid-node`, `invalid-weight`,
 * `duplicate-node`, `full`
 */
export function createEnvoyRing(options: EnvoyRingOptions = {}): Locator {
  const {
    nodes = [],
    minimumRingSize = 1_024,
    maximumRingSize = MAX_RING_SIZE,
  } = validate.options("createEnvoyRing", options, RING_RULES);
  if (minimumRingSize > maximumRingSize) {
    throw new ConsistentHashingError(
      "invalid-option",
      `minimumRingSize (${minimumRingSize}) must not exceed maximumRingSize (${maximumRingSize})`,
    );
  }
  const parts = locatorParts(
    "envoy-ring",
    "xxh64",
    0,
    { minimumRingSize, maximumRingSize },
    (members) => new EnvoyRingPlacement(members, minimumRingSize, maximumRingSize),
  );
  return new PlacedLocator(parts, nodeInfos(nodes));
}

export interface EnvoyMaglevOptions extends SetOptions {
  /**
   * Envoy's `table_size`: a prime number up to 5,000,011.
   *
   * @default 65537
   */
  readonly tableSize?: number;
}

const MAGLEV_RULES: OptionRules<EnvoyMaglevOptions> = { ...SET_RULES, tableSize: TABLE_SIZE_RULE };

/**
 * Creates a locator that chooses the same host as Envoy's Maglev policy. Names, weights and hashes
 * work as in `createEnvoyRing`, but the order of the nodes does not matter.
 *
 * If you do not need to match Envoy, use `createMaglev`, which is faster and gives exact plans.
 *
 * @throws {ConsistentHashingError} `invalid-option`, `invalid-node`, `invalid-weight`,
 * `duplicate-node`, `full`
 */
export function createEnvoyMaglev(options: EnvoyMaglevOptions = {}): Locator {
  const { nodes = [], tableSize = 65_537 } = validate.options(
    "createEnvoyMaglev",
    options,
    MAGLEV_RULES,
  );
  const checkWeight = (weight: number): void => checkIntegerWeight(weight, "Envoy's Maglev");
  const parts = locatorParts(
    "envoy-maglev",
    "xxh64",
    0,
    { tableSize },
    (members) => new MaglevPlacement(members, tableSize, byRemainder, checkWeight),
  );
  return new PlacedLocator(parts, nodeInfos(nodes));
}
