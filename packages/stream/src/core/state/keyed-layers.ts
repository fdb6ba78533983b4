import { emitWarning } from "@quorate/runtime";
import { addTimer, type EncodedTimer, type KeyTimers } from "../time/key-timers.ts";
import { rowsOfGroup } from "./group-chunks.ts";
import type { Key } from "./key-groups.ts";
import type { KeyedRows } from "./keyed-rows.ts";
import { type EncodedRow, type EncodingOptions, LayerEncoding, PIECES } from "./layer-encoding.ts";
import {
  encodeState,
  type LayerPieces,
  type StateCodec,
  type StoredOperatorLayer,
} from "./layer.ts";
import { migrationOf, type StateDefinition, versionsOf } from "./migrations.ts";
import { Row } from "./row.ts";
import type { Filling, PagedLayer } from "./row-store.ts";

/** What the slots of rows are. */
export interface RowForm {
  /** By name, so that a later version may add, drop and reorder states. */
  readonly names: readonly string[];
  /** Of states that are not of the first version, by name. */
  readonly versions?: Readonly<Record<string, number>>;
}

/** What a layer of keyed state has besides its rows. */
export interface OwnState extends RowForm {
  readonly watermarkMs: number;
  /** Of rows that are not all in memory: which layer it is. */
  readonly stamp?: string;
  /** What else the operator keeps. */
  readonly more?: unknown;
  /** Of whose state it is; releases before it was told do not say. */
  readonly definition?: StateDefinition;
}

/**
 * What changed since the last layer, as it is now, encoded piece by piece while the rows are used on;
 * `more` is the operator's, whole. Before the next one it must be through.
 */
export function keyedLayer<K extends Key>(
  rows: KeyedRows<K>,
  watermarkMs: number,
  options: EncodingOptions,
  more?: unknown,
): LayerPieces {
  const versions = versionsOf(rows.migrations);
  const paged = rows.paged?.freeze((options.pieces ?? PIECES).rows);
  const { names, definition } = rows;
  const own: OwnState = {
    names,
    watermarkMs,
    versions,
    more,
    ...(paged && { stamp: paged.stamp }),
    ...(definition && { definition }),
  };
  const whole = encodeState(options.codec, own, () => `${rows.id}: unkeyed state`);
  return pieces(paged ?? new LayerEncoding(rows, options), whole);
}

function* pieces(encoding: Pick<PagedLayer, "groups">, own: Uint8Array): LayerPieces {
  return { groups: yield* encoding.groups(), own: [own] };
}

/**
 * Fills empty `rows` and `timers` with what the layers hold; the watermark at the last of them, the
 * least of all subtasks. For a subtask of several, give only its groups. Rows that are not all in memory
 * may have to read them: then they are not there before what `restoring` is told of is through.
 */
export function restoreKeyed<K extends Key>(
  rows: KeyedRows<K>,
  timers: KeyTimers<K>,
  layers: readonly StoredOperatorLayer[],
  codec: StateCodec,
  restoring: (filling: Filling) => void = () => {},
): number {
  warnOfUnusedMigrations(rows);
  if (rows.paged) {
    const filling = rows.paged.restore(layers, timers);
    if (filling) restoring(filling);
    return watermarkAt(layers.at(-1), codec);
  }
  const latest = new Map<Key, { row: EncodedRow; form: Form }>();
  for (const { groups, own } of layers) {
    const form = formOf(codec.decode(own[0] as Uint8Array) as OwnState, rows);
    for (const bytes of groups.values()) {
      if (!(bytes instanceof Uint8Array))
        throw new Error("in-memory state needs fully loaded layers");
      for (const row of rowsOfGroup(bytes, codec)) {
        if (row.slots) latest.set(row.key, { row, form });
        else latest.delete(row.key);
      }
    }
  }
  const kept: [Row<K>, EncodedTimer][] = [];
  for (const { row, form } of latest.values()) adopt(rows, kept, row, form);
  // Timers of one time fire in the order of their setting.
  kept.sort(([, one], [, other]) => one.sequence - other.sequence);
  for (const [row, timer] of kept) addTimer(row, timers.adopt(row.key, timer));
  return watermarkAt(layers.at(-1), codec);
}

/** A misspelled name would leave the old values unconverted. */
function warnOfUnusedMigrations<K>({ id, names, migrations }: KeyedRows<K>): void {
  for (const name of Object.keys(migrations)) {
    if (names.includes(name)) continue;
    emitWarning(
      "QUORATE_UNKNOWN_OPTION",
      `operator ${id} ignores migrateState for the unknown state ${name}; its states are: ${names.join(", ")}`,
    );
  }
}

/** The least of all subtasks; -Infinity if there is no layer. */
function watermarkAt(layer: StoredOperatorLayer | undefined, codec: StateCodec): number {
  if (!layer) return -Infinity;
  return Math.min(...layer.own.map((bytes) => (codec.decode(bytes) as OwnState).watermarkMs));
}

/** How the slots of a layer's rows become those of this program. */
export interface Form {
  /** By slot of the layer: which one it is now; -1 if there is none. */
  readonly places: readonly number[];
  readonly migrations: readonly (((value: unknown) => unknown) | undefined)[];
  readonly isOld: boolean;
}

export function formOf<K>({ names, versions = {} }: RowForm, rows: KeyedRows<K>): Form {
  const migrations = names.map((name) => {
    return rows.names.includes(name) ? migrationOf(name, versions, rows.migrations) : undefined;
  });
  return {
    places: names.map((name) => rows.names.indexOf(name)),
    migrations,
    isOld: migrations.some((migrate) => migrate !== undefined),
  };
}

/** What the last layer has besides rows, of each subtask that there was. */
export function restoredOwn(
  layers: readonly StoredOperatorLayer[],
  codec: StateCodec,
): readonly OwnState[] {
  return (layers.at(-1)?.own ?? []).map((own) => codec.decode(own) as OwnState);
}

function adopt<K extends Key>(
  rows: KeyedRows<K>,
  kept: [Row<K>, EncodedTimer][],
  encoded: EncodedRow,
  form: Form,
): void {
  const { timers = [] } = encoded;
  const row = restoredRow<K>(encoded, form, rows.names.length);
  row.used += timers.length;
  if (row.used === 0) return;
  rows.adopt(row);
  // All that was migrated is in the next layer, so that no layer after it has two forms of a state.
  if (form.isOld) {
    rows.enter(row);
    rows.touch();
  }
  for (const timer of timers) kept.push([row, timer]);
}

/** The row as this program has it, without its timers. */
export function restoredRow<K extends Key>(
  { key, slots = [] }: EncodedRow,
  { places, migrations }: Form,
  length: number,
): Row<K> {
  const row = new Row(key as K, length);
  places.forEach((slot, at) => {
    if (slot < 0 || slots[at] === undefined) return;
    const migrate = migrations[at];
    const value = migrate ? migrate(slots[at]) : slots[at];
    if (value === undefined) return;
    row.slots[slot] = value;
    row.used++;
  });
  return row;
}
