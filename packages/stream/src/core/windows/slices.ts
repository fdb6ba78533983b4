import { messageOf } from "@quorate/runtime/options/internal";
import { StreamError } from "../../base/stream-error.ts";
import { type Aggregate, missingReturn } from "../state/aggregate.ts";
import type { KeyedRows } from "../state/keyed-rows.ts";
import type { Row } from "../state/row.ts";
import { equalsFlat, flatCopy, isFlatAndExact } from "./flat-values.ts";
import type { Pane } from "./panes.ts";
import { lastMs, type Window } from "./window.ts";

/** Most panes in all slices, which a barrier merges without yielding. Further keys get no slice. */
const MAX_PANES = 2 ** 20;

/** Consecutive records of one key that belong to the same sliding windows. */
export interface Slice<Acc> {
  /** The panes of those windows, latest first. None of them has fired. */
  readonly panes: readonly Pane<Acc>[];
  /** Number of records that are not in the panes yet. */
  count: number;
  /** The aggregate of those records. */
  accumulator: Acc | undefined;
  /** The accumulator that the earliest pane would have if those records were added one by one. */
  expected: Acc | undefined;
}

/**
 * The current slice of each key, so that a record is aggregated once for all its windows. A slice
 * is merged into its panes before any other record of its key is added, so windows receive records
 * in arrival order. It is also merged at each barrier, so checkpoints contain only panes.
 */
export class Slices<K, In, Acc> {
  readonly #rows: KeyedRows<K>;
  readonly #aggregate: Aggregate<In, Acc, unknown>;
  readonly #slices = new Map<Row<K>, Slice<Acc>>();
  #panes = 0;
  /** Becomes false at the first sign that merging could give another result than adding. */
  #mayMerge: boolean;

  constructor(rows: KeyedRows<K>, aggregate: Aggregate<In, Acc, unknown>, mayMerge: boolean) {
    this.#rows = rows;
    this.#aggregate = aggregate;
    this.#mayMerge = mayMerge;
  }

  /** Starts a slice for the current key, which has none. */
  open(panes: readonly Pane<Acc>[]): void {
    if (panes.length < 2 || this.#panes + panes.length > MAX_PANES) return;
    this.#panes += panes.length;
    this.#slices.set(this.#row, { panes, count: 0, accumulator: undefined, expected: undefined });
  }

  /** Returns the current key's slice if it has these sliding windows. Closes any other. */
  of(windows: readonly Window[]): Slice<Acc> | undefined {
    const slice = this.#slices.get(this.#row);
    if (!slice) return undefined;
    const { panes } = slice;
    if (panes.length === windows.length && panes[0]!.startMs === windows[0]!.startMs) return slice;
    this.#close(slice);
    return undefined;
  }

  /** Returns false if the caller must add the record to each pane, and the panes are up to date. */
  add(slice: Slice<Acc>, value: In): boolean {
    if (!this.#mayMerge) {
      this.#merge(slice);
      return false;
    }
    try {
      if (this.#addChecked(slice, value)) return true;
      this.#mayMerge = false;
    } catch {
      // If the record is at fault, `add` throws again for a pane, where the error policy applies.
    }
    this.#merge(slice);
    return false;
  }

  /** Closes the current key's slice if a timer of this time may belong to one of its panes. */
  closeAt(timeMs: number): void {
    const slice = this.#slices.get(this.#row);
    if (slice && timeMs >= lastMs(slice.panes.at(-1)!)) this.#close(slice);
  }

  /** Brings the panes of all keys up to date. */
  mergeAll(): void {
    for (const [row, slice] of this.#slices) {
      if (slice.count === 0) continue;
      this.#rows.enter(row);
      this.#merge(slice);
    }
  }

  get #row(): Row<K> {
    return this.#rows.row as Row<K>;
  }

  /**
   * Adds a record only if merging the slice into the earliest pane then equals adding each record
   * to that pane. The user's functions get copies, so a failure changes nothing.
   */
  #addChecked(slice: Slice<Acc>, value: In): boolean {
    const aggregate = this.#aggregate;
    const isEmpty = slice.count === 0;
    if (isEmpty && !slice.panes.every((pane) => isFlatAndExact(pane.accumulator))) return false;
    const earliest = slice.panes.at(-1)!.accumulator as Acc;
    const before = isEmpty ? aggregate.create() : flatCopy(slice.accumulator as Acc);
    const accumulator = aggregate.add(before, value);
    const expected = aggregate.add(flatCopy(isEmpty ? earliest : (slice.expected as Acc)), value);
    if (!isFlatAndExact(accumulator) || !isFlatAndExact(expected)) return false;
    if (!equalsFlat(expected, this.#merged(earliest, accumulator))) return false;
    slice.accumulator = accumulator;
    slice.expected = expected;
    slice.count++;
    return true;
  }

  #merged(accumulator: Acc, other: Acc): Acc {
    const merged = this.#aggregate.merge!(flatCopy(accumulator), flatCopy(other));
    if (merged === undefined) throw missingReturn("merge");
    return merged;
  }

  #merge(slice: Slice<Acc>): void {
    if (slice.count === 0) return;
    this.#rows.touch();
    try {
      for (const pane of slice.panes) {
        pane.accumulator = this.#merged(pane.accumulator as Acc, slice.accumulator as Acc);
        pane.count += slice.count;
      }
    } catch (cause) {
      // Skipping the current record would lose the slice's records, so the run must fail.
      const message = `${this.#rows.id}: merge failed for key ${String(this.#row.key)}: ${messageOf(cause)}; correct merge, or remove it from the aggregate of this sliding window`;
      throw new StreamError("state-failed", message, { cause });
    }
    slice.count = 0;
  }

  #close(slice: Slice<Acc>): void {
    this.#merge(slice);
    this.#slices.delete(this.#row);
    this.#panes -= slice.panes.length;
  }
}
