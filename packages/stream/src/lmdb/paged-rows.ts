import { messageOf } from "@quorate/runtime/options/internal";
import { changesIn } from "../core/state/changelog.ts";
import {
  type Form,
  formOf,
  type OwnState,
  restoredRow,
  type RowForm,
} from "../core/state/keyed-layers.ts";
import { rowsOfGroup } from "../core/state/group-chunks.ts";
import { isKey, type Key } from "../core/state/key-groups.ts";
import type { KeyedRows } from "../core/state/keyed-rows.ts";
import { LatestRows } from "../core/state/latest-rows.ts";
import { type EncodedRow, PIECES, storedRows } from "../core/state/layer-encoding.ts";
import type { RowLog, StateCodec, StoredOperatorLayer } from "../core/state/layer.ts";
import { versionsOf } from "../core/state/migrations.ts";
import { NO_TIMERS, Row } from "../core/state/row.ts";
import type { Filling, PagedRows } from "../core/state/row-store.ts";
import { type JoinedRow, joinedRow, takeParts } from "../core/state/split-rows.ts";
import type { KeyTimer } from "../core/state/key-timer.ts";
import type { EncodedTimer, KeyTimers } from "../core/state/key-timers.ts";
import type { StreamError } from "../base/stream-error.ts";
import type { RowName } from "./key-bytes.ts";
import { PagedRowsLayer } from "./paged-rows-layer.ts";
import { decodeRow, encodeRow, isDrop, nameOf, type TimersOfRow } from "./row-bytes.ts";
import type { RowFile } from "./row-file.ts";

export interface PagedRowsOptions<K extends Key> {
  readonly file: RowFile<K>;
  readonly codec: StateCodec;
  readonly keyGroups: number;
  readonly subtask: number;
  readonly subtasks: number;
  /** Maximum number of rows in memory; at least 1. */
  readonly maxRows: number;
}

/**
 * The head of a split row, restored with the older schema `form`. A large row is stored as a head
 * and parts, which hold the entries of its collections. Conversion needs the parts, and they may be
 * restored after the head, so it waits until the row is loaded.
 */
interface UnconvertedHead extends EncodedRow {
  readonly form?: RowForm;
}

/** Maximum number of rows that are evicted in one transaction. */
const EVICTED_ROWS = 256;
/** Maximum number of deleted keys that are buffered before they are written. */
const MAX_DROPPED = 1_024;
/** Number of rows that a restore writes in one transaction. */
const FILLED_ROWS = 1_024;

/**
 * A row store with at most `maxRows` rows in memory. Eviction approximates LRU with two
 * generations: a row moves to the young one when it is used, rows are evicted from the old
 * one, and the young one becomes old when the old one is empty. Changed rows are written to
 * the file on eviction.
 */
export class PagedRowsInFile<K extends Key> implements PagedRows<K> {
  readonly #options: PagedRowsOptions<K>;
  readonly #file: RowFile<K>;
  readonly #codec: StateCodec;
  readonly #batchRows: number;
  #rows!: KeyedRows<K>;
  #young = new Map<K, Row<K>>();
  #old = new Map<K, Row<K>>();
  /** The timers of evicted rows. They stay in memory, where the timer heap refers to them. */
  readonly #timers = new Map<K, KeyTimer<K>[]>();
  /** Deleted keys whose deletion has not been written to the file yet. */
  readonly #dropped = new Set<K>();
  /** The keys for which the restore has written an `UnconvertedHead`. */
  readonly #unconverted = new Set<K>();
  #layer: PagedRowsLayer<K> | undefined;
  /** Number of rows, including those that are only in the file. */
  #size = 0;
  /** Number of rows that are merged within the file between two batches. */
  #pieceRows = PIECES.rows;

  constructor(options: PagedRowsOptions<K>) {
    this.#options = options;
    this.#file = options.file;
    this.#codec = options.codec;
    this.#batchRows = Math.max(1, Math.min(EVICTED_ROWS, options.maxRows >> 3));
  }

  attach(rows: KeyedRows<K>): void {
    this.#rows = rows;
  }

  get size(): number {
    return this.#size;
  }

  get inMemory(): number {
    return this.#young.size + this.#old.size;
  }

  get(key: K): Row<K> | undefined {
    return this.#young.get(key) ?? this.#promote(key) ?? this.#load(key);
  }

  set(key: K, row: Row<K>): void {
    // The file still has the old row, so a second deletion must be written too.
    if (this.#dropped.delete(key)) row.isKept = true;
    this.#size++;
    this.#add(key, row);
  }

  delete(key: K): void {
    const row = this.#young.get(key) ?? this.#old.get(key);
    if (!this.#young.delete(key)) this.#old.delete(key);
    this.#size--;
    // A row that was never stored in the file or a layer leaves nothing to delete.
    if (!row?.isKept) return;
    if (row.parts) this.#file.write("since", this.#entriesOf(takeParts(row)));
    // The deletion reaches the next layer through the file, not through `KeyedRows`.
    row.isKept = false;
    this.#dropped.add(key);
    if (this.#dropped.size >= MAX_DROPPED) this.#writeDropped();
  }

  *values(): IterableIterator<Row<K>> {
    yield* [...this.#young.values(), ...this.#old.values()];
    for (const bytes of this.#file.all()) {
      if (isDrop(bytes)) continue;
      const { key, part } = this.#decoded(bytes);
      if (part !== undefined) continue;
      const isInMemory = this.#young.has(key as K) || this.#old.has(key as K);
      if (!isInMemory && !this.#dropped.has(key as K)) yield this.#rowOf(bytes);
    }
  }

  freeze(pieceRows: number): PagedRowsLayer<K> {
    this.#writeDropped();
    this.#pieceRows = pieceRows;
    const { codec, file } = this.#options;
    this.#layer = new PagedRowsLayer({ rows: this.#rows, file, codec, pieceRows });
    return this.#layer;
  }

  *kept(position?: string): Generator<undefined, void> {
    while (this.#file.merge(this.#pieceRows)) yield;
    if (position !== undefined) this.#file.reached(position);
  }

  restore(layers: readonly StoredOperatorLayer[], timers: KeyTimers<K>): Filling | undefined {
    const { subtask, subtasks, keyGroups } = this.#options;
    const owns = (layers.at(-1)?.own ?? []).map((own) => this.#codec.decode(own) as OwnState);
    // Each subtask stored the stamp of its file in the layer. With another parallelism, none
    // applies.
    const stamp = owns.length === subtasks ? owns[subtask]?.stamp : undefined;
    const versions = versionsOf(this.#rows.migrations);
    const { names } = this.#rows;
    const inFormat = (format: number): string =>
      JSON.stringify({ format, names, versions, keyGroups, subtask, subtasks });
    // Format 2 adds split rows. A release that does not know it rebuilds the file.
    const form = inFormat(2);
    this.#file.upgrade(inFormat(1), form);
    const log = layers.at(-1)?.log;
    if (log) {
      // A file with an added state may date from before a state of that name was dropped.
      const position = this.#rows.addedStates.size > 0 ? undefined : this.#file.positionOf(form);
      if (!log.follows(position)) this.#file.empty(form);
      return this.#replay(log, timers);
    }
    const isCurrent = this.#file.resume(form, stamp);
    const filling = this.#fill(isCurrent ? [] : layers, isCurrent ? undefined : stamp, timers);
    const needsReading = ({ groups }: StoredOperatorLayer): boolean =>
      [...groups.values()].some((bytes) => !(bytes instanceof Uint8Array));
    if (!isCurrent && layers.some(needsReading)) return filling;
    // With nothing to read, the generator never yields, so one step completes the restore.
    filling.next();
    return undefined;
  }

  /** Reads the newest layer first, so that each row is migrated and written only once. */
  *#fill(
    layers: readonly StoredOperatorLayer[],
    stamp: string | undefined,
    index: KeyTimers<K>,
  ): Filling {
    let isChanged = false;
    for (const { groups, own } of layers.toReversed()) {
      const form = formOf(this.#codec.decode(own[0] as Uint8Array) as OwnState, this.#rows);
      // Migrated rows go into the next layer. Until then, the file matches no stamp.
      isChanged ||= form.isOld;
      const bytesOf = (row: EncodedRow): Uint8Array => this.#restored(row, form);
      for (const stored of groups.values()) {
        const bytes = stored instanceof Uint8Array ? stored : yield stored;
        for (const rows of latestOf<K>(bytes, this.#codec))
          this.#file.fill(rows, bytesOf, form.isOld);
      }
    }
    this.#file.filled(isChanged ? undefined : stamp);
    this.#finishRestore(index);
  }

  /**
   * Replays a changelog. Each entry has its own schema, so a row needs a rewrite only if it has a
   * value of a dropped state whose name is now used again.
   */
  *#replay(log: RowLog, index: KeyTimers<K>): Filling {
    const { addedStates } = this.#rows;
    while (!log.isAtEnd) {
      const changes = changesIn(yield log, this.#codec);
      this.#file.replace(
        changes.map(({ row, ...own }) => [
          nameOf<K>(row),
          this.#restored(row, formOf(own, this.#rows)),
          own.names.some((name, at) => addedStates.has(name) && row.slots?.[at] !== undefined),
        ]),
      );
    }
    this.#file.reached(log.position);
    this.#finishRestore(index);
  }

  /** Encodes a restored row for the file, or a deletion if the row is now empty. */
  #restored(row: EncodedRow, form: Form): Uint8Array {
    if (row.part !== undefined) return this.#encode(row);
    if (row.split) return this.#encode(this.#restoredHead(row, form));
    const { key, timers = [] } = row;
    const { slots, used } = restoredRow<K>(row, form, this.#rows.names.length);
    const isGone = !row.slots || used + timers.length === 0;
    return this.#encode(isGone ? { key } : { key, slots, timers });
  }

  #restoredHead(head: EncodedRow, { names, versions = {}, places, isOld }: Form): UnconvertedHead {
    const isSame = names.length === this.#rows.names.length && places.every((to, at) => to === at);
    if (isSame && !isOld) return head;
    this.#unconverted.add(head.key as K);
    return { ...head, form: { names, versions } };
  }

  #finishRestore(index: KeyTimers<K>): void {
    this.#size = this.#file.size;
    this.#restoreTimers(index);
    // Loading converts a row, and the next layer must have the result.
    for (const key of this.#unconverted) {
      this.#rows.select(key);
      this.#rows.touch();
    }
    this.#unconverted.clear();
    this.#rows.leave();
  }

  #restoreTimers(timers: KeyTimers<K>): void {
    const all: [K, EncodedTimer][] = [];
    for (const bytes of this.#file.timers()) {
      const of = this.#codec.decode(bytes) as TimersOfRow;
      for (const timer of of.timers) all.push([of.key as K, timer]);
    }
    // Timers with the same time fire in the order in which they were set.
    all.sort(([, one], [, other]) => one.sequence - other.sequence);
    for (const [key, encoded] of all) {
      const timer = timers.adopt(key, encoded);
      const ofRow = this.#timers.get(key);
      if (ofRow) ofRow.push(timer);
      else this.#timers.set(key, [timer]);
    }
  }

  #promote(key: K): Row<K> | undefined {
    const row = this.#old.get(key);
    if (!row) return undefined;
    this.#old.delete(key);
    this.#young.set(key, row);
    return row;
  }

  #load(key: K): Row<K> | undefined {
    if (!isKey(key) || this.#dropped.has(key)) return undefined;
    const bytes = this.#file.read(key);
    if (!bytes || isDrop(bytes)) return undefined;
    const row = this.#rowOf(bytes);
    if (row.key !== key && !Number.isNaN(key)) {
      throw this.#file.corrupt(`has the wrong row for key ${String(key)}`);
    }
    if (this.#timers.delete(key)) for (const timer of row.timers) timer.row = row;
    this.#add(key, row);
    if (row.used > 0) return row;
    // The conversion of its head has left nothing.
    this.delete(key);
    return undefined;
  }

  #add(key: K, row: Row<K>): void {
    if (this.inMemory >= this.#options.maxRows) this.#evict();
    this.#young.set(key, row);
  }

  /** Never evicts the current row, which is either new or was just used. */
  #evict(): void {
    if (this.#old.size === 0) [this.#old, this.#young] = [this.#young, this.#old];
    const changed: (readonly EncodedRow[])[] = [];
    let left = this.#batchRows;
    for (const [key, row] of this.#old) {
      if (this.#rows.takeOut(row)) changed.push(storedRows(row, this.#rows));
      if (row.timers.length > 0) this.#detachTimers(row);
      this.#old.delete(key);
      if (--left === 0) break;
    }
    this.#layer?.flush();
    if (changed.length > 0) this.#file.write("since", this.#entriesOf(changed.flat()));
  }

  #entriesOf(rows: readonly EncodedRow[]): readonly (readonly [RowName<K>, Uint8Array])[] {
    return rows.map((row) => [nameOf<K>(row), this.#encode(row)]);
  }

  #detachTimers({ key, timers }: Row<K>): void {
    for (const timer of timers) timer.row = undefined;
    this.#timers.set(key, timers);
  }

  #writeDropped(): void {
    if (this.#dropped.size === 0) return;
    const drops = [...this.#dropped].map((key) => [key, this.#encode({ key })] as const);
    this.#file.write("since", drops);
    this.#dropped.clear();
  }

  #rowOf(bytes: Uint8Array): Row<K> {
    const stored = this.#decoded(bytes);
    const { key, slots = [], parts }: JoinedRow = stored.split ? this.#joined(stored) : stored;
    const row = new Row(key as K, slots.length);
    row.parts = parts;
    for (let slot = 0; slot < slots.length; slot++) {
      if (slots[slot] === undefined) continue;
      row.slots[slot] = slots[slot];
      row.used++;
    }
    row.timers = this.#timers.get(row.key) ?? NO_TIMERS;
    row.used += row.timers.length;
    row.isKept = true;
    return row;
  }

  /** Reads the parts of a head, and converts the result to the program's schema. */
  #joined(head: UnconvertedHead): JoinedRow {
    const { names } = this.#rows;
    const parts = this.#file.readParts(head.key as K).map((bytes) => this.#decoded(bytes));
    let joined: JoinedRow;
    try {
      joined = joinedRow(head, parts, head.form?.names ?? names);
    } catch (error) {
      throw this.#file.corrupt(`is incomplete: ${messageOf(error)}`);
    }
    if (!head.form) return joined;
    const { slots } = restoredRow(joined, formOf(head.form, this.#rows), names.length);
    return { ...joined, slots };
  }

  #decoded(bytes: Uint8Array): EncodedRow {
    const row = decodeRow(bytes, this.#codec);
    if (!row) throw this.#file.corrupt("has a corrupt row");
    return row;
  }

  #encode(row: EncodedRow): Uint8Array {
    try {
      return encodeRow(row, this.#codec, this.#rows);
    } catch (error) {
      throw this.#file.fail(error as StreamError);
    }
  }
}

/** Yields the last row of each key in a key group, in batches. */
function* latestOf<K extends Key>(
  bytes: Uint8Array,
  codec: StateCodec,
): Generator<readonly (readonly [RowName<K>, EncodedRow])[]> {
  const rows = new LatestRows();
  for (const row of rowsOfGroup(bytes, codec)) rows.add(row);
  const all = rows.all().map((row) => [nameOf<K>(row), row] as const);
  for (let at = 0; at < all.length; at += FILLED_ROWS) yield all.slice(at, at + FILLED_ROWS);
}
