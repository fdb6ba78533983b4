import type { ByteString } from "../byte-string.ts";

/**
 * The keys of the on-disk tables. LMDB compares keys bytewise and allows up to 1,978 bytes.
 *
 * - `changes`: the revision (6 bytes) and the position within it (4 bytes), big-endian.
 * - `past`: the user's key in a prefix-free encoding, followed by the change key.
 */
const REVISION_BYTES = 6;
const SUB_BYTES = 4;
const CHANGE_KEY_BYTES = REVISION_BYTES + SUB_BYTES;

/** Fits LMDB's limit even if every byte is escaped, plus the terminator and a change key. */
export const MAX_KEY_BYTES = 980;

/** Terminates an escaped key. It sorts before every continuation of that key. */
const END = "\0\0";
const ZEROS = /\0/g;
const ESCAPED_ZEROS = /\0\u00ff/g;

export function changeKey(revision: number, sub: number): ByteString {
  return digits(revision, REVISION_BYTES) + digits(sub, SUB_BYTES);
}

export function revisionOf(change: ByteString): number {
  return number(change.slice(0, REVISION_BYTES));
}

/** Returns a change's position within its revision. */
export function placeOf(change: ByteString): number {
  return number(change.slice(REVISION_BYTES));
}

export function pastKey(key: ByteString, change: ByteString): ByteString {
  return escaped(key) + END + change;
}

/** Returns the prefix of all entries of `key` in the `past` table. */
export function pastOf(key: ByteString): ByteString {
  return escaped(key) + END;
}

/** Returns the exclusive end of the entries of `key` in the `past` table. */
export function pastEndOf(key: ByteString): ByteString {
  return `${escaped(key)}\0\u0001`;
}

/** Splits a key of the `past` table into the user's key and the change key. */
export function partsOf(past: ByteString): {
  readonly key: ByteString;
  readonly change: ByteString;
} {
  const end = past.length - CHANGE_KEY_BYTES;
  const key = past.slice(0, end - END.length).replace(ESCAPED_ZEROS, "\0");
  return { key, change: past.slice(end) };
}

function escaped(key: ByteString): ByteString {
  return key.includes("\0") ? key.replace(ZEROS, "\0\u00ff") : key;
}

function digits(value: number, count: number): ByteString {
  let text = "";
  let rest = value;
  for (let at = 0; at < count; at++) {
    text = String.fromCharCode(rest % 256) + text;
    rest = Math.floor(rest / 256);
  }
  return text;
}

function number(text: ByteString): number {
  let value = 0;
  for (let at = 0; at < text.length; at++) value = value * 256 + text.charCodeAt(at);
  return value;
}
