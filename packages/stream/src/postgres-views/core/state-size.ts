import { StreamError } from "../../base/stream-error.ts";
import { Decimal } from "./decimal.ts";
import type { Row } from "./rows.ts";

/** An estimate of the heap for an entry of a `Map` and the objects that it refers to. */
const ENTRY_BYTES = 160;
/** A character is stored in the key and in the row. */
const CHARACTER_BYTES = 3;
/** A column refers to its value, which is often an object of its own. */
const COLUMN_BYTES = 16;
const DECIMAL_BYTES = 72;

/** Estimates the memory of all views together, and enforces its limit. */
export class StateSize {
  bytes = 0;
  readonly #maxBytes: number;

  constructor(maxBytes: number) {
    this.#maxBytes = maxBytes;
  }

  /** @throws {StreamError} `state-failed` */
  add(key: unknown, entries = 1): void {
    this.bytes += bytesOf(key, entries);
    if (this.bytes <= this.#maxBytes) return;
    const message =
      `the views need more memory than maxStateBytes (${this.#maxBytes}). Filter and group before ` +
      "a join, raise the limit and --max-old-space-size, or use a pipeline on postgresChanges " +
      "with its state in LMDB";
    throw new StreamError("state-failed", message);
  }

  remove(key: unknown, entries = 1): void {
    this.bytes -= bytesOf(key, entries);
  }

  addRow(id: string, row: Row): void {
    this.bytes += bytesOfColumns(row);
    this.add(id);
  }

  removeRow(id: string, row: Row): void {
    this.bytes -= bytesOfColumns(row);
    this.remove(id);
  }
}

function bytesOfColumns(row: Row): number {
  let bytes = 0;
  for (const column in row) bytes += row[column] instanceof Decimal ? DECIMAL_BYTES : COLUMN_BYTES;
  return bytes;
}

function bytesOf(key: unknown, entries: number): number {
  return entries * ENTRY_BYTES + (typeof key === "string" ? CHARACTER_BYTES * key.length : 0);
}
