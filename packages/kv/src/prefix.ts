import { BYTES_LIKE_RULE, type BytesLike, toBytes } from "./byte-string.ts";
import { validate } from "./kv-error.ts";

/** A start key and an exclusive end, for `range`, `delete` and compares. */
export interface KeyRange {
  readonly key: BytesLike;
  readonly rangeEnd: BytesLike;
}

/** The range of all keys. */
export const ALL_KEYS: KeyRange = { key: "\0", rangeEnd: "\0" };

/**
 * Returns the range of keys that start with `prefix`. An empty prefix gives `ALL_KEYS`.
 *
 * The range ends at the prefix with its trailing 0xFF bytes removed and its last byte incremented.
 * If every byte is 0xFF, the range has no end.
 */
export function withPrefix(prefix: BytesLike): KeyRange {
  validate.argument("prefix", prefix, BYTES_LIKE_RULE);
  const key = toBytes(prefix);
  if (key.length === 0) return ALL_KEYS;
  for (let at = key.length - 1; at >= 0; at--) {
    const byte = key[at] as number;
    if (byte === 0xff) continue;
    const rangeEnd = Uint8Array.from(key.subarray(0, at + 1));
    rangeEnd[at] = byte + 1;
    return { key, rangeEnd };
  }
  return { key, rangeEnd: ALL_KEYS.rangeEnd };
}
