import { FrozenRows, type RowUser } from "./frozen-rows.ts";
import type { StateDefinition, StateMigrations } from "./migrations.ts";
import { checkKey } from "../../check-values.ts";
import { StreamError } from "../../stream-error.ts";
import { Row } from "./row.ts";
import type { PagedRows, RowStore } from "./row-store.ts";

/**
 * The keyed state of one operator and subtask: a row for each key that has any. Rows that change are
 * remembered until `freeze`, so a checkpoint costs what changed, not what there is.
 */
export class KeyedRows<K> {
  /** Where rows are that are not all in memory. */
  readonly paged: PagedRows<K> | undefined;
  readonly #rows: RowStore<K>;
  readonly #names: string[] = [];
  /** The operator's, for errors. */
  id = "an operator";
  /** Of states whose values have changed their form since a version before. */
  migrations: StateMigrations = {};
  definition: StateDefinition | undefined;
  #changed: Row<K>[] = [];
  #dropped = new Set<K>();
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

  /** Of the key that is being worked on. */
  get row(): Row<K> | undefined {
    return this.#row;
  }

  get size(): number {
    return this.#rows.size;
  }

  get inMemory(): number {
    return this.paged?.inMemory ?? this.size;
  }

  /** Reserves a slot; only while no row was made yet. */
  declare(name: string): number {
    return this.#names.push(name) - 1;
  }

  /** @throws {StreamError} `record-failed` if it is no key */
  select(key: K): Row<K> {
    const row = this.#rows.get(key) ?? this.#newRow(key);
    this.enter(row);
    return row;
  }

  /** Makes a row that is at hand the current one. All that changes rows comes through here before. */
  enter(row: Row<K>): void {
    this.#row = row;
    if (this.#frozen) this.#frozen.use(row);
  }

  /** There is no current row any more. */
  leave(): void {
    this.#row = undefined;
  }

  /** Fills or empties a slot of the current row. */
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
    if (row.changedAt < 0) this.#remember(row);
  }

  /** What is in a slot of the current row was changed in place. */
  touch(): void {
    const row = this.#row as Row<K>;
    if (row.changedAt < 0) this.#remember(row);
  }

  /** One more slot or timer of the row is in use. */
  use(row: Row<K>): void {
    if (row.used === 0) this.#rows.set(row.key, row);
    row.used++;
    if (row.changedAt < 0) this.#remember(row);
  }

  /** One fewer. */
  release(row: Row<K>): void {
    row.used--;
    if (row.used === 0) this.#drop(row);
    else if (row.changedAt < 0) this.#remember(row);
  }

  /** Puts a row back as a checkpoint has it: it is not part of the next layer. */
  adopt(row: Row<K>): void {
    row.isKept = true;
    this.#rows.set(row.key, row);
  }

  [Symbol.iterator](): IterableIterator<Row<K>> {
    return this.#rows.values();
  }

  /**
   * What changed since the last call, as it is now: `user` is told of a row before anything can change
   * it. A key that came and went meanwhile is not in it, so what is remembered never exceeds what is,
   * or was, in layers; one that went and came back is both dropped and there. Until `thaw`.
   */
  freeze(user: RowUser<K>): FrozenRows<K> {
    if (this.#frozen) throw new Error("cannot freeze rows before the previous layer is complete");
    const frozen = new FrozenRows(this.#dropped, this.#changed, user);
    this.#dropped = new Set();
    this.#changed = [];
    this.#frozen = frozen;
    this.leave();
    return frozen;
  }

  thaw(): void {
    this.#frozen = undefined;
  }

  /**
   * The row is about to leave memory: as a part of a layer that is made, it is encoded. Whether it has
   * changed since that one: then whoever takes it out sees to it that it is part of the next.
   */
  takeOut(row: Row<K>): boolean {
    if (this.#frozen) this.#frozen.use(row);
    if (row.changedAt < 0) return false;
    this.#forgetChange(row);
    return true;
  }

  /** A row of nothing is not in the map: it is found by the next `use`, or forgotten. */
  #newRow(key: K): Row<K> {
    checkKey(key);
    return new Row(key, this.#names.length);
  }

  #remember(row: Row<K>): void {
    // A slot that was emptied again may leave a row that is of no use.
    if (row.used > 0) row.changedAt = this.#changed.push(row) - 1;
  }

  #drop(row: Row<K>): void {
    this.#rows.delete(row.key);
    if (row.isKept) this.#dropped.add(row.key);
    if (row.changedAt >= 0) this.#forgetChange(row);
  }

  #forgetChange(row: Row<K>): void {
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
