import { FrozenRows, type RowUser } from "./frozen-rows.ts";
import { checkKey, type Key } from "./key-groups.ts";
import type { EncodedRow } from "./layer-encoding.ts";
import { SPLIT_LIMITS, type SplitLimits } from "./layer.ts";
import type { StateDefinition, StateMigrations } from "./migrations.ts";
import { StreamError } from "../../base/stream-error.ts";
import type { TimeDomain } from "./key-timer.ts";
import { hashOf } from "./parts.ts";
import { Row } from "./row.ts";
import type { PagedRows, RowStore } from "./row-store.ts";
import { takeParts } from "./split-rows.ts";

/** Most rows that wait to be compared with their hashes, which a barrier does without yielding. */
const MAX_WATCHED = 32_768;

/** A slot whose collections may be stored in parts. */
export interface CollectionSlot {
  readonly slot: number;
  /**
   * `entries` is a user's list or map, which may change in any way. `records` is the list of a
   * join, and `panes` a list of panes whose accumulators are lists.
   */
  readonly holds: "entries" | "records" | "panes";
}

/**
 * The keyed state of one operator in one subtask, with a row for each key that has state.
 * Changed rows are tracked until `freeze`, so a checkpoint's cost depends on the changes, not
 * on the total size.
 */
export class KeyedRows<K> {
  /** The state backend's store, or `undefined` if all rows are in memory. */
  readonly paged: PagedRows<K> | undefined;
  readonly #rows: RowStore<K>;
  readonly #names: string[] = [];
  readonly #collections: CollectionSlot[] = [];
  limits: SplitLimits = SPLIT_LIMITS;
  /** The operator's ID, for error messages. */
  id = "an operator";
  /** Migrations for states whose format has changed. */
  migrations: StateMigrations = {};
  definition: StateDefinition | undefined;
  /** The undeclared states of which the restore has discarded a value. */
  readonly discardedStates: Set<string> = new Set();
  /**
   * The declared states that the last checkpoint does not have. Older rows with such a name have
   * the values of a dropped state.
   */
  addedStates: ReadonlySet<string> = new Set();
  /** The clock of each slot that holds expiry times, by the slot's name. */
  readonly expiryDomains: Map<string, TimeDomain> = new Map();
  /** The names of the states that are a `TableState`. */
  readonly tables: Set<string> = new Set();
  /** The rows that changed since the last `freeze`. Each has its index here in `changedAt`. */
  #changed: Row<K>[] = [];
  /** The hash that each watched row had while it was unchanged. */
  readonly #watched = new Map<Row<K>, number>();
  /** The keys deleted since the last `freeze` that an earlier layer contains (`Row.isKept`). */
  #dropped = new Set<K>();
  #droppedParts: (readonly EncodedRow[])[] = [];
  #frozen: FrozenRows<K> | undefined;
  #row: Row<K> | undefined;

  /** Without `paged`, all rows are in memory. */
  constructor(paged?: PagedRows<K>) {
    this.paged = paged;
    this.#rows = paged ?? new Map<K, Row<K>>();
    paged?.attach(this);
  }

  /** Names of the declared states, by slot. */
  get names(): readonly string[] {
    return this.#names;
  }

  get collections(): readonly CollectionSlot[] {
    return this.#collections;
  }

  /** The row of the current key. */
  get row(): Row<K> | undefined {
    return this.#row;
  }

  get size(): number {
    return this.#rows.size;
  }

  get inMemory(): number {
    return this.paged?.inMemory ?? this.size;
  }

  /**
   * Reserves a slot and returns its index. Call it before the first row is created. If it `holds`
   * records or panes, call `expose` or `exposeAll` before one of their entries can be modified.
   */
  declare(name: string, holds?: CollectionSlot["holds"]): number {
    if (holds) this.#collections.push({ slot: this.#names.length, holds });
    return this.#names.push(name) - 1;
  }

  /**
   * Makes `key` the current key.
   *
   * @throws {StreamError} `record-failed` if the key is invalid
   */
  select(key: K): Row<K> {
    const row = this.#rows.get(key) ?? this.#newRow(key);
    this.enter(row);
    return row;
  }

  /** Makes `row` the current row. Every modification of a row must be preceded by this call. */
  enter(row: Row<K>): void {
    this.#row = row;
    if (this.#frozen) this.#frozen.use(row);
  }

  /** Clears the current row. */
  leave(): void {
    this.#row = undefined;
  }

  /** Sets a slot of the current row. `undefined` clears it. */
  put(slot: number, value: unknown): void {
    const row = this.#row;
    if (!row) throw noCurrentKey();
    const before = row.slots[slot];
    row.slots[slot] = value;
    if (before === undefined) {
      if (value !== undefined) this.use(row);
    } else if (value === undefined) {
      this.release(row);
    }
    if (row.changedAt < 0) this.#markChanged(row);
  }

  /** Records that a value in the current row was modified in place. */
  touch(): void {
    const row = this.#row as Row<K>;
    if (row.changedAt < 0) this.#markChanged(row);
  }

  /**
   * Returns a value of the current row, and records that the caller may modify it in place.
   * Otherwise the next checkpoint, which contains only changes, would miss that.
   */
  expose<T>(value: T): T {
    if (typeof value !== "object" || value === null) return value;
    this.touch();
    this.#row?.parts?.expose(value);
    return value;
  }

  /** Records that any entry of the current row's collections may be modified in place. */
  exposeAll(): void {
    this.touch();
    this.#row?.parts?.exposeAll();
  }

  /** Same as `touch`, but called before an unlikely modification. Only a modified row is written. */
  watch(): void {
    const row = this.#row as Row<K>;
    if (row.changedAt >= 0 || this.#watched.has(row)) return;
    if (this.#watched.size >= MAX_WATCHED)
      for (const one of this.#watched.keys()) this.#unwatch(one);
    this.#watched.set(row, hashOf(row.slots));
  }

  /** Counts a new value or timer of the row. */
  use(row: Row<K>): void {
    if (row.used === 0) this.#rows.set(row.key, row);
    row.used++;
    if (row.changedAt < 0) this.#markChanged(row);
  }

  /** Counts the removal of a value or timer, and deletes the row if it is now empty. */
  release(row: Row<K>): void {
    row.used--;
    if (row.used === 0) this.#drop(row);
    else if (row.changedAt < 0) this.#markChanged(row);
  }

  /** Adds a restored row without marking it as changed. */
  adopt(row: Row<K>): void {
    row.isKept = true;
    this.#rows.set(row.key, row);
  }

  /**
   * Records the deletion of a restored row that has become empty. Its stored form would otherwise
   * remain: a new row of that key would be stored among the old parts, and a merge of layers would
   * take the unmigrated row for one of the current version.
   */
  discard(row: Row<K>): void {
    row.isKept = true;
    this.#drop(row);
  }

  [Symbol.iterator](): IterableIterator<Row<K>> {
    return this.#rows.values();
  }

  /**
   * Returns the changes since the last call. Until `thaw`, `user` is called before any of these
   * rows can be modified.
   *
   * A key that was both created and deleted in this period is omitted, so short-lived keys use no
   * memory. A key that was deleted and created again appears both as a deletion and as a row.
   */
  freeze(user: RowUser<K>): FrozenRows<K> {
    if (this.#frozen) throw new Error("cannot freeze rows before the previous layer is complete");
    for (const row of this.#watched.keys()) this.#unwatch(row);
    const keys = Array.from(this.#dropped, (key): EncodedRow => ({ key: key as Key }));
    const frozen = new FrozenRows(keys.concat(this.#droppedParts.flat()), this.#changed, user);
    this.#dropped = new Set();
    this.#droppedParts = [];
    this.#changed = [];
    this.#frozen = frozen;
    this.leave();
    return frozen;
  }

  thaw(): void {
    this.#frozen = undefined;
  }

  /**
   * Prepares a row for eviction, encoding it first if it is frozen. Returns true if it changed
   * after the last barrier; the caller must then include it in the next layer.
   */
  takeOut(row: Row<K>): boolean {
    if (this.#frozen) this.#frozen.use(row);
    if (this.#watched.has(row)) this.#unwatch(row);
    if (row.changedAt < 0) return false;
    this.#unmarkChanged(row);
    return true;
  }

  /** An empty row is not stored until `use` is called for it. */
  #newRow(key: K): Row<K> {
    checkKey(key);
    return new Row(key, this.#names.length);
  }

  #unwatch(row: Row<K>): void {
    if (row.changedAt < 0 && this.#watched.get(row) !== hashOf(row.slots)) this.#markChanged(row);
    this.#watched.delete(row);
  }

  #markChanged(row: Row<K>): void {
    // An empty row has been deleted and must not be written.
    if (row.used > 0) row.changedAt = this.#changed.push(row) - 1;
  }

  #drop(row: Row<K>): void {
    this.#rows.delete(row.key);
    if (row.isKept) this.#dropped.add(row.key);
    if (row.parts) this.#droppedParts.push(takeParts(row));
    if (row.changedAt >= 0) this.#unmarkChanged(row);
  }

  #unmarkChanged(row: Row<K>): void {
    const last = this.#changed.pop() as Row<K>;
    if (last !== row) {
      this.#changed[row.changedAt] = last;
      last.changedAt = row.changedAt;
    }
    row.changedAt = -1;
  }
}

function noCurrentKey(): StreamError {
  const message = "keyed state can be written only while a keyed record or timer is processed";
  return new StreamError("record-failed", message);
}
