import { is, type Rule } from "@quorate/runtime/options/internal";
import { Membership } from "./core/membership.ts";
import type { Placement } from "./core/placement.ts";
import { type HashName, keyHash, type KeyHashName } from "./key-hash.ts";
import type { Algorithm } from "./locator.ts";
import type { NodeSpec } from "./node.ts";
import type { LocatorParts } from "./placed-locator.ts";
import type { ValueRule } from "./validate.ts";

/** Options that every algorithm accepts. */
export interface SetOptions {
  /**
   * The initial nodes, at most 1,048,576. A string is the name of a node with weight 1. Passing all
   * nodes here is much faster than calling `add` for each.
   *
   * @default []
   */
  readonly nodes?: readonly (string | NodeSpec)[];
}

/** Options of the algorithms that hash keys to 32 bits. */
export interface HashOptions extends SetOptions {
  /**
   * The hash function for keys. MurmurHash3 is the fastest of the built-in functions. Choose XXH32
   * to hash long keys with xxhash-wasm and pass the result to `locateHash`. FNV-1a distributes keys
   * poorly and exists only for compatibility.
   *
   * @default "murmur3"
   */
  readonly hash?: HashName;
  /**
   * The hash seed, an integer from 0 to 2^32-1. Changing it changes the placement of every key.
   *
   * @default 0
   */
  readonly seed?: number;
}

export const SET_RULES: Readonly<Record<keyof SetOptions, ValueRule>> = {
  nodes: { expected: "an array", accepts: Array.isArray },
};

/** Every algorithm accepts all five functions, because stored states may name any of them. */
const HASH_NAME: Rule = is.oneOf("murmur3", "xxh32", "fnv1a", "xxh64", "md5");

export const HASH_RULES: Readonly<Record<keyof HashOptions, ValueRule>> = {
  ...SET_RULES,
  hash: HASH_NAME,
  seed: is.integer({ min: 0, max: 2 ** 32 - 1 }),
};

/** Assembles the parts of a locator from validated options. */
export function locatorParts<P extends Placement>(
  algorithm: Algorithm,
  hash: KeyHashName,
  seed: number,
  options: Readonly<Record<string, number | string>>,
  createPlacement: (members: Membership) => P,
): LocatorParts<P> {
  const key = keyHash(hash, seed);
  const members = new Membership();
  const wide = key.wide || algorithm === "jump";
  return { algorithm, members, placement: createPlacement(members), keyHash: key, wide, options };
}
