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
  /**
   * Returns the places of all live records up to `lastPlace`, or undefined if there are more than
   * `limit`. With it, dead records are dropped unread. The owner must also provide `bytes`, and
   * write through `LogCleaner.append`.
   */
  readonly livePlaces?: (lastPlace: number, limit: number) => readonly number[] | undefined;
  /** Returns the bytes to copy of a live record, if it can have dead parts. */
  readonly livePart?: (place: number, record: Uint8Array) => Uint8Array;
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
/** A step reads up to this many live records by their places. For more, a scan is cheaper. */
const MAX_PICKED_RECORDS = 128;
/** Marks are an eighth of the slack apart, and one step passes at most this many. */
const MARKS_PER_STEP = 8;

/** A record up to which the log can be dropped without a scan. */
interface Mark {
  readonly index: number;
  readonly place: number;
  /** The value of `#appendedBytes` after this record. */
  readonly bytes: number;
}

type PlacedRecord = Pick<IndexedRecord, "place" | "record">;

/**
 * Compacts a log whose records supersede each other, to at most twice the number of live records
 * plus `slackRecords`, and likewise in bytes. Each step appends the live ones among the oldest
 * records again, and then drops the originals. If the owner can list them and they are few, it
 * reads only those. Otherwise it scans. Steps run one at a time, concurrently with the owner's
 * writes.
 */
export class LogCleaner {
  readonly #log: Wal;
  readonly #slackRecords: number;
  readonly #parts: LogCleanerParts;
  #running: Promise<void> | undefined;
  #stopped = false;
  /** Oldest first. Records that the owner found at its start have none. */
  readonly #marks: Mark[] = [];
  #markedBytes = 0;
  #copiedBytes = 0;
  #droppedBytes = 0;
  #stepBytes = STEP_BYTES;
  /** Wrapped, because a callback may throw `undefined`. */
  #failure: { readonly error: unknown } | undefined;

  constructor(log: Wal, slackRecords: number, parts: LogCleanerParts) {
    this.#log = log;
    this.#slackRecords = slackRecords;
    this.#parts = parts;
  }

  /** Same as `Wal.appendPlaced`. `bytes().written` must already include the records. */
  append(records: readonly Uint8Array[]): Promise<Float64Array> {
    const appending = this.#log.appendPlaced(records);
    if (!this.#parts.livePlaces || records.length === 0) return appending;
    const bytes = this.#appendedBytes;
    if (bytes - this.#markedBytes < this.#parts.bytes!().slack / MARKS_PER_STEP) return appending;
    this.#markedBytes = bytes;
    const index = this.#log.lastIndex;
    appending.then(
      (places) => this.#marks.push({ index, place: places.at(-1)!, bytes }),
      () => {}, // The caller gets the error.
    );
    return appending;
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

  /** Bytes of the owner's records and their copies. Less `#droppedBytes`, the size of the log. */
  get #appendedBytes(): number {
    return (this.#parts.bytes?.().written ?? 0) + this.#copiedBytes;
  }

  get #isDue(): boolean {
    const bytes = this.#parts.bytes?.();
    const logBytes = this.#appendedBytes - this.#droppedBytes;
    if (bytes && logBytes > 2 * bytes.live + bytes.slack) return true;
    const { firstIndex, lastIndex } = this.#log;
    return lastIndex - firstIndex + 1 > 2 * this.#parts.live() + this.#slackRecords;
  }

  async #clean(): Promise<void> {
    while (this.#isDue && !this.#stopped) {
      const sparse = this.#sparseStart();
      if (sparse) await this.#dropUnread(sparse.mark, sparse.places);
      else if (!(await this.#scan())) return;
    }
  }

  /** Returns the furthest mark up to which the log has few live records, and their places. */
  #sparseStart(): { mark: Mark; places: readonly number[] } | undefined {
    while (this.#marks[0] && this.#marks[0].index < this.#log.firstIndex) this.#marks.shift();
    let sparse;
    for (const mark of this.#marks.slice(0, MARKS_PER_STEP)) {
      if (mark.index > this.#parts.lastSettled()) break;
      // Few records can still be large, and a step holds those that it copies in memory.
      const limit = mark.bytes - this.#droppedBytes > MAX_STEP_BYTES ? 0 : MAX_PICKED_RECORDS;
      const places = this.#parts.livePlaces!(mark.place, limit);
      if (!places) break;
      sparse = { mark, places };
    }
    return sparse;
  }

  async #dropUnread({ index, bytes }: Mark, places: readonly number[]): Promise<void> {
    const log = this.#log;
    const read = await Promise.all(
      places.map(async (place) => ({ place, record: await log.readAt(place) })),
    );
    // Some may have been superseded during the read. As in a scan, no `await` follows the check.
    const live = this.#liveAmong(read);
    this.#reportMoves(live, await this.#copy(live));
    await log.dropBefore(index + 1);
    this.#droppedBytes = bytes;
  }

  /** Returns false if a write in flight blocks progress. The owner calls `run` when it finishes. */
  async #scan(): Promise<boolean> {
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
    const live = this.#liveAmong(settled);
    this.#reportMoves(live, await this.#copy(live));
    await log.dropBefore(last.index + 1);
    this.#droppedBytes += bytesOf(settled);
    const isCheap = settled.length <= FEW_RECORDS && bytesOf(live) <= STEP_BYTES;
    this.#stepBytes = isCheap ? Math.min(2 * this.#stepBytes, MAX_STEP_BYTES) : STEP_BYTES;
    return true;
  }

  #liveAmong(records: readonly PlacedRecord[]): PlacedRecord[] {
    const { isLive, livePart } = this.#parts;
    return records
      .filter(({ place, record }) => isLive(place, record))
      .map(({ place, record }) => ({ place, record: livePart?.(place, record) ?? record }));
  }

  #copy(live: readonly PlacedRecord[]): Promise<Float64Array> {
    this.#copiedBytes += bytesOf(live);
    return this.append(live.map(({ record }) => record));
  }

  #reportMoves(live: readonly PlacedRecord[], places: Float64Array): void {
    for (const [at, { place, record }] of live.entries()) {
      this.#parts.moved(place, places[at]!, record);
    }
  }

  /** Other log errors need no record: a read is retried, and a failed log rejects every write. */
  #handleError(error: unknown): void {
    this.#running = undefined;
    if (!(error instanceof WalError) || error.code === "damaged") this.#failure = { error };
  }
}

function bytesOf(records: readonly PlacedRecord[]): number {
  return records.reduce((sum, { record }) => sum + record.length, 0);
}
