import { isMap } from "node:util/types";
import { StreamError } from "../../base/stream-error.ts";
import { Fingerprint } from "./fingerprint.ts";
import { inGroupOf, type Key } from "./key-groups.ts";
import type { KeyedRows } from "./keyed-rows.ts";

/** Starts the key of each entry's row. */
const ENTRY_MARK = "\0row\0";
/** The share of `SplitLimits.wholeBytes` that a table may take in its owner's row: 4 KiB. */
const INLINE_SHARE = 1 / 4;

/** The row keys of the neighbors in a ring, which consists of the owner and its entries. */
interface Links {
  previous: Key;
  next: Key;
}

interface Entry<V> extends Links {
  readonly id: Key;
  value: V;
}

/**
 * A map for the current key, its owner, in which a change costs the same at any size. A small table
 * is a `Map` in the owner's row. A larger one has a row for each entry, in the owner's key group,
 * and links them in insertion order. Selecting a row may evict any other, so only the current one is
 * modified. Each method selects the owner again before it returns.
 */
export class TableState<V> {
  readonly #rows: KeyedRows<Key>;
  readonly #slot: number;

  constructor(rows: KeyedRows<Key>, slot: number) {
    this.#rows = rows;
    this.#slot = slot;
    rows.tables.add(rows.names[slot]!);
  }

  get isEmpty(): boolean {
    return this.#table() === undefined;
  }

  /** Do not modify the result. */
  get(id: Key): V | undefined {
    const table = this.#table();
    if (!isLinked(table)) return table?.get(id);
    const owner = this.#rows.row!.key;
    const entry = this.#select(entryKey(owner, id));
    this.#rows.select(owner);
    return entry?.value;
  }

  set(id: Key, value: V): void {
    const table = this.#table() ?? new Map<Key, V>();
    if (!isLinked(table)) {
      this.#rows.put(this.#slot, table.set(id, value));
      if (table.size > 1 && this.#isLarge(table.size, value)) this.#spread(table);
      return;
    }
    const owner = this.#rows.row!.key;
    const key = entryKey(owner, id);
    const entry = this.#select(key);
    if (entry) {
      entry.value = value;
      this.#rows.touch();
    } else {
      const { previous } = table;
      this.#rows.put(this.#slot, { id, value, previous, next: owner });
      this.#link(previous, "next", key);
      this.#link(owner, "previous", key);
    }
    this.#rows.select(owner);
  }

  delete(id: Key): void {
    const table = this.#table();
    if (!isLinked(table)) {
      if (table?.delete(id)) this.#rows.put(this.#slot, table.size > 0 ? table : undefined);
      return;
    }
    const owner = this.#rows.row!.key;
    const entry = this.#select(entryKey(owner, id));
    if (entry) {
      this.#rows.put(this.#slot, undefined);
      this.#link(entry.previous, "next", entry.next);
      this.#link(entry.next, "previous", entry.previous);
    }
    if (this.#select(owner)!.next === owner) this.#rows.put(this.#slot, undefined);
  }

  /** `visit` may modify a value in place, but must not use the operator's state. */
  forEach(visit: (value: V, id: Key) => void): void {
    const table = this.#table();
    if (!isLinked(table)) return this.#rows.expose(table)?.forEach(visit);
    const owner = this.#rows.row!.key;
    for (let key = table.next; key !== owner;) {
      const { id, value, next } = this.#select(key)!;
      this.#rows.watch();
      visit(value, id);
      key = next;
    }
    this.#rows.select(owner);
  }

  #table(): Map<Key, V> | Links | undefined {
    const { key, slots, parts } = this.#rows.row!;
    if (typeof key === "string" && key.startsWith(ENTRY_MARK)) {
      const message = `a join key or row ID must not start with ${JSON.stringify(ENTRY_MARK)}`;
      throw new StreamError("record-failed", message);
    }
    const table = slots[this.#slot] as Map<Key, V> | Links | undefined;
    // A checkpoint may hold a `Map` of any size. If its row is stored in parts, it is too large to
    // stay there.
    return parts && table && !isLinked(table) && table.size > 1 ? this.#spread(table) : table;
  }

  /** Estimates from one value. Cyclic values stay together, because each might hold all others. */
  #isLarge(count: number, value: V): boolean {
    const size = new Fingerprint("size");
    size.add(value);
    return !size.isTangled && count * size.bytes > INLINE_SHARE * this.#rows.limits.wholeBytes;
  }

  /** Moves each entry to a row of its own. */
  #spread(table: ReadonlyMap<Key, V>): Links {
    const owner = this.#rows.row!.key;
    const keys = Array.from(table.keys(), (id) => entryKey(owner, id));
    this.#rows.put(this.#slot, { previous: keys.at(-1), next: keys[0] });
    for (const [at, [id, value]] of [...table].entries()) {
      const previous = keys[at - 1] ?? owner;
      const next = keys[at + 1] ?? owner;
      this.#rows.select(keys[at]!);
      this.#rows.put(this.#slot, { id, value, previous, next });
    }
    return this.#select(owner)!;
  }

  #link(from: Key, direction: keyof Links, to: Key): void {
    this.#select(from)![direction] = to;
    this.#rows.touch();
  }

  /** For the owner, the result has only the links. */
  #select(key: Key): Entry<V> | undefined {
    return this.#rows.select(key).slots[this.#slot] as Entry<V> | undefined;
  }
}

/** A migration expects a `Map`, so it receives each entry of a large table as a `Map` of its own. */
export function migratedTable(stored: object, migrate: (table: unknown) => unknown): unknown {
  if (!isLinked(stored)) return migrate(stored);
  if (!("id" in stored)) return stored;
  const { id, value } = stored as Entry<unknown>;
  const table = migrate(new Map([[id, value]]));
  if (isMap(table) && table.has(id)) return { ...stored, value: table.get(id) };
  throw new StreamError("incompatible-state", "the migration of a join must keep every row ID");
}

function isLinked(table: object | undefined): table is Links {
  return table !== undefined && "next" in table;
}

/** Checkpoints store the result, so it must never change. */
function entryKey(owner: Key, id: Key): string {
  return inGroupOf(owner, `${ENTRY_MARK}${literalOf(owner)} ${literalOf(id)} `);
}

function literalOf(key: Key): string {
  if (typeof key === "string") return JSON.stringify(key);
  return typeof key === "bigint" ? `${key}n` : String(key);
}
