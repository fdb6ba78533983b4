import type { KeyTimers } from "./key-timers.ts";
import type { KeyedRows } from "./keyed-rows.ts";
import type { StoredBytes, StoredOperatorLayer } from "./layer.ts";
import type { Row } from "./row.ts";

/** Rows by key. For state in memory, this is a `Map`. */
export interface RowStore<K> {
  readonly size: number;
  get(key: K): Row<K> | undefined;
  /** Adds a row. The key must not exist yet. */
  set(key: K, row: Row<K>): unknown;
  /** Removes a row. The key must exist. */
  delete(key: K): unknown;
  values(): IterableIterator<Row<K>>;
}

/**
 * A row store that holds only some rows in memory. It builds layers itself, because they must
 * include changed rows that were evicted.
 */
export interface PagedRows<K> extends RowStore<K> {
  /** Number of rows in memory. */
  readonly inMemory: number;
  /** Called once, before any other method, with the object that tracks changed rows. */
  attach(rows: KeyedRows<K>): void;
  /** Freezes the changes for a layer. The layer must be complete before the next call. */
  freeze(pieceRows: number): PagedLayer;
  /**
   * Called when the last frozen layer is stored in a checkpoint. Yields between pieces of work; if
   * the caller abandons the generator, the work is completed later. `position` is the position of
   * the `RowLog` that contains the layer's changes.
   */
  kept(position?: string): Generator<undefined, void>;
  /**
   * Restores the rows and `timers` from the layers. If it has to read stored bytes, it returns a
   * generator that the caller must run to completion.
   */
  restore(layers: readonly StoredOperatorLayer[], timers: KeyTimers<K>): Filling | undefined;
}

/** A restore in progress. It yields each `StoredBytes` that it needs and receives the contents. */
export type Filling = Generator<StoredBytes, void, Uint8Array>;

export interface PagedLayer {
  /** A unique ID, stored with the layer. It shows whether the rows on disk match a checkpoint. */
  readonly stamp: string;
  /** Yields between pieces, and returns the encoded rows by key group. */
  groups(): Generator<undefined, ReadonlyMap<number, Uint8Array>>;
}
