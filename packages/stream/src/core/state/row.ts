import type { KeyTimer } from "./key-timer.ts";
import type { RowParts } from "./row-parts.ts";

/** Shared by all rows without timers, which are the majority. */
export const NO_TIMERS: never[] = [];

/** Empty slots by their number. Copying an array is faster than filling one. */
const EMPTY_SLOTS: (readonly unknown[])[] = [];

/** All state and timers of one key in one operator, so that a record needs only one lookup. */
export class Row<K> {
  readonly key: K;
  /** One value per declared state; `undefined` if the state is empty. */
  readonly slots: unknown[];
  timers: KeyTimer<K>[] = NO_TIMERS;
  /** Number of values and timers. The row is deleted when this reaches 0. */
  used = 0;
  /** Index in the list of changed rows or of frozen rows, or -1 if it is in neither. */
  changedAt = -1;
  /** Whether a layer contains the row, so that its deletion must be recorded. */
  isKept = false;
  /** Set if the row was last stored as a head and parts. */
  parts: RowParts | undefined = undefined;

  constructor(key: K, slots: number) {
    this.key = key;
    // Allocate the exact length: V8 reserves 17 elements for an array that grows.
    this.slots =
      slots === 1 ? [undefined] : (EMPTY_SLOTS[slots] ??= Array.from({ length: slots })).slice();
  }
}
