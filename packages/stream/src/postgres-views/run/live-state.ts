import { StreamError } from "../../base/stream-error.ts";
import type { PostgresChange } from "../../connectors/postgres/changes/change.ts";
import type { ChangesBatch } from "../../connectors/postgres/changes/change-log.ts";
import type { Bag } from "../core/bag.ts";
import type { Dataflow } from "../core/dataflow.ts";
import { isSameRow, type Row } from "../core/rows.ts";
import type { WalPoint } from "../database/status-row.ts";

/** The changes of each output, from the previous cut to a point between two transactions. */
export interface Cut extends WalPoint {
  readonly changes: readonly Bag[];
}

/**
 * Applies changes as they arrive, so that a large transaction is not buffered, and exposes the
 * result only between two transactions.
 */
export class LiveState {
  /** Whether a change has entered the dataflow since the last cut. */
  hasChanged = false;
  readonly #dataflow: Dataflow;
  /** The point that the dataflow has reached. Unset in the snapshot and inside a transaction. */
  #lsn: bigint | undefined;
  #timeMs = 0;
  #waiter: { readonly lsn: bigint; readonly resume: () => void } | undefined;

  constructor(dataflow: Dataflow) {
    this.#dataflow = dataflow;
  }

  add({ records, committed }: ChangesBatch): void {
    // The records from `count` on belong to the snapshot or to an unfinished transaction.
    const count = committed?.records ?? 0;
    for (let at = 0; at < count; at++) this.#apply(records[at]!);
    if (committed) {
      this.#lsn = committed.lsn;
      this.#resumeWaiter();
    }
    for (let at = count; at < records.length; at++) this.#apply(records[at]!);
  }

  /** Resolves once the transactions before `lsn` are applied. One call may wait at a time. */
  reach(lsn: bigint): Promise<void> {
    return new Promise((resolve) => this.#wait(lsn, resolve));
  }

  /** Same as `reach`, and takes the changes of the outputs at that moment. */
  cut(lsn: bigint): Promise<Cut> {
    return new Promise((resolve) =>
      this.#wait(lsn, () => {
        this.hasChanged = false;
        resolve({ lsn: this.#lsn!, timeMs: this.#timeMs, changes: this.#dataflow.take() });
      }),
    );
  }

  #wait(lsn: bigint, resume: () => void): void {
    this.#waiter = { lsn, resume };
    this.#resumeWaiter();
  }

  #resumeWaiter(): void {
    const waiter = this.#waiter;
    if (!waiter || this.#lsn === undefined || this.#lsn < waiter.lsn) return;
    this.#waiter = undefined;
    waiter.resume();
  }

  #apply(change: PostgresChange): void {
    this.#lsn = undefined;
    this.#timeMs = change.timeMs;
    if (change.op === "truncate")
      throw new StreamError("position-lost", `${change.table} was truncated`);
    const emit = this.#dataflow.tables.get(change.table)!;
    if (change.op === "update") {
      if (isSameRow(change.before as Row, change.row as Row)) return;
      emit(change.row as Row, 1, change.before as Row);
    } else emit(change.row as Row, change.op === "insert" ? 1 : -1);
    this.hasChanged = true;
  }
}
