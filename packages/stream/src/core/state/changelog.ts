import { chunksOf, encodeChunk, isSplit, joinChunks, rowsOfGroup } from "./group-chunks.ts";
import type { Key } from "./key-groups.ts";
import type { OwnState, RowForm } from "./keyed-layers.ts";
import type { KeyedRows } from "./keyed-rows.ts";
import { type EncodedRow, encodeRows, storedRows } from "./layer-encoding.ts";
import type { Change, CheckpointLayer, OperatorLayer, StateCodec } from "./layer.ts";

export type { Change };

/** A row, with the state names and versions that it was written with. */
export interface ChangedRow extends RowForm {
  readonly row: EncodedRow;
}

/** Key suffix of an operator's unkeyed state. Rows have the type of their key in this position. */
const OWN = "own";
const PART = "part";

interface ChangedOwn {
  readonly own: Uint8Array;
  /** Number of operators. A checkpoint's entries end with this many unkeyed entries. */
  readonly operators: number;
}

/**
 * Converts a checkpoint's layer to one entry per row, for a log that is compacted by key. Keys have
 * the form `operator/type/key` or `operator/part/name/type/key`, so only a newer version of a row
 * or part replaces it.
 */
export function changesOf({ operators }: CheckpointLayer, codec: StateCodec): readonly Change[] {
  const changes: Change[] = [];
  const owns: Change[] = [];
  for (const [id, { groups, own, changes: logged = [] }] of operators) {
    const place = encodeURIComponent(id);
    const changed: ChangedOwn = { own: own[0] as Uint8Array, operators: operators.size };
    owns.push({ key: `${place}/${OWN}`, value: codec.encode(changed) });
    for (const change of logged) changes.push(change);
    if (groups.size === 0) continue;
    const { names, versions = {} } = codec.decode(changed.own) as OwnState;
    for (const bytes of groups.values()) {
      for (const row of rowsOfGroup(bytes, codec)) {
        const value = row.slots ? encodeChange(row, { names, versions }, codec) : null;
        changes.push({ key: changeKey(place, row), value });
      }
    }
  }
  return [...changes, ...owns];
}

/**
 * Encodes the changed rows directly as entries, which is cheaper than converting a layer.
 *
 * @throws {StreamError} `state-failed`
 */
export function loggedRows<K extends Key>(
  rows: KeyedRows<K>,
  form: RowForm,
  codec: StateCodec,
): readonly Change[] {
  const place = encodeURIComponent(rows.id);
  const encode = ([row]: readonly EncodedRow[]): Uint8Array => encodeChange(row!, form, codec);
  const changeOf = (row: EncodedRow): Change => {
    const value = row.slots ? encodeRows([row], codec, rows, encode) : null;
    return { key: changeKey(place, row), value };
  };
  // All rows are encoded before this function returns, so none can be modified while frozen.
  const frozen = rows.freeze({ use() {} });
  const changes = frozen.dropped.map(changeOf);
  for (const row of frozen) {
    for (const stored of storedRows(row, rows)) changes.push(changeOf(stored));
    frozen.release(row);
  }
  rows.thaw();
  return changes;
}

/**
 * The head or a part of a split row is stored in the field `split` instead of `row`. A release that
 * does not know split rows then fails, instead of taking it for a whole row.
 */
function encodeChange(
  row: EncodedRow,
  { names, versions }: RowForm,
  codec: StateCodec,
): Uint8Array {
  if (!isSplit(row)) return codec.encode({ row, names, versions });
  return codec.encode(row.split ? { split: row, names, versions } : { split: row });
}

function decodeChange(bytes: Uint8Array, codec: StateCodec): ChangedRow {
  const change = codec.decode(bytes) as ChangedRow | (Partial<RowForm> & { split: EncodedRow });
  if ("row" in change) return change;
  const { split: row, names = [], versions = {} } = change;
  return { row, names, versions };
}

/** Replays a changelog into layers to restore from. An empty log gives no layers. */
export function layersOf(changes: Iterable<Change>, codec: StateCodec): readonly CheckpointLayer[] {
  const latest = new Map<string, Uint8Array>();
  for (const { key, value } of changes) {
    if (value) latest.set(key, value);
    else latest.delete(key);
  }
  const owns = new Map<string, Uint8Array>();
  const rows = new Map<string, ChangedRow[]>();
  for (const [key, value] of latest) {
    const { id, kind } = parseChangeKey(key);
    if (kind === OWN) {
      owns.set(id, (codec.decode(value) as ChangedOwn).own);
      continue;
    }
    const row = decodeChange(value, codec);
    rows.getOrInsert(id, []).push(row);
  }
  const layers: Map<string, OperatorLayer>[] = [];
  for (const [id, own] of owns) {
    operatorLayers(rows.get(id) ?? [], own, codec).forEach((layer, at) => {
      (layers[at] ??= new Map()).set(id, layer);
    });
  }
  return layers.map((operators, at) => ({ id: at + 1, operators }));
}

export function isUnkeyed({ key }: Change): boolean {
  return parseChangeKey(key).kind === OWN;
}

/**
 * Returns each operator's unkeyed state at the last checkpoint, given the tail of a changelog.
 * Returns `undefined` if the tail is too short to contain all of it.
 */
export function lastOwn(
  changes: Iterable<Change>,
  codec: StateCodec,
): ReadonlyMap<string, Uint8Array> | undefined {
  const owns = new Map<string, ChangedOwn>();
  let last: ChangedOwn | undefined;
  for (const { key, value } of changes) {
    const { id, kind } = parseChangeKey(key);
    if (kind !== OWN || !value) continue;
    last = codec.decode(value) as ChangedOwn;
    // Reinsert, so that the map is ordered by each operator's last entry.
    owns.delete(id);
    owns.set(id, last);
  }
  if (!last || owns.size < last.operators) return undefined;
  return new Map([...owns].slice(-last.operators).map(([id, { own }]) => [id, own]));
}

/** Groups row changes by operator, preserving their order. `changesIn` decodes the bytes. */
export function rowsByOperator(
  changes: Iterable<Change>,
  codec: StateCodec,
): ReadonlyMap<string, Uint8Array> {
  const chunks = new Map<string, Uint8Array[]>();
  for (const { key, value } of changes) {
    const { id, kind, name, part } = parseChangeKey(key);
    if (kind === OWN) continue;
    const row = { key: parseKey(kind, name), ...(part !== undefined && { part }) };
    const chunk = value ?? codec.encode({ row, names: [] });
    chunks.getOrInsert(id, []).push(chunk);
  }
  return new Map([...chunks].map(([id, of]) => [id, joinChunks(of)]));
}

export function changesIn(bytes: Uint8Array, codec: StateCodec): readonly ChangedRow[] {
  return Array.from(chunksOf(bytes), (chunk) => decodeChange(chunk, codec));
}

/** Builds one layer per set of state names and versions, and a last one for unkeyed state. */
function operatorLayers(
  rows: readonly ChangedRow[],
  own: Uint8Array,
  codec: StateCodec,
): readonly OperatorLayer[] {
  const byForm = Map.groupBy(rows, ({ names, versions }) => JSON.stringify([names, versions]));
  const layers = [...byForm.values()].map((of): OperatorLayer => {
    const { names, versions = {} } = of[0] as ChangedRow;
    const state: OwnState = { names, versions, watermarkMs: -Infinity };
    const group = joinChunks([
      encodeChunk(
        of.map(({ row }) => row),
        codec,
      ),
    ]);
    return { groups: new Map([[0, group]]), own: [codec.encode(state)] };
  });
  return [...layers, { groups: new Map(), own: [own] }];
}

function changeKey(place: string, { key, part }: EncodedRow): string {
  if (part === undefined) return `${place}/${formatKey(key)}`;
  return `${place}/${PART}/${encodeURIComponent(part)}/${formatKey(key)}`;
}

/** For a part, `kind` and `name` are those of the row that it belongs to. */
export function parseChangeKey(key: string): {
  readonly id: string;
  readonly kind: string;
  readonly name: string;
  readonly part?: string;
} {
  const [place = "", kind = ""] = key.split("/", 2);
  const id = decodeURIComponent(place);
  const name = key.slice(place.length + kind.length + 2);
  if (kind !== PART) return { id, kind, name };
  // The rest has the form of a row's key, with the part's name in place of the operator.
  const { id: part, ...owner } = parseChangeKey(name);
  return { ...owner, id, part };
}

/**
 * Formats a key as `type/text`. The log stores it as UTF-8, in which all lone surrogates (half of
 * an emoji, for example) are the same character, so a string that has one is escaped as JSON.
 */
function formatKey(key: Key): string {
  const needsEscaping = typeof key === "string" && !key.isWellFormed();
  return needsEscaping ? `json/${JSON.stringify(key)}` : `${typeof key}/${key}`;
}

/** The inverse of `formatKey`. */
export function parseKey(type: string, text: string): Key {
  if (type === "json") return JSON.parse(text) as string;
  if (type === "number") return Number(text);
  if (type === "bigint") return BigInt(text);
  return type === "boolean" ? text === "true" : text;
}
