import type { IndexedRecord } from "./log-reader.ts";
import { WalError } from "./wal-error.ts";
import type { Wal } from "./wal.ts";

/** Callbacks through which a `LogCleaner` learns which records are still needed. */
export interface LogCleanerParts {
  /** Returns the number of live records. */
  readonly live: () => number;
  /**
   * Returns sizes in bytes. `written` counts the records that the owner found at its start or has
   * appended since. `live` must not be too low, or compaction would never finish.
   */
  readonly bytes?: () => { written: number; live: number; slack: number };
  /** Returns the highest index that `isLive` can judge, because no write up to it is in flight. */
  readonly lastSettled: () => number;
  /** Returns whether the record at `place` is still needed. An exception counts as corruption. */
  readonly isLive: (place: number, record: Uint8Array) => boolean;
  /** Called when the copy of a record is durable, before the original is dropped. */
  readonly moved: (from: number, to: number, record: Uint8Array) => void;
}

/** Bytes of records examined in one step. */
const STEP_BYTES = 1024 * 1024;
/**
 * Each step waits for the disk, so writers of large records would outpace steps of a fixed size.
 * Steps double up to this size while they find few records and little to copy.
 */
const MAX_STEP_BYTES = 8 * STEP_BYTES;
const FEW_RECORDS = 2_000;

/**
 * Compacts a log whose records supersede each other, to at most twice the number of live records
 * plus `slackRecords`, and likewise in bytes. Each step reads the oldest records, appends the live
 * ones again, and then drops the originals. Steps run one at a time, concurrently with the owner's
 * writes.
 */
export class LogCleaner {
  readonly #log: Wal;
  readonly #slackRecords: number;
  readonly #parts: LogCleanerParts;
  #running: Promise<void> | undefined;
  #stopped = false;
  /** Bytes of records dropped and not copied. `written` minus this is the size of the log. */
  #reclaimedBytes = 0;
  #stepBytes = STEP_BYTES;
  /** Wrapped, because a callback may throw `undefined`. */
  #failure: { readonly error: unknown } | undefined;

  constructor(log: Wal, slackRecords: number, parts: LogCleanerParts) {
    this.#log = log;
    this.#slackRecords = slackRecords;
    this.#parts = parts;
  }

  /** Starts compacting in the background if that is due and not already in progress. */
  run(): void {
    if (this.#running || this.#stopped || !this.#isDue) return;
    this.#running = this.#clean().then(
      () => (this.#running = undefined),
      (error: unknown) => this.#handleError(error),
    );
  }

  /** Rethrows the corruption or callback error that compaction ran into, if any. */
  requireSound(): void {
    if (this.#failure) throw this.#failure.error;
  }

  /** Waits for the current step and starts no further one. Does not close the log. */
  async stop(): Promise<void> {
    this.#stopped = true;
    await this.#running;
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.stop();
  }

  get #isDue(): boolean {
    const bytes = this.#parts.bytes?.();
    if (bytes && bytes.written - this.#reclaimedBytes > 2 * bytes.live + bytes.slack) return true;
    const { firstIndex, lastIndex } = this.#log;
    return lastIndex - firstIndex + 1 > 2 * this.#parts.live() + this.#slackRecords;
  }

  async #clean(): Promise<void> {
    while (this.#isDue && !this.#stopped && (await this.#step()));
  }

  /** Returns false if a write in flight blocks progress. The owner calls `run` when it finishes. */
  async #step(): Promise<boolean> {
    const log = this.#log;
    const read: IndexedRecord[] = [];
    let bytes = 0;
    for await (const record of log.read(log.firstIndex, { maxBytes: this.#stepBytes })) {
      read.push(record);
      bytes += record.record.length;
      if (read.length > FEW_RECORDS && bytes >= STEP_BYTES) break;
    }
    // No `await` between this check and the append. Otherwise the owner could append a newer
    // version of a record in between, and the stale copy would supersede it.
    const lastSettled = this.#parts.lastSettled();
    const settled = read.filter(({ index }) => index <= lastSettled);
    const last = settled.at(-1);
    if (!last) return false;
    const live = settled.filter(({ place, record }) => this.#parts.isLive(place, record));
    const places = await log.appendPlaced(live.map(({ record }) => record));
    for (const [at, { place, record }] of live.entries()) {
      this.#parts.moved(place, places[at]!, record);
    }
    await log.dropBefore(last.index + 1);
    this.#reclaimedBytes += bytesOf(settled) - bytesOf(live);
    const isCheap = settled.length <= FEW_RECORDS && bytesOf(live) <= STEP_BYTES;
    this.#stepBytes = isCheap ? Math.min(2 * this.#stepBytes, MAX_STEP_BYTES) : STEP_BYTES;
    return true;
  }

  /** Other log errors need no record: a read is retried, and a failed log rejects every write. */
  #handleError(error: unknown): void {
    this.#running = undefined;
    if (!(error instanceof WalError) || error.code === "damaged") this.#failure = { error };
  }
}

function bytesOf(records: readonly IndexedRecord[]): number {
  return records.reduce((sum, { record }) => sum + record.length, 0);
}
