import type { KeyedRows } from "./keyed-rows.ts";

/** Storage for the value of one state of the current key. */
export interface Cell {
  get(): unknown;
  /** Stores a value. `undefined` clears the cell. */
  put(value: unknown): void;
  /** Records that the value returned by `get` was modified in place. */
  touch(): void;
}

export class SlotCell implements Cell {
  readonly #rows: KeyedRows<unknown>;
  readonly #slot: number;

  constructor(rows: KeyedRows<unknown>, slot: number) {
    this.#rows = rows;
    this.#slot = slot;
  }

  get(): unknown {
    return this.#rows.row?.slots[this.#slot];
  }

  put(value: unknown): void {
    this.#rows.put(this.#slot, value);
  }

  touch(): void {
    this.#rows.touch();
  }
}
