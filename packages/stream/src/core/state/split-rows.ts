import { isMap } from "node:util/types";
import { type EncodedTimer, encodedTimer } from "./key-timers.ts";
import { Fingerprint } from "./fingerprint.ts";
import type { Key } from "./key-groups.ts";
import type { CollectionSlot, KeyedRows } from "./keyed-rows.ts";
import type { EncodedRow, SplitCollection } from "./layer-encoding.ts";
import { hashOf, type Part, type Revision, revise } from "./parts.ts";
import type { Row } from "./row.ts";
import { haveCommonObject, isObject } from "./shared-objects.ts";
import {
  collectionId,
  parsePartName,
  partName,
  RowParts,
  stateOf,
  type StoredCollection,
  TIMERS,
} from "./row-parts.ts";

/** The estimated encoded size of a timer. */
const TIMER_BYTES = 64;

type Collection = readonly unknown[] | ReadonlyMap<unknown, unknown>;

/** A window's pane, whose accumulator may be a list of its records. */
interface Holder {
  accumulator: unknown;
}

/** A collection in a row's slot, or in the pane with the index `at` in that slot. */
interface Found {
  readonly slot: number;
  readonly value: Collection;
  /** Whether it is a list or map state, to whose entries the user's code may have any reference. */
  readonly isUsers?: boolean;
  readonly pane?: Holder;
  readonly at?: number;
}

/**
 * Returns the entries to write for a changed row whose collections are large: the parts that were
 * deleted, added or changed, and then its head, which is the row with those collections empty.
 *
 * If the row is small or cannot be split, it returns `undefined`, unless the row was split before:
 * then it returns the deletions of the parts, and the whole row. The caller must store the result,
 * because the next call builds on it.
 */
export function splitRow<K extends Key>(
  row: Row<K>,
  rows: KeyedRows<K>,
): readonly EncodedRow[] | undefined {
  const split = isLarge(row, rows) ? changedParts(row, rows) : undefined;
  if (split || !row.parts) return split;
  const { key, slots, timers } = row;
  return [...takeParts(row), { key, slots, timers: timers.map(encodedTimer) }];
}

/** Returns a deletion for each part of a row, which then has none. */
export function takeParts<K>(row: Row<K>): readonly EncodedRow[] {
  const names = row.parts?.names() ?? [];
  row.parts = undefined;
  return names.map((part) => ({ key: row.key as Key, part }));
}

function isLarge<K>({ slots, timers }: Row<K>, { collections, limits }: KeyedRows<K>): boolean {
  const leftBytes = limits.wholeBytes - timers.length * TIMER_BYTES;
  let size: Fingerprint | undefined;
  let counted: Set<object> | undefined;
  const all = collectionsIn(slots, collections);
  for (const { value, pane } of all) {
    // Splitting cannot help a single entry, and keys with one record should not pay for the scan.
    if (countOf(value) === 1) continue;
    size ??= new Fingerprint("size");
    if (pane && all.length > 1) counted ??= new Set();
    for (const entry of value) {
      // A whole row has only a reference to a record that an earlier window holds too.
      const isRepeated = counted !== undefined && isObject(entry) && counted.has(entry);
      size.add(isRepeated ? 0 : entry);
      if (isObject(entry)) counted?.add(entry);
      if (size.isTangled) return false;
      if (size.bytes > leftBytes) return true;
    }
  }
  return leftBytes < 0;
}

/** Returns the collections that are not empty. */
function collectionsIn(slots: readonly unknown[], places: readonly CollectionSlot[]): Found[] {
  const found: Found[] = [];
  for (const { slot, holds } of places) {
    const value = slots[slot];
    if (holds !== "panes") {
      if (hasEntries(value)) found.push({ slot, value, isUsers: holds === "entries" });
      continue;
    }
    for (const [at, pane] of ((value ?? []) as readonly Holder[]).entries()) {
      if (hasEntries(pane.accumulator)) found.push({ slot, value: pane.accumulator, pane, at });
    }
  }
  return found;
}

function hasEntries(value: unknown): value is Collection {
  return value !== undefined && (Array.isArray(value) || isMap(value)) && countOf(value) > 0;
}

function countOf(collection: Collection): number {
  return "size" in collection ? collection.size : collection.length;
}

/**
 * Returns `undefined` if an entry is cyclic, because each part might then hold all entries, or if
 * the user's states share an object, which would be restored as two.
 */
function changedParts<K extends Key>(row: Row<K>, rows: KeyedRows<K>): EncodedRow[] | undefined {
  const { key } = row;
  const { partBytes } = rows.limits;
  const before = new Map(row.parts?.collections.map((one) => [one.id, one]));
  const idOf = idsOf(row.parts?.collections ?? [], rows.names);
  const isExposed = row.parts?.isExposed;
  const collections: StoredCollection[] = [];
  const split: SplitCollection[] = [];
  const deleted: EncodedRow[] = [];
  const written: EncodedRow[] = [];
  const slots = [...row.slots];
  const add = (id: string, revision: Revision, content: (part: Part) => object, found?: Found) => {
    const { parts } = revision;
    before.delete(id);
    collections.push({ id, parts, pane: found?.pane, value: found?.value });
    split.push({ id, parts: parts.length, ...(found?.pane && { at: found.at as number }) });
    for (const part of revision.deleted) deleted.push({ key, part: partName(id, part) });
    for (const part of revision.written) {
      written.push({ key, part: partName(id, part), ...content(part) });
    }
  };
  const all = collectionsIn(row.slots, rows.collections);
  if (sharesObjects(row.slots, all)) return undefined;
  for (const found of all) {
    const id = idOf(found);
    const stride = Array.isArray(found.value) ? 1 : 2;
    const options = { stride, partBytes, isExposed: found.isUsers ? isObject : isExposed };
    const revision = revise(before.get(id)?.parts ?? [], entriesOf(found.value), options);
    if (!revision) return undefined;
    add(id, revision, ({ entries }) => ({ slots: entries }), found);
    leaveEmpty(slots, row.slots, found);
  }
  if (row.timers.length > 0) {
    // A timer never changes, so its sequence number stands for it.
    const timers = new Map(row.timers.map((timer) => [timer.sequence, timer]));
    const sequences = [...timers.keys()].toSorted((one, other) => one - other);
    const options = { stride: 1, partBytes, isExposed: undefined };
    const revision = revise(before.get(TIMERS)?.parts ?? [], sequences, options) as Revision;
    add(TIMERS, revision, ({ entries }) => ({
      slots: [],
      timers: entries.map((sequence) => encodedTimer(timers.get(sequence as number)!)),
    }));
  }
  const gone = new RowParts([...before.values()]).names().map((part) => ({ key, part }));
  row.parts = new RowParts(collections);
  return [...gone, ...deleted, ...written, { key, slots, split }];
}

/** Whether two entries of the user's collections, or one and another state, reach the same object. */
function sharesObjects(slots: readonly unknown[], collections: readonly Found[]): boolean {
  const users = collections.filter(({ isUsers }) => isUsers);
  if (users.length === 0) return false;
  const head = slots.filter((_, at) => !users.some(({ slot }) => slot === at));
  return haveCommonObject([head, ...users.flatMap(({ value }) => entriesOf(value))]);
}

/** Returns a function that gives a collection the ID that it had before, or an unused one. */
function idsOf(
  before: readonly StoredCollection[],
  names: readonly string[],
): (found: Found) => string {
  const taken = new Set(before.map(({ id }) => id));
  const free = new Set(taken);
  const byObject = new Map<unknown, string>();
  for (const { id, pane, value } of before) if (pane) byObject.set(pane, id).set(value, id);
  let number = 0;
  return ({ slot, pane, value }) => {
    const state = names[slot] as string;
    if (!pane) return collectionId(state, 0);
    // An evictor replaces the list of a pane, and merging sessions replaces the pane of a list.
    const known = byObject.get(pane) ?? byObject.get(value);
    if (known !== undefined && free.delete(known)) return known;
    while (taken.has(collectionId(state, ++number)));
    return collectionId(state, number);
  };
}

function entriesOf(collection: Collection): readonly unknown[] {
  if (!("size" in collection)) return collection;
  const entries: unknown[] = [];
  collection.forEach((value, key) => entries.push(key, value));
  return entries;
}

/** Replaces a collection in `head`, a copy of `slots`, by an empty one of its type. */
function leaveEmpty(head: unknown[], slots: readonly unknown[], found: Found): void {
  const { slot, value, pane, at } = found;
  const empty = Array.isArray(value) ? [] : new Map();
  if (at === undefined) {
    head[slot] = empty;
    return;
  }
  if (head[slot] === slots[slot]) head[slot] = [...(slots[slot] as readonly Holder[])];
  (head[slot] as Holder[])[at] = { ...pane, accumulator: empty };
}

/** A row in one piece, with the record of its parts if it was split. */
export interface JoinedRow extends EncodedRow {
  readonly parts?: RowParts;
}

/**
 * Fills the collections of a decoded head with its parts, which may be in any order. `names` are
 * the states of the head's slots.
 *
 * @throws {Error} if a part is missing
 */
export function joinedRow(
  { key, slots = [], split = [] }: EncodedRow,
  stored: Iterable<EncodedRow>,
  names: readonly string[],
): JoinedRow {
  const timers: EncodedTimer[] = [];
  const byId = new Map(split.map(({ id }) => [id, [] as Part[]]));
  for (const row of stored) {
    const { id, rank } = parsePartName(row.part as string);
    const entries = row.timers?.length ? row.timers.map((one) => one.sequence) : (row.slots ?? []);
    byId.get(id)?.push({ rank, entries, hash: hashOf(entries) });
    for (const timer of row.timers ?? []) timers.push(timer);
  }
  const collections = split.map(({ id, parts: count, at }): StoredCollection => {
    const parts = (byId.get(id) as Part[]).toSorted((one, other) => one.rank - other.rank);
    if (parts.length !== count) {
      const what = `state ${stateOf(id) ?? id} of key ${String(key)}`;
      throw new Error(`${what} has ${parts.length} parts instead of ${count}`);
    }
    // The slot is missing if a merge of layers has dropped a state that the program removed.
    const held = id === TIMERS ? undefined : slots[names.indexOf(stateOf(id) as string)];
    const pane = at === undefined ? undefined : (held as readonly Holder[] | undefined)?.[at];
    const value = pane ? pane.accumulator : held;
    if (value) for (const { entries } of parts) fill(value, entries);
    return { id, parts, pane, value };
  });
  return { key, slots, timers, parts: new RowParts(collections) };
}

function fill(collection: unknown, entries: readonly unknown[]): void {
  if (Array.isArray(collection)) for (const entry of entries) collection.push(entry);
  else {
    const map = collection as Map<unknown, unknown>;
    for (let at = 0; at < entries.length; at += 2) map.set(entries[at], entries[at + 1]);
  }
}
