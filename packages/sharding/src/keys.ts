import type { BytesLike, KeyRange } from "@quorate/kv";
import { is, type Rule } from "@quorate/runtime/options/internal";
import { describeKey, type Extent, type Key } from "./core/ownership.ts";
import { ShardingError, validate } from "./sharding-error.ts";

/** The smallest user key. Keys that start with a zero byte are reserved for metadata. */
export const FIRST_USER_KEY = "\u0001";

export const BYTES_LIKE: Rule = is.either(is.string, is.bytes);

const NON_ASCII = /[\u0080-\uffff]/;

export function keyOf(bytes: BytesLike): Key {
  if (typeof bytes === "string" && !NON_ASCII.test(bytes)) return bytes;
  if (!(bytes instanceof Uint8Array)) return Buffer.from(bytes).toString("latin1");
  return Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length).toString("latin1");
}

export function bytesOf(key: Key): Uint8Array {
  return Buffer.from(key, "latin1");
}

/** Validates an argument and converts it to a `Key`. */
export function keyArgument(name: string, bytes: BytesLike): Key {
  validate.argument(name, bytes, BYTES_LIKE);
  return keyOf(bytes);
}

/** @throws {ShardingError} `invalid-option` if the key is empty or reserved. */
export function requireUserKey(key: Key): void {
  if (key >= FIRST_USER_KEY) return;
  throw new ShardingError(
    "invalid-option",
    `a key must not be empty or start with a zero byte, but it is ${describeKey(key)}`,
  );
}

/**
 * Returns the store's range for the user keys in an extent. Every range that this package reads,
 * copies or deletes on behalf of a user is built here, so none of them includes metadata.
 */
export function userKeys({ start, end }: Extent): KeyRange {
  return { key: bytesOf(clamp(start)), rangeEnd: end === "" ? "\0" : bytesOf(clamp(end)) };
}

/** Raises a bound in the reserved keys to the first user key. */
export function clamp(bound: Key): Key {
  return bound < FIRST_USER_KEY ? FIRST_USER_KEY : bound;
}
