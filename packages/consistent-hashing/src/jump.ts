import { is, type OptionRules } from "@quorate/runtime/options/internal";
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
   * The hash function for keys. As in Guava, a 32-bit hash becomes the low half of the algorithm's
   * 64-bit key.
   *
   * @default "murmur3"
   */
  readonly hash?: HashName | "xxh64";
  /**
   * The hash seed, an integer from 0 to 2^32-1.
   *
   * @default 0
   */
  readonly seed?: number;
  /**
   * The implementation whose floating-point rounding to reproduce. The two disagree for about one
   * key in 2^31.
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
  rounding: ROUNDING,
};

/**
 * Creates a jump consistent hash locator, which suits numbered shards. Nodes are numbered in the
 * order they are listed or added, and only the last one can be removed. Keys are spread evenly, and
 * only the keys that must move do. A lookup takes O(ln nodes) and needs no hash table or ring.
 * Weights must be integers.
 *
 * With MurmurHash3, seed 0 and `rounding: "guava"`, it matches Guava's
 * `consistentHash(murmur3_32_fixed().hashString(key, UTF_8), n)`.
 *
 * @throws {ConsistentHashingError} `invalid-option`, `invalid-node`, `invalid-weight`,
 * `duplicate-node`, `full`
 */
export function createJump(options: JumpOptions = {}): Locator {
  return jumpLocator(options);
}

/** Implements `createJump`. `fromJSON` also passes the saved buckets. */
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
 * Maps a 64-bit key to a bucket from 0 to `buckets - 1`, where `buckets` is from 1 to 2^31-1. The
 * key is reduced modulo 2^64, so it may be negative. The result matches Google's C++ code, or
 * Guava's `Hashing.consistentHash(long, int)` if `rounding` is "guava".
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
