import { describeValue, is } from "@quorate/runtime/options/internal";
import { ConsistentHashingError } from "./consistent-hashing-error.ts";
import { encodeUtf8, scratchBytes } from "./hash/utf8.ts";

/**
 * A value that can be hashed.
 *
 * - A string is hashed as UTF-8, so `"é"` and `Uint8Array.of(0xc3, 0xa9)` are the same key. As in
 *   `TextEncoder`, every lone surrogate becomes U+FFFD.
 * - A safe integer, or a bigint from -2^63 to 2^64-1, is hashed as eight little-endian bytes in
 *   two's complement, like Guava's `hashLong`. `5` and `5n` are the same key, but `"5"` is not.
 *
 * Keys can have any length. Hashing time is proportional to the length.
 */
export type Key = string | Uint8Array | number | bigint;

/** The output buffer of `keyBytes`. Valid until the next call. */
export let bytesOfKey: Uint8Array = new Uint8Array();

/**
 * Encodes `key` into `bytesOfKey` and returns its length, which may be less than the buffer's. Does
 * not allocate for strings that fit the shared UTF-8 buffer.
 *
 * @throws {ConsistentHashingError} `invalid-key`
 */
export function keyBytes(key: Key): number {
  if (typeof key === "string") {
    const length = encodeUtf8(key);
    bytesOfKey = scratchBytes;
    return length;
  }
  // `instanceof` is the fast path. The rule also accepts arrays from another realm.
  if (key instanceof Uint8Array || is.bytes.accepts(key)) {
    bytesOfKey = key as Uint8Array;
    return bytesOfKey.length;
  }
  return integerBytes(key);
}

const MIN_BIGINT_KEY = -(2n ** 63n);
const MAX_BIGINT_KEY = 2n ** 64n - 1n;
const INTEGER_BYTES = 8;
const integer = new DataView(new ArrayBuffer(INTEGER_BYTES));
const integerAsBytes = new Uint8Array(integer.buffer);

function integerBytes(key: unknown): number {
  if (typeof key === "number" && Number.isSafeInteger(key)) {
    integer.setUint32(0, key >>> 0, true);
    integer.setUint32(4, Math.floor(key / 2 ** 32) >>> 0, true);
  } else if (typeof key === "bigint" && key >= MIN_BIGINT_KEY && key <= MAX_BIGINT_KEY) {
    integer.setBigUint64(0, key, true);
  } else {
    throw invalidKey(key);
  }
  bytesOfKey = integerAsBytes;
  return INTEGER_BYTES;
}

function invalidKey(key: unknown): ConsistentHashingError {
  return new ConsistentHashingError(
    "invalid-key",
    "a key must be a string, a Uint8Array, a safe integer or a 64-bit bigint, " +
      `not ${describeValue(key)}`,
  );
}
