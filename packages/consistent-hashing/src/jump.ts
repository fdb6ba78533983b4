import { critical, is, type OptionRules } from "@quorate/runtime/options";
import type { SavedBuckets } from "./bucket-history.ts";
import { BucketPlacement } from "./core/buckets.ts";
import { jump, type JumpRounding } from "./core/jump.ts";
import { JumpBuckets } from "./core/jump-buckets.ts";
import type { HashName } from "./key-hash.ts";
import type { Locator } from "./locator.ts";
import { nodeInfos } from "./node.ts";
import { HASH_RULES, locatorParts, type SetOptions } from "./options.ts";
import { PlacedLocator } from "./placed-locator.ts";
import { validate } from "./validate.ts";

const MAX_JUMP_BUCKETS = 2 ** 31 - 1;

export interface JumpOptions extends SetOptions {
  /**
   * How keys are hashed; one of 32 bits is the low half of jump's 64-bit key, as with Guava.
   *
   * @default "murmur3"
   */
  readonly hash?: HashName | "xxh64";
  /**
   * A whole number from 0 to 2^32-1.
   *
   * @default 0
   */
  readonly seed?: number;
  /**
   * Whose arithmetic: they differ for about one key in 2^31.
   *
   * @default "google"
   */
  readonly rounding?: JumpRounding;
}

const ROUNDING = is.oneOf("google", "guava");
const BUCKET_COUNT = is.integer({ min: 1, max: MAX_JUMP_BUCKETS });
const JUMP_KEY = {
  expected: "a safe integer or a bigint (hash a string first, for example with xxh64)",
  accepts: (key: unknown) => typeof key === "bigint" || Number.isSafeInteger(key),
};
const RULES: OptionRules<JumpOptions> = {
  ...HASH_RULES,
  rounding: critical(ROUNDING, ["compatibility", "mode"]),
};

/**
 * Jump consistent hash: nodes are numbered in the order of joining (the one in which `nodes` lists
 * them), and only the one added last can leave. Lookup O(ln nodes), no memory, perfect balance and
 * minimal moves. For numbered shards. With MurmurHash3, seed 0 and Guava's rounding it is Guava's
 * `consistentHash(murmur3_32_fixed().hashString(key, UTF_8), n)`.
 *
 * @throws {ConsistentHashingError} `invalid-option`, `invalid-node`, `invalid-weight`,
 * `duplicate-node`, `full`
 */
export function createJump(options: JumpOptions = {}): Locator {
  return jumpLocator(options);
}

/** `createJump`, or with saved buckets. */
export function jumpLocator(options: JumpOptions, saved?: SavedBuckets): Locator {
  const {
    nodes = [],
    hash = "murmur3",
    seed = 0,
    rounding = "google",
  } = validate.options("createJump", options, RULES);
  const parts = locatorParts(
    "jump",
    hash,
    seed,
    { rounding },
    (members) => new BucketPlacement(members, new JumpBuckets(rounding)),
  );
  return new PlacedLocator(parts, nodeInfos(nodes), saved);
}

/**
 * The bare function: the bucket, from 0 to `buckets - 1`, of a 64-bit key (taken modulo 2^64, so
 * also a signed one). `buckets` is 1 to 2^31-1. The same as Google's C++ program or, with
 * `rounding` "guava", as Guava's `Hashing.consistentHash(long, int)`, bit by bit.
 *
 * @throws {ConsistentHashingError} `invalid-option`
 */
export function jumpHash(
  key: bigint | number,
  buckets: number,
  rounding: JumpRounding = "google",
): number {
  validate.argument("key", key, JUMP_KEY);
  validate.argument("buckets", buckets, BUCKET_COUNT);
  validate.argument("rounding", rounding, ROUNDING);
  if (typeof key === "number") {
    return jump(key | 0, Math.floor(key / 2 ** 32) | 0, buckets, rounding);
  }
  const low = Number(BigInt.asIntN(32, key));
  return jump(low, Number(BigInt.asIntN(32, key >> 32n)), buckets, rounding);
}
