import { type EncodedTimer, encodedTimer } from "./key-timers.ts";
import type { FrozenRows, RowUser } from "./frozen-rows.ts";
import { encodeChunk, joinChunks } from "./group-chunks.ts";
import { type Key, keyGroup } from "./key-groups.ts";
import type { KeyedRows } from "./keyed-rows.ts";
import { encodeState, type PieceLimits, type StateCodec } from "./layer.ts";
import type { Row } from "./row.ts";
import { stateOf } from "./row-parts.ts";
import { SmallCopies } from "./small-copy.ts";
import { splitRow } from "./split-rows.ts";

/**
 * A row as a layer stores it. A large row is split into parts, which hold consecutive entries of
 * its collections, and a head, which holds the rest. Each replaces the stored one with the same
 * `key` and `part`. Without `slots`, it marks a deletion.
 */
export interface EncodedRow {
  readonly key: Key;
  readonly slots?: readonly unknown[];
  readonly timers?: readonly EncodedTimer[];
  /** The name of a part. Its `slots` are entries of a collection. */
  readonly part?: string;
  /** The collections of a head. They are empty in its `slots`. */
  readonly split?: readonly SplitCollection[];
}

export interface SplitCollection {
  readonly id: string;
  /** The number of its parts, which shows whether one is missing. */
  readonly parts: number;
  /** For a window, the index of its pane. */
  readonly at?: number;
}

export interface EncodingOptions {
  readonly keyGroups: number;
  readonly codec: StateCodec;
  readonly pieces?: PieceLimits;
  readonly isLogged?: boolean;
}

export const PIECES: PieceLimits = { rows: 512, atOnceRows: 16_384 };
/** Number of rows that one piece assigns to key groups. */
const GROUPED_ROWS = 4_096;
/**
 * Target size of a piece. Row sizes vary, so its row count is estimated from the previous piece.
 */
export const PIECE_BYTES = 65_536;
/** Maximum size of the first piece of a small layer. Encoding it takes about 10 ms. */
const AT_ONCE_BYTES = 2 ** 20;
const FIRST_ROW_BYTES = 4_096;

/**
 * Encodes the changed rows in pieces while the operator continues to use them. A row is never
 * split across pieces.
 *
 * A row that is about to be used is copied and later encoded in a batch. Encoding it alone would be
 * dominated by the overhead of calling the codec, and every record may use a different row. Only
 * rows that are not small plain data are encoded immediately. A small layer is encoded in one
 * piece, which is cheaper than copying.
 */
export class LayerEncoding<K extends Key> implements RowUser<K> {
  readonly #rows: KeyedRows<K>;
  readonly #keyGroups: number;
  readonly #codec: StateCodec;
  readonly #maxRows: number;
  readonly #frozen: FrozenRows<K>;
  /** Encoded deletions by key group. They precede the group's rows in the layer. */
  readonly #drops = new Map<number, Uint8Array[]>();
  readonly #chunks = new Map<number, Uint8Array[]>();
  readonly #smallCopies = new SmallCopies();
  /** Copies of rows that were used before they were encoded. */
  readonly #copies = new Map<number, EncodedRow[]>();
  #rowBytes = FIRST_ROW_BYTES;
  /** The total size of the heads and parts so far. */
  #splitBytes = 0;
  /** Bytes that may still be encoded before the first piece ends. */
  #atOnceBytes: number;

  /** Freezes the changed rows. */
  constructor(rows: KeyedRows<K>, { keyGroups, codec, pieces = PIECES }: EncodingOptions) {
    this.#rows = rows;
    this.#keyGroups = keyGroups;
    this.#codec = codec;
    this.#maxRows = pieces.rows;
    this.#frozen = rows.freeze(this);
    this.#atOnceBytes = this.#frozen.size <= pieces.atOnceRows ? AT_ONCE_BYTES : 0;
  }

  use(row: Row<K>): void {
    const group = keyGroup(row.key, this.#keyGroups);
    if (this.#encodeSplit(group, row)) return;
    const slots = this.#smallCopies.of(row.slots);
    const encoded = encodedRow(row, slots ?? row.slots);
    if (slots) add(this.#copies, group, encoded);
    else this.#encode(group, [encoded]);
    this.#frozen.release(row);
  }

  /** Yields between pieces, and returns the encoded rows by key group. */
  *groups(): Generator<undefined, ReadonlyMap<number, Uint8Array>> {
    yield* this.#encodeDrops();
    yield* this.#encodeRows();
    this.#rows.thaw();
    yield* this.#encodeCopies();
    const groups = new Map<number, Uint8Array>();
    for (const group of new Set([...this.#drops.keys(), ...this.#chunks.keys()])) {
      const drops = this.#drops.get(group) ?? [];
      groups.set(group, joinChunks([...drops, ...(this.#chunks.get(group) ?? [])]));
      if (this.#atOnceBytes <= 0) yield;
    }
    return groups;
  }

  *#encodeDrops(): Generator<undefined, void> {
    for (const [group, drops] of yield* this.#grouped(this.#frozen.dropped)) {
      for (let at = 0; at < drops.length; at += this.#maxRows) {
        add(this.#drops, group, this.#encoded(drops.slice(at, at + this.#maxRows)));
        if (this.#atOnceBytes <= 0) yield;
      }
    }
  }

  *#encodeRows(): Generator<undefined, void> {
    for (const [group, rows] of yield* this.#grouped(this.#frozen)) {
      let at = 0;
      while (at < rows.length) {
        const end = at + this.#pieceRows;
        const waiting: Row<K>[] = [];
        const splitBytes = this.#splitBytes;
        while (at < end && this.#splitBytes - splitBytes < PIECE_BYTES) {
          const row = rows[at++];
          if (row && this.#frozen.isWaiting(row) && !this.#encodeSplit(group, row))
            waiting.push(row);
        }
        this.#encode(
          group,
          waiting.map((row) => encodedRow(row, row.slots)),
        );
        for (const row of waiting) this.#frozen.release(row);
        if (this.#atOnceBytes <= 0) yield;
      }
    }
  }

  *#encodeCopies(): Generator<undefined, void> {
    for (const [group, rows] of this.#copies) {
      let at = 0;
      while (at < rows.length) {
        const end = at + this.#pieceRows;
        this.#encode(group, rows.slice(at, end));
        at = end;
        yield;
      }
    }
  }

  /** Encodes and releases a row, if it is split. */
  #encodeSplit(group: number, row: Row<K>): boolean {
    const split = splitRow(row, this.#rows);
    if (!split) return false;
    for (let at = 0; at < split.length; at += this.#maxRows) {
      const chunk = this.#encoded(split.slice(at, at + this.#maxRows));
      add(this.#chunks, group, chunk);
      this.#splitBytes += chunk.length;
    }
    this.#frozen.release(row);
    return true;
  }

  #encode(group: number, rows: readonly EncodedRow[]): void {
    if (rows.length === 0) return;
    const chunk = this.#encoded(rows);
    add(this.#chunks, group, chunk);
    this.#rowBytes = chunk.length / rows.length;
  }

  #encoded(rows: readonly EncodedRow[]): Uint8Array {
    const chunk = encodeRows(rows, this.#codec, this.#rows);
    this.#atOnceBytes -= chunk.length;
    return chunk;
  }

  get #pieceRows(): number {
    return Math.max(1, Math.min(this.#maxRows, Math.floor(PIECE_BYTES / this.#rowBytes)));
  }

  *#grouped<T extends { readonly key: Key }>(
    items: Iterable<T>,
  ): Generator<undefined, ReadonlyMap<number, T[]>> {
    const groups = new Map<number, T[]>();
    let count = 0;
    for (const item of items) {
      add(groups, keyGroup(item.key, this.#keyGroups), item);
      if (++count % GROUPED_ROWS === 0 && this.#atOnceBytes <= 0) yield;
    }
    return groups;
  }
}

/**
 * Encodes rows as a chunk of a layer, or with `encode`.
 *
 * @throws {StreamError} `state-failed`, naming the state and key that cannot be encoded
 */
export function encodeRows(
  rows: readonly EncodedRow[],
  codec: StateCodec,
  { id, names }: Pick<KeyedRows<never>, "id" | "names">,
  encode: (rows: readonly EncodedRow[], codec: StateCodec) => Uint8Array = encodeChunk,
): Uint8Array {
  try {
    if (!codec.unfit || areFit(rows, codec)) return encode(rows, codec);
  } catch {
    // The loop below finds the value that failed.
  }
  for (const { key, slots = [], part } of rows) {
    for (const [slot, value] of slots.entries()) {
      const name = part === undefined ? names[slot] : stateOf(part);
      encodeState(codec, value, () => `${id}: state ${name} of key ${String(key)}`);
    }
  }
  encodeState(codec, rows, () => `${id}: a row`);
  return encode(rows, codec);
}

function areFit(rows: readonly EncodedRow[], codec: StateCodec): boolean {
  for (const { slots } of rows) {
    if (!slots) continue;
    for (const value of slots) {
      if (typeof value === "object" && codec.unfit?.(value) !== undefined) return false;
    }
  }
  return true;
}

function add<T>(groups: Map<number, T[]>, group: number, item: T): void {
  const items = groups.get(group);
  if (items) items.push(item);
  else groups.set(group, [item]);
}

function encodedRow<K extends Key>({ key, timers }: Row<K>, slots: readonly unknown[]): EncodedRow {
  if (timers.length === 0) return { key, slots };
  return { key, slots, timers: timers.map(encodedTimer) };
}

/** Returns everything that must be written for a changed row. */
export function storedRows<K extends Key>(row: Row<K>, rows: KeyedRows<K>): readonly EncodedRow[] {
  return splitRow(row, rows) ?? [encodedRow(row, row.slots)];
}
