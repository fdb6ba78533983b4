import { critical, is, type OptionRules } from "@quorate/runtime/options";
import { ConsistentHashingError } from "./consistent-hashing-error.ts";
import { EnvoyRingPlacement } from "./core/envoy-ring.ts";
import { byRemainder, MaglevPlacement } from "./core/maglev.ts";
import type { Locator } from "./locator.ts";
import { TABLE_SIZE_RULE } from "./maglev.ts";
import { checkIntegerWeight, nodeInfos } from "./node.ts";
import { locatorParts, SET_RULES, type SetOptions } from "./options.ts";
import { PlacedLocator } from "./placed-locator.ts";
import { validate } from "./validate.ts";

/** Envoy's own limit on both ring sizes. */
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
  minimumRingSize: critical(RING_SIZE, ["minRingSize", "ringSize"]),
  maximumRingSize: critical(RING_SIZE, ["maxRingSize"]),
};

/**
 * Envoy's ring hash (`ring_hash`, hash function XX_HASH), bit by bit. A name is what Envoy hashes
 * of a host: its address (`10.0.0.1:80`), its hostname, or its `hash_key`; list the hosts in
 * Envoy's order. `locate` hashes a key as Envoy hashes a header; `locateHash` takes Envoy's 64-bit
 * hash.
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
 * Envoy's Maglev, bit by bit; names and hashes as with `createEnvoyRing`, in any order. Without an
 * Envoy to match, `createMaglev` is faster, and its moves are ranges.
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
