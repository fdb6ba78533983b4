import { basename } from "node:path";
import { FileSystemError } from "@quorate/runtime";
import { is } from "@quorate/runtime/options/internal";
import { checkedRecords, requireIndex } from "./arguments.ts";
import type { Waiter } from "./batch.ts";
import { CommitQueue } from "./commit-queue.ts";
import type { Run } from "./log-layout.ts";
import { type IndexedRecord, readRun } from "./log-reader.ts";
import type { LogWriter } from "./log-writer.ts";
import { type ReadOptions, resolveReadOptions, type Settings, validate } from "./options.ts";
import { pack, type PackedRecords, unpack } from "./packed-records.ts";
import { PlaceCollector, requirePlace } from "./place.ts";
import { PlaceReader } from "./place-reader.ts";
import type { WalRecovery } from "./recovery.ts";
import { segmentNumber } from "./segment-name.ts";
import type { Wal } from "./wal.ts";
import { damaged, damagedFile, failed, WalError } from "./wal-error.ts";

const NEW_LOG_RECOVERY: WalRecovery = {
  segments: 0,
  checkedBytes: 0,
  cutBytes: 0,
  cutAt: undefined,
  removedFiles: [],
};

/**
 * Calls made synchronously share a batch. Once it has this many bytes, its write starts
 * immediately, so the disk works while the remaining records are copied.
 */
const EAGER_WRITE_BYTES = 2 ** 18;

/** Implements `Wal`: passes batches from the queue to the writer and settles the callers' promises. */
export class SegmentedWal implements Wal {
  readonly recovery: WalRecovery;
  readonly #settings: Settings;
  readonly #writer: LogWriter;
  readonly #queue: CommitQueue;
  readonly #places: PlaceReader;
  readonly #unlock: (() => Promise<void>) | undefined;
  #state: "idle" | "scheduled" | "writing" = "idle";
  #writing: Promise<void> = Promise.resolve();
  #removing: Promise<void> = Promise.resolve();
  #failure: WalError | undefined;
  #closing: Promise<void> | undefined;
  #isSuperseded = false;

  constructor(
    settings: Settings,
    writer: LogWriter,
    recovery: WalRecovery = NEW_LOG_RECOVERY,
    unlock?: () => Promise<void>,
  ) {
    this.recovery = recovery;
    this.#settings = settings;
    this.#writer = writer;
    this.#queue = new CommitQueue(settings, writer.layout);
    this.#places = new PlaceReader(settings.fileSystem, settings.directory);
    this.#unlock = unlock;
  }

  get logId(): number | undefined {
    return this.#writer.logId || undefined;
  }

  get firstIndex(): number {
    return this.#queue.firstIndex;
  }

  get lastIndex(): number {
    return this.#queue.lastIndex;
  }

  get durableIndex(): number {
    return this.#queue.durableIndex;
  }

  append(records: readonly Uint8Array[], unexpected?: unknown): Promise<number> {
    return this.#append(records, unexpected);
  }

  appendPacked(runs: readonly PackedRecords[]): Promise<number> {
    if (!this.#writer.isPacked) return this.append(runs.flatMap(unpack));
    return new Promise((resolve, reject) => {
      this.#requireOpen();
      this.#queue.appendPacked(runs);
      const index = this.#queue.lastIndex;
      // The caller has batched its records, and its further work should overlap the write.
      if (this.#queue.wait({ index, resolve, reject })) this.#startWriting();
      else resolve(index);
    });
  }

  async appendPlaced(records: readonly Uint8Array[], unexpected?: unknown): Promise<Float64Array> {
    this.#requirePlaces();
    const collector = new PlaceCollector();
    await this.#append(records, unexpected, collector);
    return collector.places;
  }

  async readAt(place: number): Promise<Uint8Array> {
    this.#requireOpen();
    this.#requirePlaces();
    requirePlace(place, this.#writer.currentSegment);
    try {
      return await this.#places.read(place);
    } catch (error) {
      throw this.#readError(error);
    }
  }

  read(from: number, options?: ReadOptions): AsyncIterable<IndexedRecord> {
    this.#requireOpen();
    requireIndex("read", from, this.firstIndex, this.lastIndex + 1);
    const { maxBytes } = resolveReadOptions(options);
    const runs = this.#writer.layout.runsBetween(from, this.durableIndex);
    return this.#readRuns(runs, from, maxBytes);
  }

  truncateAfter(index: number): Promise<void> {
    return this.#commit(() => {
      requireIndex("truncateAfter", index, this.firstIndex - 1, this.lastIndex);
      this.#queue.truncateAfter(index);
    });
  }

  async dropBefore(index: number): Promise<void> {
    await this.#commit(() => {
      requireIndex("dropBefore", index, -Infinity, this.lastIndex + 1);
      if (index > this.firstIndex) this.#queue.dropBefore(index);
    });
    await this.#removeDropped();
  }

  async reset(nextIndex: number): Promise<void> {
    await this.#commit(() => {
      validate.argument("nextIndex", nextIndex, is.integer({ min: 0 }));
      this.#queue.reset(nextIndex);
    });
    await this.#removeDropped();
  }

  close(): Promise<void> {
    this.#closing ??= this.#close();
    return this.#closing;
  }

  stop(): Promise<void> {
    return this.close();
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }

  /** Closes the log because this process is opening its directory again. */
  supersede(): Promise<void> {
    if (!this.#closing) this.#isSuperseded = true;
    return this.close();
  }

  #append(records: unknown, unexpected: unknown, collector?: PlaceCollector): Promise<number> {
    // An exception in the executor rejects the promise, so a call allocates only this one.
    return new Promise((resolve, reject) => {
      this.#requireOpen();
      const checked = checkedRecords(records, unexpected, this.#settings.maxRecordBytes);
      if (this.#writer.isPacked) this.#queue.appendPacked(checked.map(pack));
      else this.#queue.append(checked, collector);
      this.#wait({ index: this.#queue.lastIndex, resolve, reject });
    });
  }

  /** Applies `change` to the queue. Resolves when it and all earlier changes are durable. */
  async #commit(change: () => void): Promise<void> {
    this.#requireOpen();
    change();
    await this.#flush();
  }

  /** Resolves when everything in the queue is durable. */
  #flush(): Promise<number> {
    return new Promise((resolve, reject) => this.#wait({ index: this.lastIndex, resolve, reject }));
  }

  #wait(waiter: Waiter): void {
    if (!this.#queue.wait(waiter)) waiter.resolve(waiter.index);
    else if (this.#state === "writing") return;
    else if (this.#queue.nextBatchBytes >= EAGER_WRITE_BYTES) this.#startWriting();
    else if (this.#state === "idle") {
      this.#state = "scheduled";
      // `queueMicrotask` would create an `AsyncResource` for each batch.
      void Promise.resolve().then(() => this.#startWriting());
    }
  }

  #startWriting(): void {
    if (this.#state === "writing") return;
    this.#state = "writing";
    this.#writing = this.#writeBatches();
  }

  /** Writes until the queue is empty. Never rejects: a failure rejects the waiters instead. */
  async #writeBatches(): Promise<void> {
    try {
      for (let batch = this.#queue.take(); batch; batch = this.#queue.take()) {
        await this.#writer.write(batch);
        if (this.#failure) return;
        for (const waiter of this.#queue.complete()) waiter.resolve(waiter.index);
      }
      this.#state = "idle";
    } catch (error) {
      this.#fail(error);
    }
  }

  /** Removals run one at a time, but concurrently with writes, so they do not delay appends. */
  #removeDropped(): Promise<void> {
    this.#removing = this.#removing.then(async () => {
      if (this.#failure) return;
      const oldest = this.#writer.oldestNeededSegment;
      try {
        await this.#places.closeBefore(oldest);
        await this.#writer.removeSegmentsBefore(oldest);
      } catch (error) {
        this.#fail(error);
      }
    });
    return this.#removing.then(() => this.#requireNotFailed());
  }

  async *#readRuns(
    runs: readonly Run[],
    from: number,
    maxBytes: number,
  ): AsyncGenerator<IndexedRecord> {
    const { fileSystem, directory } = this.#settings;
    let bytes = 0;
    let isFirst = true;
    try {
      for (const run of runs) {
        for await (const records of readRun(fileSystem, directory, run, from)) {
          for (const indexed of records) {
            bytes += indexed.record.length;
            if (bytes > maxBytes && !isFirst) return;
            isFirst = false;
            yield indexed;
          }
        }
      }
    } catch (error) {
      throw this.#readError(error);
    }
  }

  #readError(error: unknown): unknown {
    if (!(error instanceof FileSystemError)) return error;
    if (error.code === "damaged") return damagedFile(error);
    if (error.code !== "not-found") {
      return new WalError("unreadable", `cannot read the log: ${error.message}`, { cause: error });
    }
    const segment = basename(error.path);
    const isNeeded = (segmentNumber(segment) ?? 0) >= this.#writer.oldestNeededSegment;
    // After `close`, another instance may have dropped the segment.
    if (isNeeded && !this.#closing) {
      return damaged({ segment, offset: 0 }, "the segment was deleted while the log was open");
    }
    const message = `the records in ${segment} were dropped before they were read`;
    return new WalError("out-of-range", message, { cause: error });
  }

  async #close(): Promise<void> {
    // A failure here has already been reported to the calls that caused the writes and removals.
    await this.#flush().catch(() => {});
    await this.#writing;
    await this.#removeDropped().catch(() => {});
    const errors: unknown[] = [];
    const collect = (error: unknown): void => void errors.push(error);
    // A superseded log writes nothing more: its directory may have been deleted and created again.
    if (!this.#failure && !this.#isSuperseded) await this.#writer.finish().catch(collect);
    await this.#writer.close().catch(collect);
    await this.#places.closeBefore(Infinity);
    await this.#unlock?.();
    if (errors.length > 0) throw this.#fail(errors[0]);
  }

  #fail(cause: unknown): WalError {
    const { directory } = this.#settings;
    this.#failure ??= failed(`a write failed, so the log in ${directory} must be reopened`, cause);
    for (const waiter of this.#queue.abandon()) waiter.reject(this.#failure);
    return this.#failure;
  }

  #requireOpen(): void {
    this.#requireNotFailed();
    if (!this.#closing) return;
    const reason = this.#isSuperseded
      ? " because this process opened the directory again; share one Wal instead"
      : "";
    throw new WalError("closed", `the log in ${this.#settings.directory} is closed${reason}`);
  }

  #requirePlaces(): void {
    if (!this.#writer.isPacked) return;
    const message = `${this.#settings.directory} has the log of a consensus node, whose records have no places; use append and read`;
    throw new WalError("invalid-option", message);
  }

  #requireNotFailed(): void {
    if (this.#failure) throw this.#failure;
  }
}
