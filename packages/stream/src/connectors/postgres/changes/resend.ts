import { hash } from "node:crypto";
import type { PostgresChange } from "./change.ts";
import type { OnMissed, TrackedTable } from "./position.ts";
import type { Doubt } from "./storage.ts";

type Row = Readonly<Record<string, unknown>>;

/** The most changed rows of one table to remember, at about 90 bytes each. */
const MAX_TRACKED_ROWS = 4_000_000;

/**
 * Reconciles the rows that a pipeline has of one table with a later snapshot of it. It must see
 * every change from the first that has a new column or partition up to that snapshot.
 *
 * The `before` of each update that it adds has the columns that the row was last delivered with,
 * so an aggregate subtracts exactly what it has added.
 */
export class Resend {
  /** Whether it holds state, which a checkpoint would lose. */
  isTracking = false;
  readonly #table: TrackedTable;
  readonly #doubt: Doubt;
  readonly #onMissed: OnMissed;
  /** The sets of columns that rows were delivered with, oldest first. */
  readonly #shapes: (readonly string[])[];
  /** Counts the rows with a later shape than the first, and those that were inserted. */
  readonly #counts = new Map<string, number>();
  #isFull = false;

  constructor(table: TrackedTable, doubt: Doubt, onMissed: OnMissed) {
    this.#table = table;
    this.#doubt = doubt;
    this.#onMissed = onMissed;
    this.#shapes = [Object.keys(table.types)];
  }

  /** Returns the change, preceded by an update that adds the new columns to its row if needed. */
  track(change: PostgresChange): readonly PostgresChange[] {
    if (change.op === "truncate") {
      this.#counts.clear();
      return [change];
    }
    const { op, row, timeMs } = change;
    const old = op === "insert" ? undefined : op === "update" ? change.before : row;
    const isInserted = this.#doubt.attached.length > 0 && (!old || this.#take("new", 0, old));
    if (isInserted && op !== "delete") this.#add("new", 0, row);
    if (this.#doubt.columns.length === 0) return [change];
    const columns = Object.keys(row);
    if (columns.length > this.#shapes.at(-1)!.length) this.#shapes.push(columns);
    if (this.#shapes.length === 1) return [change];
    this.isTracking = true;
    const update = old && this.update({ ...old }, timeMs);
    if (op !== "delete") this.#add("shape", this.#shapes.length - 1, row);
    return update && Object.keys(update.before).length < columns.length
      ? [update, change]
      : [change];
  }

  /** Returns the update from the row as it was last delivered to `row`. */
  update(row: Row, timeMs: number): PostgresChange & { readonly op: "update" } {
    const shape = this.#shapes.findLast((_, at) => at === 0 || this.#take("shape", at, row))!;
    const before = Object.fromEntries(Object.entries(row).filter(([name]) => shape.includes(name)));
    return { table: this.#table.name, op: "update", row, timeMs, before, isSnapshot: true };
  }

  /** Whether a row of an attached partition was delivered as an insert. */
  wasInserted(row: Row): boolean {
    return this.#take("new", 0, row);
  }

  #add(kind: "new" | "shape", shape: number, row: Row): void {
    this.isTracking = true;
    if (this.#counts.size < MAX_TRACKED_ROWS) {
      const id = this.#idOf(kind, shape, row);
      this.#counts.set(id, (this.#counts.get(id) ?? 0) + 1);
    } else if (!this.#isFull) {
      this.#isFull = true;
      const command = `it was migrated before a backlog of more than ${MAX_TRACKED_ROWS} rows`;
      this.#onMissed(this.#table.name, command);
    }
  }

  #take(kind: "new" | "shape", shape: number, row: Row): boolean {
    const id = this.#idOf(kind, shape, row);
    const count = this.#counts.get(id) ?? 0;
    if (count > 1) this.#counts.set(id, count - 1);
    else this.#counts.delete(id);
    return count > 0;
  }

  /** Without a primary key, only its values identify a row. */
  #idOf(kind: string, shape: number, row: Row): string {
    const { key } = this.#table;
    const values = (key.length > 0 ? key : this.#shapes[shape]!).map((name) => row[name]);
    const text = JSON.stringify([kind, shape, values], (_, value: unknown) =>
      typeof value === "bigint" ? String(value) : value,
    );
    return hash("sha256", text, "binary");
  }
}
