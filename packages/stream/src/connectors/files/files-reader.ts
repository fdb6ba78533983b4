import { type Clock, pause } from "@quorate/runtime";
import type { Batch, SourceContext } from "../../connector.ts";
import { foreignPosition } from "../failures.ts";
import { FileChanges, type FoundFile } from "./file-changes.ts";
import { EMPTY, type FilePosition, Fingerprint } from "./file-identity.ts";
import { FileListing } from "./file-listing.ts";
import { FileReading } from "./file-reading.ts";
import type { FilesSourceSettings } from "./files-source.ts";
import type { Entry, InputDisk } from "./input-disk.ts";

interface TrackedFile {
  readonly name: string;
  position: FilePosition;
  /** The status at the previous scan. `undefined` forces the next scan to check the file. */
  entry: Entry | undefined;
  /** When a scan last saw the file change. */
  changedAtMs: number;
  /** See `Read.retryAtQuietMs`. */
  retryAtQuietMs: number | undefined;
  /** Whether the split was ended because the file stopped growing. */
  isSettled: boolean;
}

type Batches<T> = AsyncGenerator<Batch<T>, void>;

/**
 * Reads the files of one subtask.
 *
 * A scan announces every file that may have unread records, before any of them is read, so each
 * holds the watermark back while it waits in the queue. The first `maxOpenFiles` files of the queue
 * are read round-robin. A followed file stays open at its end until its slot is needed, so that its
 * last records can be read even if it is then removed.
 */
export class FilesReader<T> implements AsyncIterable<Batch<T>> {
  readonly #settings: FilesSourceSettings<T>;
  readonly #signal: AbortSignal;
  readonly #disk: InputDisk;
  readonly #clock: Clock;
  readonly #listing: FileListing;
  readonly #changes: FileChanges;
  readonly #files = new Map<string, TrackedFile>();
  /** Files that may have unread records, in reading order. */
  readonly #queue = new Set<TrackedFile>();
  /** At most `maxOpenFiles` open files, least recently read first. */
  readonly #open = new Map<TrackedFile, FileReading<T>>();
  readonly #startedAtMs: number;
  #nextScanAtMs = -Infinity;
  #isIdle = false;

  constructor(
    settings: FilesSourceSettings<T>,
    context: SourceContext,
    disk: InputDisk,
    clock: Clock,
  ) {
    this.#settings = settings;
    this.#signal = context.signal;
    this.#disk = disk;
    this.#clock = clock;
    this.#startedAtMs = clock.now();
    this.#listing = new FileListing(disk, settings, context);
    this.#changes = new FileChanges(disk, this.#listing, settings.follow);
    for (const [name, stored] of context.positions) {
      if (name === "" && stored === undefined) continue;
      const position = Object(stored) as FilePosition;
      if (typeof position.at !== "number" || typeof position.head !== "string") {
        throw foreignPosition("filesSource", context.id);
      }
      if (this.#listing.isOurs(name)) this.#track(name, position);
    }
  }

  async *[Symbol.asyncIterator](): Batches<T> {
    const { follow, pollMs } = this.#settings;
    try {
      while (!this.#signal.aborted) {
        if (this.#clock.now() >= this.#nextScanAtMs) yield* this.#scan();
        if (this.#queue.size > 0) yield* this.#readRound();
        else if (!follow) return;
        else {
          await pause(this.#clock, pollMs, [this.#signal]);
          this.#nextScanAtMs = -Infinity;
        }
      }
    } finally {
      for (const file of this.#open.keys()) await this.#close(file);
    }
  }

  /** Reads once from each file at the front of the queue. */
  async *#readRound(): Batches<T> {
    const { maxOpenFiles } = this.#settings;
    const round = new Set<TrackedFile>();
    for (const file of this.#queue) if (round.add(file).size >= maxOpenFiles) break;
    for (const file of round) {
      const reading = this.#open.get(file) ?? (await this.#openFile(file, round));
      if (!reading) {
        // The file was rotated or removed while it waited.
        file.entry = undefined;
        this.#queue.delete(file);
        this.#nextScanAtMs = -Infinity;
        continue;
      }
      this.#open.delete(file);
      this.#open.set(file, reading);
      const batch = await this.#read(file, reading);
      // A file that grows as fast as it is read must not starve the others.
      const hasHadTurn = reading.isPastOpeningSize && batch.records.length > 0;
      if (hasHadTurn && this.#queue.delete(file)) this.#queue.add(file);
      yield batch;
    }
  }

  async #read(file: TrackedFile, reading: FileReading<T>, isRemoved = false): Promise<Batch<T>> {
    const read = await reading.read(this.#clock.now() - file.changedAtMs, isRemoved);
    const { retryAtQuietMs, ...batch } = read;
    file.position = read.position;
    file.retryAtQuietMs = retryAtQuietMs;
    if (!read.hasMore) this.#queue.delete(file);
    const isLast = !read.hasMore && !this.#settings.follow;
    if (isLast) await this.#close(file);
    const hasMore = read.hasMore || retryAtQuietMs !== undefined;
    return { ...batch, split: file.name, hasMore, isLast };
  }

  /** Returns `undefined` if the name no longer belongs to the file. */
  async #openFile(
    file: TrackedFile,
    round: ReadonlySet<TrackedFile>,
  ): Promise<FileReading<T> | undefined> {
    for (const other of this.#open.keys()) {
      if (this.#open.size < this.#settings.maxOpenFiles) break;
      if (!round.has(other)) await this.#close(other);
    }
    const handle = await this.#disk.open(this.#listing.path(file.name));
    if (!handle) return undefined;
    try {
      const fingerprint = await Fingerprint.of(handle);
      if (!(await fingerprint.matches(handle, file.position))) return undefined;
      const reading = new FileReading(
        file.name,
        handle,
        fingerprint,
        file.position,
        this.#settings,
      );
      this.#open.set(file, reading);
      return reading;
    } finally {
      if (!this.#open.has(file)) await handle.close();
    }
  }

  async #close(file: TrackedFile): Promise<void> {
    const reading = this.#open.get(file);
    this.#open.delete(file);
    await reading?.close();
  }

  /** Queues and announces new, grown and renamed files. @throws {StreamError} `position-lost` */
  async *#scan(): Batches<T> {
    const comparison = await this.#changes.compare(this.#files);
    const { moved } = comparison;
    // Read what a log had before its rotation first, which keeps its records in order.
    for (const file of moved) yield* this.#drain(file, false);
    const found = await this.#changes.identify(comparison, this.#files);
    const renamed = new Set(found.map(({ renamedFrom }) => renamedFrom));
    for (const file of moved) {
      if (!renamed.has(file.name)) {
        yield* this.#drain(file, true);
        await this.#changes.checkRemoved(file, this.#files.values());
      }
      await this.#close(file);
      this.#queue.delete(file);
      this.#files.delete(file.name);
    }
    for (const file of found) yield this.#announce(file);
    // Splits end only after the announcements, because ending one can advance the watermark.
    for (const { name, position } of moved) {
      if (this.#files.has(name)) continue;
      const last = renamed.has(name) ? EMPTY : position;
      yield { records: [], split: name, position: last, isLast: true };
    }
    const { follow, pollMs } = this.#settings;
    if (follow) yield* this.#settleQuietFiles();
    this.#nextScanAtMs = follow ? this.#clock.now() + pollMs : Infinity;
  }

  /** Reads the rest of a moved file if it is still open. */
  async *#drain(file: TrackedFile, isRemoved: boolean): Batches<T> {
    const reading = this.#open.get(file);
    if (!reading || file.position.head === "" || !(await reading.isIntact())) return;
    this.#queue.add(file);
    while (this.#queue.has(file)) {
      const batch = await this.#read(file, reading, isRemoved);
      yield { ...batch, isLast: false };
    }
  }

  #announce({ name, position, entry }: FoundFile): Batch<T> {
    const file = this.#files.get(name) ?? this.#track(name, position);
    file.position = position;
    file.entry = entry;
    file.changedAtMs = this.#clock.now();
    file.isSettled = false;
    this.#isIdle = false;
    this.#queue.add(file);
    return { records: [], split: name, position, hasMore: true };
  }

  #track(name: string, position: FilePosition): TrackedFile {
    const file = {
      name,
      position,
      entry: undefined,
      changedAtMs: this.#clock.now(),
      retryAtQuietMs: undefined,
      isSettled: false,
    };
    this.#files.set(name, file);
    return file;
  }

  /** Ends the splits of files that have stopped growing, and goes idle once all have. */
  *#settleQuietFiles(): Generator<Batch<T>, void> {
    const { settledAfterMs } = this.#settings;
    const nowMs = this.#clock.now();
    const unsettled = [...this.#files.values()].filter(({ isSettled }) => !isSettled);
    let remaining = unsettled.length;
    for (const file of unsettled) {
      const quietMs = nowMs - file.changedAtMs;
      if (file.retryAtQuietMs !== undefined) {
        if (quietMs >= file.retryAtQuietMs) this.#queue.add(file);
      } else if (quietMs > settledAfterMs && !this.#queue.has(file)) {
        file.isSettled = true;
        this.#isIdle = --remaining === 0;
        const { name: split, position } = file;
        yield { records: [], split, position, isLast: true, isIdle: this.#isIdle };
      }
    }
    if (remaining > 0 || this.#isIdle || nowMs - this.#startedAtMs <= settledAfterMs) return;
    // This subtask has no files, or its last growing file was removed.
    this.#isIdle = true;
    yield { records: [], position: undefined, isLast: true, isIdle: true };
  }
}
