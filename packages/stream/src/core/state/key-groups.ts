import { formatValue } from "../../base/check-values.ts";
import { StreamError } from "../../base/stream-error.ts";

/**
 * The value that records are grouped by. Keys are compared as in a `Map`: 0 equals -0, but 1
 * differs from "1". To group by several fields, combine them into a string.
 */
export type Key = string | number | bigint | boolean;

/**
 * Excludes null and undefined, which would merge all records without a key, and objects, which are
 * compared by identity.
 */
export function isKey(key: unknown): key is Key {
  const type = typeof key;
  return type === "string" || type === "number" || type === "bigint" || type === "boolean";
}

/**
 * Rejects keys that would group unrelated records or separate related ones. Objects compare by
 * identity. `undefined` and `NaN` come from missing fields. Large integers have been rounded.
 *
 * @throws {StreamError} `record-failed`
 */
export function checkKey(key: unknown): void {
  if (!isKey(key) || Number.isNaN(key)) {
    const message = `the key must be a string, number, bigint or boolean, not ${formatValue(key)}`;
    throw new StreamError("record-failed", message);
  }
  if (Number.isInteger(key) && !Number.isSafeInteger(key)) {
    throw new StreamError(
      "record-failed",
      `the key ${key} is too large to be an exact number, so different IDs may have been rounded ` +
        "to it; read the field as a string or a bigint",
    );
  }
}

/**
 * Returns the group of a key, from 0 to `keyGroups` - 1. The result is the same on every machine
 * and must never change. For strings and 32-bit integers, it matches Flink's
 * `KeyGroupRangeAssignment.assignToKeyGroup`.
 */
export function keyGroup(key: Key, keyGroups: number): number {
  return murmurHash(hashOf(key)) % keyGroups;
}

/**
 * Returns the index of the subtask that owns a group. Each owns a contiguous range, so
 * rescaling moves few groups.
 */
export function subtaskOfGroup(group: number, keyGroups: number, subtasks: number): number {
  return Math.floor((group * subtasks) / keyGroups);
}

/** Seven digits in base 31, the factor of the string hash, can express any 32-bit number. */
const ZEROS = "0000000";

/** Appends digits that give `text` the hash of `key`, and so its group among any number of groups. */
export function inGroupOf(key: Key, text: string): string {
  let rest = (hashOf(key) - hashOfString(text + ZEROS)) >>> 0;
  let digits = "";
  for (; digits.length < ZEROS.length; rest = Math.floor(rest / 31)) {
    digits = String.fromCharCode(ZEROS.charCodeAt(0) + (rest % 31)) + digits;
  }
  // Unlike `+`, `join` returns a flat string, which takes less memory.
  return [text, digits].join("");
}

const float = new Float64Array(1);
const halves = new Int32Array(float.buffer);

/** Matches Java's `hashCode` for strings, integers, doubles and booleans. */
function hashOf(key: Key): number {
  if (typeof key === "string") return hashOfString(key);
  if (typeof key === "bigint") return hashOfString(key.toString());
  if (typeof key === "boolean") return key ? 1231 : 1237;
  if ((key | 0) === key) return key | 0;
  float[0] = key;
  return (halves[0] as number) ^ (halves[1] as number);
}

function hashOfString(text: string): number {
  let hash = 0;
  for (let at = 0; at < text.length; at++) hash = (Math.imul(hash, 31) + text.charCodeAt(at)) | 0;
  return hash;
}

/** The absolute value of MurmurHash3_x86_32 over the four bytes, as in Flink. */
function murmurHash(code: number): number {
  let hash = Math.imul(code, 0xcc9e2d51);
  hash = Math.imul((hash << 15) | (hash >>> 17), 0x1b873593);
  hash = (hash << 13) | (hash >>> 19);
  hash = (Math.imul(hash, 5) + 0xe6546b64) ^ 4;
  hash = Math.imul(hash ^ (hash >>> 16), 0x85ebca6b);
  hash = Math.imul(hash ^ (hash >>> 13), 0xc2b2ae35);
  hash ^= hash >>> 16;
  return hash === -0x8000_0000 ? 0 : Math.abs(hash);
}
