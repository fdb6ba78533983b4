import { StreamError } from "../../base/stream-error.ts";
import type { TimeDomain } from "./key-timer.ts";
import { addTimer, type EncodedTimer, type KeyTimers } from "./key-timers.ts";
import { loggedRows } from "./changelog.ts";
import { rowsOfGroup } from "./group-chunks.ts";
import type { Key } from "./key-groups.ts";
import type { KeyedRows } from "./keyed-rows.ts";
import { LatestRows } from "./latest-rows.ts";
import { type EncodedRow, type EncodingOptions, LayerEncoding, PIECES } from "./layer-encoding.ts";
import {
  type Change,
  encodeState,
  type LayerPieces,
  NO_GROUPS,
  type StateCodec,
  type StoredOperatorLayer,
} from "./layer.ts";
import { migrationOf, type StateDefinition, versionsOf } from "./migrations.ts";
import { Row } from "./row.ts";
import type { Filling, PagedLayer } from "./row-store.ts";
import { type JoinedRow, joinedRow } from "./split-rows.ts";
import { migratedTable } from "./table-state.ts";

/** The schema of a layer's rows. */
export interface RowForm {
  /**
   * State names by slot. A restore matches by name, so states may be added, removed or reordered.
   */
  readonly names: readonly string[];
  /** Versions by state name. States with version 1 are omitted. */
  readonly versions?: Readonly<Record<string, number>>;
}

/** The unkeyed part of a keyed operator's layer. */
export interface OwnState extends RowForm {
  readonly watermarkMs: number;
  /** Set if timers of `watermarkMs` were still due, so that it had not been forwarded. */
  readonly isFiring?: boolean;
  /** See `ClosedTime`. Absent if the end of the input has closed nothing. */
  readonly closedThroughMs?: number;
  /** Identifies the layer to a state backend. Absent for state in memory. */
  readonly stamp?: string;
  /** Additional state of the operator. */
  readonly more?: unknown;
  /** Describes the operator that wrote the state. Absent in checkpoints of older releases. */
  readonly definition?: StateDefinition;
  /** See `KeyedRows`. Absent without a time to live, and in checkpoints of 0.2.0 and earlier. */
  readonly expiryDomains?: readonly (readonly [string, TimeDomain])[];
}

/**
 * Snapshots the changes since the last layer. The result encodes them incrementally while the rows
 * stay in use, and must finish before the next call. `more` is stored in full.
 */
export function keyedLayer<K extends Key>(
  rows: KeyedRows<K>,
  watermarkMs: number,
  options: EncodingOptions,
  more?: unknown,
  { isFiring, closedThroughMs = -Infinity }: Pick<OwnState, "isFiring" | "closedThroughMs"> = {},
): LayerPieces {
  const versions = versionsOf(rows.migrations);
  const paged = rows.paged?.freeze((options.pieces ?? PIECES).rows);
  const { names, definition, expiryDomains } = rows;
  const own: OwnState = {
    names,
    watermarkMs,
    versions,
    more,
    ...(isFiring && { isFiring }),
    ...(closedThroughMs > -Infinity && { closedThroughMs }),
    ...(paged && { stamp: paged.stamp }),
    ...(definition && { definition }),
    ...(expiryDomains.size > 0 && { expiryDomains: [...expiryDomains] }),
  };
  const whole = encodeState(options.codec, own, () => `${rows.id}: unkeyed state`);
  if (options.isLogged && !paged) {
    return pieces(undefined, whole, loggedRows(rows, { names, versions }, options.codec));
  }
  return pieces(paged ?? new LayerEncoding(rows, options), whole);
}

function* pieces(
  encoding: Pick<PagedLayer, "groups"> | undefined,
  own: Uint8Array,
  changes?: readonly Change[],
): LayerPieces {
  const groups = encoding ? yield* encoding.groups() : NO_GROUPS;
  return { groups, own: [own], ...(changes && { changes }) };
}

/**
 * Restores the layers into the empty `rows` and `timers`, and returns the last layer's watermark.
 * With several subtasks, pass only this subtask's key groups.
 *
 * If a state backend has to read the layers first, `restoring` is called with a generator, and the
 * state is complete only when that generator has finished.
 */
export function restoreKeyed<K extends Key>(
  rows: KeyedRows<K>,
  timers: KeyTimers<K>,
  layers: readonly StoredOperatorLayer[],
  codec: StateCodec,
  restoring: (filling: Filling) => void = () => {},
): number {
  const [last] = restoredOwn(layers, codec);
  if (last) rows.addedStates = new Set(rows.names).difference(new Set(last.names));
  if (rows.paged) {
    const filling = rows.paged.restore(layers, timers);
    if (filling) restoring(filling);
    return watermarkAt(layers.at(-1), codec);
  }
  const latest = new Map<Key, { row: EncodedRow; form: Form }>();
  const parts = new LatestRows();
  for (const { groups, own } of layers) {
    const form = formOf(codec.decode(own[0] as Uint8Array) as OwnState, rows);
    for (const bytes of groups.values()) {
      if (!(bytes instanceof Uint8Array))
        throw new Error("in-memory state needs fully loaded layers");
      for (const row of rowsOfGroup(bytes, codec)) {
        if (row.part !== undefined) parts.add(row);
        else if (row.slots) latest.set(row.key, { row, form });
        else latest.delete(row.key);
      }
    }
  }
  const kept: [Row<K>, EncodedTimer][] = [];
  for (const { row, form } of latest.values()) {
    adopt(rows, kept, row.split ? joinedRow(row, parts.partsOf(row.key), form.names) : row, form);
  }
  // Timers with the same time fire in the order in which they were set.
  kept.sort(([, one], [, other]) => one.sequence - other.sequence);
  for (const [row, timer] of kept) addTimer(row, timers.adopt(row.key, timer));
  return watermarkAt(layers.at(-1), codec);
}

/** A misspelled name would leave the old values unconverted. */
export function rejectUnusedMigrations<K>({ id, names, migrations }: KeyedRows<K>): void {
  for (const name of Object.keys(migrations)) {
    if (names.includes(name)) continue;
    throw new StreamError(
      "invalid-option",
      `migrateState of operator ${id} names the unknown state ${name}; its states are: ${names.join(", ") || "none"}. Correct the name, or remove the call`,
    );
  }
}

/** The minimum watermark of all subtasks, or `-Infinity` without a layer. */
function watermarkAt(layer: StoredOperatorLayer | undefined, codec: StateCodec): number {
  if (!layer) return -Infinity;
  return Math.min(...layer.own.map((bytes) => (codec.decode(bytes) as OwnState).watermarkMs));
}

/** Maps the slots of a stored layer to those of the running program. */
export interface Form extends RowForm {
  /** The new index of each stored slot, or -1 if its state was removed. */
  readonly places: readonly number[];
  readonly migrations: readonly (((value: unknown) => unknown) | undefined)[];
  /** Whether any state needs a migration or was removed, so that the rows must be written again. */
  readonly isOld: boolean;
  /** Receives the name of each removed state that had a value. */
  readonly discarded: Set<string>;
}

export function formOf<K>({ names, versions = {} }: RowForm, rows: KeyedRows<K>): Form {
  const places = names.map((name) => (rows.addedStates.has(name) ? -1 : rows.names.indexOf(name)));
  const migrations = names.map((name, at) => {
    if (places[at] === -1) return undefined;
    const migrate = migrationOf(name, versions, rows.migrations);
    if (!migrate || !rows.tables.has(name)) return migrate;
    return (stored: unknown) => migratedTable(stored as object, migrate);
  });
  return {
    names,
    versions,
    places,
    migrations,
    isOld: migrations.some((migrate) => migrate !== undefined) || places.includes(-1),
    discarded: rows.discardedStates,
  };
}

/** Returns the unkeyed part of the last layer, for each subtask that wrote it. */
export function restoredOwn(
  layers: readonly StoredOperatorLayer[],
  codec: StateCodec,
): readonly OwnState[] {
  return (layers.at(-1)?.own ?? []).map((own) => codec.decode(own) as OwnState);
}

function adopt<K extends Key>(
  rows: KeyedRows<K>,
  kept: [Row<K>, EncodedTimer][],
  encoded: JoinedRow,
  form: Form,
): void {
  const { timers = [] } = encoded;
  const row = restoredRow<K>(encoded, form, rows.names.length);
  row.used += timers.length;
  if (row.used === 0) return row.parts || form.isOld ? rows.discard(row) : undefined;
  rows.adopt(row);
  // Write the row to the next layer, so that later layers never mix two versions, and a later state
  // with the name of a removed one does not get its values.
  if (form.isOld) {
    rows.enter(row);
    rows.touch();
  }
  for (const timer of timers) kept.push([row, timer]);
}

/** Converts a stored row to the running program's schema, without its timers. */
export function restoredRow<K extends Key>(
  { key, slots = [], parts }: JoinedRow,
  { names, places, migrations, isOld, discarded }: Form,
  length: number,
): Row<K> {
  const row = new Row(key as K, length);
  row.parts = parts;
  // A migration may modify entries in place.
  if (isOld) parts?.exposeAll();
  places.forEach((slot, at) => {
    if (slots[at] === undefined) return;
    if (slot < 0) return void discarded.add(names[at] as string);
    const migrate = migrations[at];
    const value = migrate ? migrate(slots[at]) : slots[at];
    if (value === undefined) return;
    row.slots[slot] = value;
    row.used++;
  });
  return row;
}
