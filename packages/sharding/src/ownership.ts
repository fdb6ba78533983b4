import { type BytesLike, type KeyRange, utf8 } from "@quorate/kv";

/** A key with a character for each of its bytes, so that texts are in the order of keys. Empty: before the first. */
export type Key = string;

/**
 * What a group says of a range of keys, under the range's first key.
 *
 * - `serving`: it reads and writes them. No two groups ever do.
 * - `frozen`: nobody does, until a move has the last of them, or is given up.
 * - `moved`: it is decided that they are the other group's.
 * - `importing`: it gets them, and will serve them once the other says `moved`.
 * - `dropped`: what it has of them is of no use any more, and is being removed.
 *
 * A group never says the same twice of a range: so a call that arrives late changes nothing, since what it compares is
 * gone for ever.
 */
export interface Ownership {
  readonly state: "serving" | "frozen" | "moved" | "importing" | "dropped";
  /** The first key behind the range; empty: there is none. */
  readonly end: Key;
  /** Of the change that made it so: a move, for all that it says. */
  readonly id: string;
  /** Where a move brings the keys. */
  readonly to?: string;
}

/** No key of a user begins with a zero byte. */
const OWN = "\0shards/";
/** The last change by which the group began to say something of a range that was not its own. */
export const CREATED = "\0created";
/** The first key that a user can have. */
export const FIRST = "\u0001";

export function ownershipKey(start: Key): Uint8Array {
  return bytesOf(OWN + start);
}

/** The keys of all that a group says, or of what it says of ranges that begin at `key` or before. */
export function ownershipsUpTo(key?: Key): KeyRange {
  const rangeEnd = key === undefined ? "\0shards0" : bytesOf(`${OWN + key}\0`);
  return { key: OWN, rangeEnd };
}

/** A user's keys in a range, as a store takes them. */
export function keysBetween(start: Key, end: Key): KeyRange {
  return { key: bytesOf(start || FIRST), rangeEnd: end === "" ? "\0" : bytesOf(end) };
}

/** As it is stored; equal where the ownership is. */
export function encodeOwnership({ state, end, id, to }: Ownership): string {
  return JSON.stringify({ state, end, id, to });
}

export function decodeOwnership(value: Uint8Array | string): Ownership {
  return JSON.parse(typeof value === "string" ? value : utf8(value)) as Ownership;
}

/** Where a range begins of which a group says something under `key`. */
export function startOf(key: Uint8Array): Key {
  return keyOf(key).slice(OWN.length);
}

export function isWithin(key: Key, start: Key, end: Key): boolean {
  return key >= start && (end === "" || key < end);
}

/** A range's first key, and the first one behind it. */
export interface Extent {
  readonly start: Key;
  readonly end: Key;
}

export function areApart(one: Extent, other: Extent): boolean {
  return (one.end !== "" && one.end <= other.start) || (other.end !== "" && other.end <= one.start);
}

/** The parts of a range that none of the others has, in their order. */
export function* gapsIn(whole: Extent, others: readonly Extent[]): Generator<Extent> {
  let { start } = whole;
  const within = others.filter((each) => !areApart(each, whole));
  for (const each of within.toSorted((a, b) => (a.start < b.start ? -1 : 1))) {
    if (each.start > start) yield { start, end: each.start };
    if (each.end === "") return;
    if (each.end > start) start = each.end;
  }
  if (whole.end === "" || start < whole.end) yield { start, end: whole.end };
}

const BEYOND_ASCII = /[\u0080-\uffff]/;

export function keyOf(bytes: BytesLike): Key {
  if (typeof bytes === "string" && !BEYOND_ASCII.test(bytes)) return bytes;
  if (!(bytes instanceof Uint8Array)) return Buffer.from(bytes).toString("latin1");
  return Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length).toString("latin1");
}

/** The first key that there can be behind this one. */
export function after(key: Uint8Array): Key {
  return `${keyOf(key)}\0`;
}

export function bytesOf(key: Key): Uint8Array {
  return Buffer.from(key, "latin1");
}
