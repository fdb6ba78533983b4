import { basename } from "node:path";
import { type Clock, pause } from "@quorate/runtime";
import type { Batch } from "../../core/sources/batch.ts";
import type { SourceContext } from "../../graph/connector.ts";
import { foreignPosition } from "../shared/failures.ts";
import { type Comparison, FileChanges, type FoundFile } from "./file-changes.ts";
import { type FilePosition, Fingerprint, VACATED } from "./file-identity.ts";
import { FileListing, homeOf, logOf } from "./file-listing.ts";
import { CHECK_READ_BYTES, checkOrder, type FileOrder } from "./file-order.ts";
import { FileReading } from "./file-reading.ts";
import type { FilesSourceSettings } from "./files-source.ts";
import type { Entry, InputDisk, InputFile } from "./input-disk.ts";
import { ARCHIVES_SPLIT, LogArchives } from "./log-archives.ts";
import { MissingFiles } from "./missing-files.ts";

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
  /** The watermark at the file's position, or `-Infinity` if it is unknown. */
  watermarkMs: number;
  /** Set while the file holds the watermark at its oldest record: the offset at which that ends. */
  unsortedUntil: number | undefined;
  /** Whether the file is open and keeps its slot until it has been read. */
  isActive: boolean;
}

type Batches<T> = AsyncGenerator<Batch<T>, void>;

/**
 * Reads the files of one subtask.
 *
 * A scan announces every file that may have unread records, before any of them is read, so each
 * holds the watermark back while it waits in the queue. Without event time, files are read one
 * after another by name. With it, the file with the lowest watermark is read next. A followed
 * file stays open at its end until its slot is needed, so that its last records can be read even if
 * it is then removed.
 *
 * Each file is a split. Batches without `split` belong to the unnamed split, which has no records.
 * The reader opens it to hold the watermark back, and uses it for reports that concern no file.
 */
export class FilesReader<T> implements AsyncIterable<Batch<T>> {
  readonly #settings: FilesSourceSettings<T>;
  readonly #signal: AbortSignal;
  readonly #watermarkBefore: SourceContext["watermarkBefore"];
  readonly #watermarks: SourceContext["watermarks"];
  readonly #isTable: boolean;
  readonly #followsClock: boolean;
  readonly #id: string;
  readonly #awaitsLastLines: boolean;
  readonly #disk: InputDisk;
  readonly #clock: Clock;
  readonly #listing: FileListing;
  readonly #archives: LogArchives;
  readonly #storesArchives: boolean;
  readonly #changes: FileChanges;
  readonly #missing: MissingFiles;
  readonly #files = new Map<string, TrackedFile>();
  /** Files that may have unread records, in reading order. */
  #queue = new Set<TrackedFile>();
  /** At most `maxOpenFiles` open files, least recently read first. */
  readonly #open = new Map<TrackedFile, FileReading<T>>();
  readonly #startedAtMs: number;
  #nextScanAtMs = -Infinity;
  /** The wall times at which the last two scans started, newest first. */
  #scannedAtMs: readonly (number | undefined)[] = [];
  #isIdle = false;
  /** Whether the reader has been idle, and has found a file since then. */
  #hasSettled = false;

  constructor(
    settings: FilesSourceSettings<T>,
    context: SourceContext,
    disk: InputDisk,
    clock: Clock,
  ) {
    this.#settings = settings;
    this.#signal = context.signal;
    this.#watermarkBefore = context.watermarkBefore;
    this.#watermarks = context.watermarks;
    this.#isTable = context.isTable === true;
    this.#followsClock = context.followsClock === true;
    this.#id = context.id;
    this.#awaitsLastLines =
      context.hasDurableCheckpoints === true && settings.lastLine === undefined;
    this.#disk = disk;
    this.#clock = clock;
    this.#startedAtMs = clock.now();
    this.#listing = new FileListing(disk, settings, context);
    this.#archives = new LogArchives(disk, this.#listing, clock, context.positions);
    this.#storesArchives = context.subtask === 0;
    this.#changes = new FileChanges(disk, this.#listing, this.#archives);
    this.#missing = new MissingFiles(clock);
    for (const [name, stored] of context.positions) {
      if (name === ARCHIVES_SPLIT || (name === "" && stored === undefined)) continue;
      const position = Object(stored) as FilePosition;
      if (typeof position.at !== "number" || typeof position.head !== "string") {
        throw foreignPosition("filesSource", context.id);
      }
      if (!this.#listing.isOurs(homeOf(name, position))) continue;
      if (position.missingSinceMs === undefined) this.#track(name, position);
      else this.#missing.add(name, position);
    }
  }

  async *[Symbol.asyncIterator](): Batches<T> {
    const { follow, pollMs } = this.#settings;
    try {
      if (this.#watermarkBefore) {
        // Joined sources wait for the first scan, and it does not count as idleness.
        yield { records: [], position: undefined, hasMore: true };
        yield* this.#scan();
        yield { records: [], position: undefined, isLast: true };
      } else if (this.#isTable && follow) {
        yield* this.#scan();
        // An empty directory is awaited for `settledAfterMs`, because its first file may be on its way.
        if (this.#queue.size === 0 && this.#listing.selected > 0) {
          yield { records: [], position: undefined, isLast: true, isIdle: true };
        }
      }
      while (!this.#signal.aborted) {
        if (this.#clock.now() >= this.#nextScanAtMs) yield* this.#scan();
        if (this.#queue.size > 0) yield* this.#readNext();
        else if (!follow) return;
        else {
          if (this.#followsClock) yield* this.#reportCaughtUp();
          await pause(this.#clock, pollMs, [this.#signal]);
          this.#nextScanAtMs = -Infinity;
        }
      }
    } finally {
      for (const file of this.#open.keys()) await this.#close(file);
    }
  }

  /** Reports the time of the scan before the last, because one scan can miss a rotating file. */
  *#reportCaughtUp(): Generator<Batch<T>, void> {
    const [, caughtUpAtMs] = this.#scannedAtMs;
    const open = [...this.#files.values()].filter(({ isSettled }) => !isSettled);
    if (caughtUpAtMs === undefined || open.some((file) => file.retryAtQuietMs !== undefined))
      return;
    for (const { name: split, position } of open)
      yield { records: [], split, position, caughtUpAtMs };
    // The unnamed split carries the time while no file is open.
    yield { records: [], position: undefined, isLast: true, caughtUpAtMs };
  }

  async *#readNext(): Batches<T> {
    const file = this.#nextFile();
    const reading = this.#open.get(file) ?? (await this.#openFile(file));
    if (!reading) {
      // The file was rotated or removed while it waited.
      file.entry = undefined;
      this.#queue.delete(file);
      this.#nextScanAtMs = -Infinity;
      return;
    }
    this.#open.delete(file);
    this.#open.set(file, reading);
    const batch = await this.#read(file, reading);
    // A file that grows as fast as it is read must not starve the others.
    if (reading.isPastOpeningSize && batch.records.length > 0 && this.#queue.delete(file)) {
      file.isActive = false;
      this.#queue.add(file);
    }
    yield batch;
  }

  /**
   * Returns the active file with the lowest watermark, or the first waiting file if it is behind
   * that one. No active file is closed for it, because a compressed one would be read again.
   */
  #nextFile(): TrackedFile {
    const active = [...this.#open.keys()].filter(({ isActive }) => isActive);
    let next = active[0];
    for (const file of active) if (!next || file.watermarkMs < next.watermarkMs) next = file;
    if (next && active.length >= this.#settings.maxOpenFiles) return next;
    for (const file of this.#queue) {
      if (!file.isActive) return next && next.watermarkMs <= file.watermarkMs ? next : file;
    }
    return next as TrackedFile;
  }

  async #read(file: TrackedFile, reading: FileReading<T>, isRemoved = false): Promise<Batch<T>> {
    const read = await reading.read(this.#clock.now() - file.changedAtMs, isRemoved);
    const { retryAtQuietMs, hasMore: _, ...batch } = read;
    file.position = read.position;
    file.retryAtQuietMs = retryAtQuietMs;
    file.isActive = read.hasMore;
    const isUnsorted = file.unsortedUntil !== undefined;
    const isAtEnd = !read.hasMore && retryAtQuietMs === undefined;
    if (isAtEnd || reading.resumesAt >= (file.unsortedUntil ?? 0)) {
      file.unsortedUntil = undefined;
      file.watermarkMs = this.#lastWatermarkMs(read.records) ?? file.watermarkMs;
    }
    if (!read.hasMore) this.#queue.delete(file);
    const isLast = !read.hasMore && !this.#settings.follow;
    if (isLast) await this.#close(file);
    const hasMore = read.hasMore || retryAtQuietMs !== undefined;
    // A table may still be being copied, so it does not report its end before it has first settled.
    const isKnown = hasMore || !this.#isTable || this.#hasSettled;
    return {
      ...batch,
      split: file.name,
      ...(isKnown && { hasMore }),
      isLast,
      ...(isUnsorted && { isUnsorted }),
    };
  }

  async #openFile(file: TrackedFile): Promise<FileReading<T> | undefined> {
    for (const other of this.#open.keys()) {
      if (this.#open.size < this.#settings.maxOpenFiles) break;
      if (!other.isActive) await this.#close(other);
    }
    return this.#reading(file, this.#settings, this.#awaitsLastLines);
  }

  /** See `FileInput.settles`. Without modification times, a file counts from the last scan. */
  async #settles(
    { name, changedAtMs }: TrackedFile,
    handle: InputFile,
    bytes: number,
  ): Promise<boolean> {
    const { settledAfterMs, pollMs } = this.#settings;
    const [entry] = await this.#disk.stat([this.#listing.path(name)]);
    const ageMs =
      entry?.modifiedAtMs === undefined
        ? this.#clock.now() - changedAtMs
        : this.#clock.wallTime() - entry.modifiedAtMs;
    for (
      let leftMs = settledAfterMs - Math.max(0, ageMs);
      !this.#signal.aborted;
      leftMs -= pollMs
    ) {
      if ((await handle.size()) !== bytes) return false;
      if (leftMs <= 0) return true;
      await pause(this.#clock, Math.min(pollMs, leftMs), [this.#signal]);
    }
    return false;
  }

  /** Returns `undefined` if the name no longer belongs to the file. */
  async #reading(
    file: TrackedFile,
    settings: FilesSourceSettings<T>,
    awaitsLastLine = false,
  ): Promise<FileReading<T> | undefined> {
    const { name, position } = file;
    const handle = await this.#disk.open(this.#listing.path(name));
    if (!handle) return undefined;
    let reading: FileReading<T> | undefined;
    try {
      const fingerprint = await Fingerprint.of(handle);
      if (!(await fingerprint.matches(handle, position))) return undefined;
      const settles = awaitsLastLine
        ? (bytes: number) => this.#settles(file, handle, bytes)
        : undefined;
      const input = { source: this.#id, split: name, name, settles };
      reading = new FileReading(input, handle, fingerprint, position, settings);
      return reading;
    } finally {
      if (!reading) await handle.close();
    }
  }

  async #close(file: TrackedFile): Promise<void> {
    const reading = this.#open.get(file);
    this.#open.delete(file);
    file.isActive = false;
    await reading?.close();
  }

  /** Queues and announces new, grown and renamed files. @throws {StreamError} `position-lost` */
  async *#scan(): Batches<T> {
    if (this.#followsClock) this.#scannedAtMs = [this.#clock.wallTime(), this.#scannedAtMs[0]];
    const comparison = await this.#compareWithDirectory();
    const archives = await this.#archives.listOnce();
    if (archives && this.#storesArchives) {
      // After a crash without this list, a log that was rotated meanwhile would look like an archive.
      const needsCheckpoint = this.#settings.follow;
      yield {
        records: [],
        split: ARCHIVES_SPLIT,
        position: archives,
        isLast: true,
        needsCheckpoint,
      };
    }
    const { moved } = comparison;
    // Read what a log had before its rotation first, which keeps its records in order.
    for (const file of moved) yield* this.#drain(file, false);
    const found = await this.#changes.identify(comparison, this.#files);
    const renamed = new Set(found.map(({ renamedFrom }) => renamedFrom));
    for (const file of moved) {
      if (!renamed.has(file.name) && file.position.missingSinceMs === undefined) {
        yield* this.#drain(file, true);
        await this.#changes.checkRemoved(file, this.#files.values());
      }
      await this.#close(file);
      this.#queue.delete(file);
      this.#files.delete(file.name);
    }
    const queued = found.map((file) => this.#update(file));
    for (const file of queued.toSorted((a, b) => this.#compare(a, b))) this.#queue.add(file);
    for (const file of queued) yield await this.#announce(file);
    // Splits end only after the announcements, because ending one can advance the watermark.
    for (const { name, position } of moved) {
      if (this.#files.has(name)) continue;
      yield renamed.has(name) ? this.#removal(name) : this.#disappearance(name, position);
    }
    for (const name of this.#missing.takeDeleted()) yield this.#removal(name);
    const { follow, pollMs } = this.#settings;
    if (follow) yield* this.#settleQuietFiles();
    this.#queue = new Set([...this.#queue].toSorted((a, b) => a.watermarkMs - b.watermarkMs || 0));
    this.#nextScanAtMs = follow ? this.#clock.now() + pollMs : Infinity;
  }

  async #compareWithDirectory(): Promise<Comparison<TrackedFile>> {
    for (;;) {
      const comparison = await this.#changes.compare(this.#files);
      const returned = this.#missing.takeReturned(comparison.unknown);
      if (returned.size === 0) return comparison;
      for (const [name, position] of returned) this.#track(name, position);
    }
  }

  /** Ends the split of a file that is gone. Retains a position if the file may return. */
  #disappearance(split: string, last: FilePosition): Batch<T> {
    const isDeleted =
      last.head === "" ||
      homeOf(split, last) !== split ||
      this.#listing.showsDeleted(split, last.directoryId);
    if (isDeleted) return this.#removal(split);
    const position = this.#missing.add(split, last);
    return { records: [], split, position, isLast: true };
  }

  /** A single log keeps its name, which tells the next run that its path is not a mistake. */
  #removal(split: string): Batch<T> {
    const isRemoved = !this.#listing.isSingleFile || split !== basename(this.#settings.directory);
    return { records: [], split, position: VACATED, isLast: true, isRemoved };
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

  /** Orders files by name, except that a log follows the files that it was rotated to. */
  #compare(a: TrackedFile, b: TrackedFile): number {
    const rank = ({ name, position }: TrackedFile): number =>
      position.isRotated ? 0 : this.#listing.isSelective && name === logOf(name) ? 2 : 1;
    return rank(a) - rank(b) || (rank(a) === 0 ? 0 : a.name < b.name ? -1 : 1);
  }

  #update({ name, position, entry }: FoundFile): TrackedFile {
    const file = this.#files.get(name) ?? this.#track(name, position);
    const { missingSinceMs: _, ...present } = position;
    file.position = {
      ...present,
      directoryId: this.#listing.directoryIdOf(name),
      createdAtMs: entry.createdAtMs,
    };
    file.entry = entry;
    file.changedAtMs = this.#clock.now();
    file.isSettled = false;
    this.#hasSettled ||= this.#isIdle;
    this.#isIdle = false;
    return file;
  }

  /** A file of a directory holds the watermark at its next record, or at its oldest if unsorted. */
  async #announce(file: TrackedFile): Promise<Batch<T>> {
    const { name: split, position } = file;
    const batch = { records: [], split, position, hasMore: true };
    if (file.unsortedUntil !== undefined) return { ...batch, isUnsorted: true };
    const isKnown = file.watermarkMs > -Infinity || position.isEnd;
    const isAlone = this.#files.size === 1 && this.#listing.selected <= 1;
    if (isKnown || (isAlone && this.#listing.isSingleFile)) return batch;
    // An error is raised when the file is read.
    const order = await this.#checkOrder(file, isAlone).catch(() => undefined);
    if (!order || (isAlone && order.unsortedUntil === undefined)) return batch;
    file.watermarkMs = this.#lastWatermarkMs(order.first) ?? -Infinity;
    file.unsortedUntil = order.unsortedUntil;
    return { ...batch, watermarkMs: file.watermarkMs };
  }

  /** Consumes no record. Returns `undefined` without event time, or if the file has moved. */
  async #checkOrder(file: TrackedFile, isAlone: boolean): Promise<FileOrder<T> | undefined> {
    if (!this.#watermarks) return undefined;
    const settings = { ...this.#settings, readBytes: CHECK_READ_BYTES, onInvalid: () => {} };
    const reading = await this.#reading(file, settings);
    try {
      return (
        reading && (await checkOrder(reading, this.#watermarks, this.#settings.readBytes, isAlone))
      );
    } finally {
      await reading?.close();
    }
  }

  #lastWatermarkMs(records: readonly T[]): number | undefined {
    for (let at = records.length - 1; at >= 0 && this.#watermarkBefore; at--) {
      const ms = this.#watermarkBefore(records[at]);
      if (ms > -Infinity) return ms;
    }
    return undefined;
  }

  #track(name: string, position: FilePosition): TrackedFile {
    const file = {
      name,
      position,
      entry: undefined,
      changedAtMs: this.#clock.now(),
      retryAtQuietMs: undefined,
      isSettled: false,
      watermarkMs: -Infinity,
      unsortedUntil: undefined,
      isActive: false,
    };
    this.#files.set(name, file);
    return file;
  }

  /**
   * Ends the splits of files that have stopped growing. Once all have, a source without event time
   * goes idle. One with event time holds its watermark, because the next file may continue there.
   */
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
        this.#isIdle = --remaining === 0 && !this.#watermarks;
        const { name: split, position } = file;
        yield { records: [], split, position, isLast: true, isIdle: this.#isIdle };
      }
    }
    if (remaining > 0 || this.#isIdle) return;
    if (nowMs - this.#startedAtMs <= settledAfterMs || this.#watermarks) return;
    // This subtask has no files, or its last growing file was removed.
    this.#isIdle = true;
    yield { records: [], position: undefined, isLast: true, isIdle: true };
  }
}
