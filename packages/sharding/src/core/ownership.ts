/** A key with one character per byte, so that strings compare like the store's keys. */
export type Key = string;

/** The keys from `start` up to, but excluding, `end`. An empty string means no bound. */
export interface Extent {
  readonly start: Key;
  readonly end: Key;
}

export const STATES = ["serving", "frozen", "moved", "importing", "dropped"] as const;

/**
 * A group's record of one range. The records of one group never overlap.
 *
 * - `serving`: the group reads and writes the range.
 * - `frozen`: reads and writes wait while a move copies the last changes.
 * - `moved`: the move is decided, and the range belongs to the group `to`.
 * - `importing`: the group receives a copy, and serves it once the source records `moved`.
 * - `dropped`: the group's keys in the range are obsolete and are being deleted.
 *
 * A group never stores the same record twice. Every write compares the record that it replaces, so
 * a delayed write has no effect.
 */
export interface Ownership extends Extent {
  readonly group: string;
  readonly state: (typeof STATES)[number];
  /** Identifies the change that wrote the record. All records of one move have the same ID. */
  readonly id: string;
  /** The target of the move, in the states `frozen` and `moved`. */
  readonly to?: string;
}

export const KEY_SPACE: Extent = { start: "", end: "" };

/** Whether the record's group has the current values. At most one group does, for any key. */
export function isOwner({ state }: Ownership): boolean {
  return state === "serving" || state === "frozen";
}

export function contains({ start, end }: Extent, key: Key): boolean {
  return key >= start && (end === "" || key < end);
}

export function overlaps(a: Extent, b: Extent): boolean {
  return (a.end === "" || b.start < a.end) && (b.end === "" || a.start < b.end);
}

export function byStart(a: Extent, b: Extent): number {
  return a.start < b.start ? -1 : Number(a.start > b.start);
}

/** Yields the parts of `whole` that none of `others` covers, in key order. */
export function* gapsIn(whole: Extent, others: readonly Extent[]): Generator<Extent> {
  let { start } = whole;
  for (const other of others.filter((each) => overlaps(each, whole)).toSorted(byStart)) {
    if (other.start > start) yield { start, end: other.start };
    if (other.end === "") return;
    if (other.end > start) start = other.end;
  }
  if (whole.end === "" || start < whole.end) yield { start, end: whole.end };
}

/** Returns the smallest key that is greater than `key`. */
export function successor(key: Key): Key {
  return `${key}\0`;
}

/** Quotes a key for a message. */
export function describeKey(key: Key): string {
  return JSON.stringify(Buffer.from(key, "latin1").toString());
}
