/**
 * The JSON text of lists of small non-negative integers, such as IDs. For a short list, a call of
 * `JSON.stringify` or `JSON.parse` costs several times as much as converting its digits.
 */
import type { ByteSink } from "./bytes.ts";

const OPEN = 0x5b;
const CLOSE = 0x5d;
const COMMA = 0x2c;
const ZERO = 0x30;
const MAX_DIGITS = 9;
const ID_LIMIT = 10 ** MAX_DIGITS;
/** Bounds the room that is reserved for the longest possible text. */
const MAX_WRITTEN_IDS = 1_024;

/** Appends what `JSON.stringify` would. Returns false and appends nothing for any other value. */
export function wroteIdList(value: unknown, into: ByteSink): boolean {
  if (!Array.isArray(value) || value.length > MAX_WRITTEN_IDS) return false;
  if (!isId(value[0]) || "toJSON" in value) return false;
  into.reserve(1 + (MAX_DIGITS + 1) * value.length);
  const { bytes } = into;
  let end = into.length;
  for (let index = 0; index < value.length; index++) {
    const id: unknown = value[index];
    if (!isId(id)) return false;
    const separator = end;
    bytes[separator] = index === 0 ? OPEN : COMMA;
    end += 1 + digitsOf(id);
    for (let at = end - 1, rest = id; at > separator; at--, rest = (rest / 10) | 0) {
      bytes[at] = ZERO + (rest % 10);
    }
  }
  bytes[end] = CLOSE;
  into.length = end + 1;
  return true;
}

/** Returns what `JSON.parse` would, or undefined for any other text. */
export function readIdList(bytes: Uint8Array, start: number, end: number): number[] | undefined {
  if (end <= start || bytes[start] !== OPEN || bytes[end - 1] !== CLOSE) return undefined;
  const ids: number[] = [];
  for (let at = start + 1; at < end; at++) {
    const first = at;
    let id = 0;
    for (; isDigit(bytes[at]!); at++) id = 10 * id + bytes[at]! - ZERO;
    const isSeparated = bytes[at] === COMMA || at === end - 1;
    // The count of digits differs for a missing number, and for one with a leading zero.
    if (!isSeparated || id >= ID_LIMIT || at - first !== digitsOf(id)) return undefined;
    ids.push(id);
  }
  return ids;
}

function isId(value: unknown): value is number {
  return typeof value === "number" && (value | 0) === value && value >= 0 && value < ID_LIMIT;
}

function isDigit(byte: number): boolean {
  return byte >= ZERO && byte <= ZERO + 9;
}

function digitsOf(id: number): number {
  let digits = 1;
  for (let limit = 10; id >= limit; limit *= 10) digits++;
  return digits;
}
