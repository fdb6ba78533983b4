import { basename } from "node:path";
import { type Clock, pause } from "@quorate/runtime";
import { StreamError } from "../../base/stream-error.ts";
import type { Batch } from "../../core/sources/batch.ts";
import { keyGroup } from "../../core/state/key-groups.ts";
import type { SourceContext } from "../../graph/connector.ts";
import { foreignPosition } from "../shared/failures.ts";
import {
  type FilePosition,
  Fingerprint,
  isEmpty,
  isSameFile,
  MAX_STALL_MS,
  placeOf,
} from "./file-identity.ts";
import { withoutHoles } from "./file-holes.ts";
import { FileListing } from "./file-listing.ts";
import { CHECK_READ_BYTES, checkOrder, type FileOrder } from "./file-order.ts";
import { type Assignment, planFiles } from "./file-plan.ts";
import { FileReading } from "./file-reading.ts";
import { FileScan } from "./file-scan.ts";
import { warnOfAssignment, warnOfFile } from "./file-warnings.ts";
import type { FilesSourceSettings } from "./files-source.ts";
import type { InputDisk } from "./input-disk.ts";
import { ForgottenFiles, isListSplit } from "./forgotten-files.ts";
import { type ArchiveList, ARCHIVES_SPLIT, hasFoundFiles, LogArchives } from "./log-archives.ts";
import { earlierNames, familyOf, namesAbove } from "./log-names.ts";
import { liveLogs } from "./log-rotations.ts";
import { SmallFiles } from "./small-files.ts";

/** The files of a directory that stays missing or replaced for this long count as deleted. */
const MAX_MISSING_MS = 7 * 24 * 3_600_000;

interface TrackedFile {
  readonly split: string;
  name: string;
  position: FilePosition;
  /** The `Entry.version` at the previous scan. `undefined` makes the next scan inspect the file. */
  version: string | undefined;
  /** The first bytes at that scan. A position that is only a header also fits a truncated log. */
  scanned?: FilePosition;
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
 * Each file is a split, which it keeps when it is renamed. Every subtask tracks all splits, so that
 * they agree on the files, and reads only its own. Batches without `split` belong to the unnamed split, which has no records.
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
  readonly #hasLaterRuns: boolean;
  readonly #awaitsLastLines: boolean;
  readonly #disk: InputDisk;
  readonly #clock: Clock;
  readonly #listing: FileListing;
  readonly #archives: LogArchives;
  readonly #forgotten: ForgottenFiles;
  readonly #forgottenSplit: string;
  readonly #scanner: FileScan;
  readonly #isOurs: (file: TrackedFile) => boolean;
  /** All files, by split. */
  readonly #files = new Map<string, TrackedFile>();
  /** Before the first scan, the files with event time that an earlier run has read to their end. */
  readonly #finished: TrackedFile[] = [];
  /** Files that may have unread records, in reading order. */
  #queue = new Set<TrackedFile>();
  /** At most `maxOpenFiles` open files, least recently read first. */
  readonly #open = new Map<TrackedFile, FileReading<T>>();
  readonly #startedAtMs: number;
  #nextScanAtMs = -Infinity;
  /** The wall times at which the last two scans started, newest first. */
  #scannedAtMs: readonly (number | undefined)[] = [];
  #liveLogs: ReadonlySet<string> = new Set();
  /** Whether a queued file was not found under its name since the queue was last empty. */
  #hasMissedFile = false;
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
    this.#hasLaterRuns = context.hasDurableCheckpoints === true;
    this.#awaitsLastLines = this.#hasLaterRuns && settings.lastLine === undefined;
    this.#disk = withoutHoles(settings.follow ? disk : new SmallFiles(disk));
    this.#clock = clock;
    this.#startedAtMs = clock.now();
    const { positions, subtask, subtasks } = context;
    const wasSingleFile =
      (positions.get(ARCHIVES_SPLIT) as ArchiveList | undefined)?.isSingleFile ??
      positions.has(basename(settings.directory));
    this.#listing = new FileListing(this.#disk, settings, wasSingleFile);
    this.#listing.hasFoundFiles = hasFoundFiles(context);
    this.#archives = new LogArchives(this.#disk, this.#listing, clock, context);
    this.#forgotten = new ForgottenFiles(positions);
    this.#forgottenSplit = ForgottenFiles.splitOf(subtask);
    this.#scanner = new FileScan(
      this.#disk,
      this.#listing,
      this.#archives,
      this.#forgotten,
      clock,
      settings.follow || this.#hasLaterRuns,
    );
    this.#isOurs = ({ split }) => subtasks === 1 || keyGroup(familyOf(split), subtasks) === subtask;
    for (const [name, stored] of context.positions) {
      if (isListSplit(name) || (name === "" && stored === undefined)) continue;
      const position = Object(stored) as FilePosition;
      if (typeof position.at !== "number" || typeof position.head !== "string") {
        throw foreignPosition("filesSource", context.id);
      }
      const file = this.#track(name, position);
      // A followed file is opened in any case, because it holds the watermark until it has settled.
      if (!settings.follow) file.version = position.version;
      if (file.version && context.watermarks && this.#isOurs(file)) this.#finished.push(file);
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
          this.#hasMissedFile = false;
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
    for (const { split, position } of open) yield { records: [], split, position, caughtUpAtMs };
    // The unnamed split carries the time while no file is open.
    yield { records: [], position: undefined, isLast: true, caughtUpAtMs };
  }

  async *#readNext(): Batches<T> {
    const file = this.#nextFile();
    const reading = this.#open.get(file) ?? (await this.#openFile(file));
    if (reading) {
      this.#open.delete(file);
      this.#open.set(file, reading);
    }
    const mayBeTruncated = this.#settings.follow && !file.position.isCompressed;
    if (!reading || (mayBeTruncated && !(await reading.isIntact(file.scanned)))) {
      // The file was rotated, truncated or removed while it waited.
      await this.#close(file);
      file.version = undefined;
      this.#queue.delete(file);
      this.#nextScanAtMs = -Infinity;
      // A directory that changes faster than it is scanned is polled, and not scanned in a loop.
      const { follow, pollMs } = this.#settings;
      if (follow && this.#hasMissedFile) await pause(this.#clock, pollMs, [this.#signal]);
      this.#hasMissedFile = true;
      return;
    }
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
    const { retryAtQuietMs, records, dropped } = read;
    const version = reading.isExhausted && !read.hasMore ? file.version : undefined;
    const place = { ...placeOf(file.position), isLog: file.position.isLog || read.position.isLog };
    file.position = { ...read.position, ...place, version };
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
      records,
      dropped,
      split: file.split,
      position: file.position,
      positionBefore: (index) => ({ ...(read.positionBefore!(index) as FilePosition), ...place }),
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

  /** See `FileInput.settles`. A file has been quiet at least since the last scan. */
  async #settles({ name, changedAtMs, version }: TrackedFile): Promise<boolean> {
    const { settledAfterMs, pollMs } = this.#settings;
    while (!this.#signal.aborted) {
      const [entry] = await this.#disk.stat([this.#listing.path(name)]);
      if (entry?.version !== version) return false;
      const ageMs = this.#clock.wallTime() - (entry?.modifiedAtMs ?? Infinity);
      const leftMs = settledAfterMs - Math.max(ageMs, this.#clock.now() - changedAtMs);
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
    const { split, name, position } = file;
    const handle = await this.#disk.open(this.#listing.path(name));
    if (!handle) return undefined;
    let reading: FileReading<T> | undefined;
    try {
      const fingerprint = await Fingerprint.of(handle);
      if (!(await fingerprint.matches(handle, position))) return undefined;
      if (isEmpty(file) && fingerprint.start.head !== "") return undefined;
      if (settings.follow || position.isRotated) {
        // Another file with the same header may have been rotated to this name since the scan.
        const [entry] = await this.#disk.stat([this.#listing.path(name)]);
        if (!entry || entry.id !== position.id || isSameFile(entry, position) === false)
          return undefined;
      }
      const settles = awaitsLastLine ? () => this.#settles(file) : undefined;
      const isLiveLog = awaitsLastLine && this.#liveLogs.has(split);
      const stillMs = this.#clock.wallTime() - (position.modifiedAtMs ?? -Infinity);
      const mayBeUnfinished = this.#hasLaterRuns && Math.abs(stillMs) < MAX_STALL_MS;
      const input = { source: this.#id, split, name, settles, isLiveLog, mayBeUnfinished };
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
    const changes = await this.#scanner.changes([...this.#files.values()]);
    yield* this.#storeArchives();
    // The watermarks of finished files count at the end, as they would have in an earlier run.
    for (const file of this.#finished.splice(0)) {
      const { split, name, position } = file;
      if (changes.unchanged.get(name) === file)
        yield { records: [], split, position, isLast: true };
    }
    const plan = planFiles(changes);
    const gone = plan.gone.map(({ split }) => this.#files.get(split)!);
    const names = new Set(changes.files.map(({ name }) => name));
    const added = new Map(plan.assigned.map((each) => [each.file.name, each]));
    for (const file of gone.filter(this.#isOurs)) {
      yield* this.#drain(file);
      await this.#checkRemoved(file, names.has(file.name), plan.assigned);
      await this.#warnOfRemoval(file, added);
      await this.#close(file);
      this.#queue.delete(file);
    }
    const queued: TrackedFile[] = [];
    for (const assignment of plan.assigned) {
      const file = await this.#update(assignment);
      if (this.#isOurs(file)) queued.push(file);
    }
    if (this.#awaitsLastLines && !this.#settings.follow && queued.length > 0)
      this.#liveLogs = liveLogs(
        this.#files.values().filter(isPresent),
        added,
        this.#clock.wallTime(),
      );
    for (const file of queued.toSorted((a, b) => this.#compare(a, b))) this.#queue.add(file);
    for (const file of queued) yield await this.#announce(file);
    const dropped = gone.filter(isPresent);
    for (const file of dropped) this.#forgotten.add(file, this.#clock.wallTime());
    yield* this.#storeArchives();
    if (dropped.some(this.#isOurs))
      yield {
        records: [],
        split: this.#forgottenSplit,
        position: this.#forgotten.list,
        isLast: true,
      };
    // Splits end only after the announcements, because ending one can advance the watermark.
    for (const file of gone) {
      const batch = this.#disappearance(file, names.has(file.name));
      if (batch && this.#isOurs(file)) yield batch;
    }
    const { follow, pollMs } = this.#settings;
    if (follow) yield* this.#settleQuietFiles();
    this.#queue = new Set([...this.#queue].toSorted((a, b) => a.watermarkMs - b.watermarkMs || 0));
    this.#nextScanAtMs = follow ? this.#clock.now() + pollMs : Infinity;
  }

  *#storeArchives(): Generator<Batch<T>, void> {
    const position = this.#archives.takeUnstored();
    // After a crash without this list, a log that was rotated meanwhile would look like an archive.
    const needsCheckpoint = this.#settings.follow && this.#listing.isSelective;
    if (position)
      yield { records: [], split: ARCHIVES_SPLIT, position, isLast: true, needsCheckpoint };
  }

  /** @throws {StreamError} `position-lost` if a selected file has left with unread records. */
  async #checkRemoved(
    { name, position }: TrackedFile,
    isReplaced: boolean,
    assigned: readonly Assignment[],
  ): Promise<void> {
    const { at, head, isEnd, missingSinceMs, rotatedFrom = name } = position;
    if (isEnd || missingSinceMs !== undefined || (isReplaced && at === 0)) return;
    const isWanted =
      (await this.#listing.isWanted(name)) || (await this.#listing.isWanted(rotatedFrom));
    if (!isWanted || this.#listing.isSkippedLink(name)) return;
    // Earlier versions could store a position under both the old and the new name.
    const isCopy = ({ position: other }: Assignment): boolean =>
      other.isRotated === true && other.head === head && other.at >= at;
    if (position.name === undefined && assigned.some(isCopy)) return;
    throw new StreamError(
      "position-lost",
      `cannot resume reading ${this.#listing.path(name)} at byte ${at}: it was replaced or removed ` +
        "before it was read to its end. Restore the file, or exclude it with the matches option",
    );
  }

  /** Reports the text that a file which no other file continues may have lost or repeated. */
  async #warnOfRemoval(file: TrackedFile, added: ReadonlyMap<string, Assignment>): Promise<void> {
    const { name, position } = file;
    const { head, sum, hasOpenLine, isRotated, modifiedAtMs = Infinity } = position;
    if (!isPresent(file) || !(await this.#listing.isWanted(name))) return;
    const warn = (problem: string): void => warnOfFile({ source: this.#id, name }, problem);
    if (hasOpenLine)
      warn('is gone before its last line had a line end. To read such lines, set lastLine: "read"');
    const start = added.get(name)?.file.start;
    const hasSameLines = start?.head === head && /^(..)+0a../.test(head);
    if (position.at > 0 && (hasSameLines || (start && start.sum?.crc32 === sum?.crc32)))
      warn("was edited or replaced by a similar file, and is read again from its start");
    if (isRotated) return;
    const others = this.#listing.unselected.filter((other) => {
      if (added.has(other) || !other.includes(basename(name))) return false;
      const stem = other.replace(/\.[a-z]\w*$/i, "");
      return stem !== other && [...earlierNames(stem), ...namesAbove(stem)].includes(name);
    });
    const entries = await this.#disk.stat(others.map((other) => this.#listing.path(other)));
    const newer = others.find((_, at) => (entries[at]?.modifiedAtMs ?? 0) > modifiedAtMs);
    if (newer) warn(`may have unread lines in ${newer}. Only gzip and zstd can be decompressed`);
  }

  /**
   * Ends the split of a file that is gone. If it vanished with its directory, as when a volume is not
   * mounted, its position is retained. Returns `undefined` if that is already stored.
   */
  #disappearance(file: TrackedFile, isReplaced: boolean): Batch<T> | undefined {
    const { split, name, position } = file;
    const nowMs = this.#clock.wallTime();
    const { missingSinceMs = nowMs } = position;
    const isDeleted =
      isReplaced ||
      isEmpty(file) ||
      missingSinceMs <= nowMs - MAX_MISSING_MS ||
      this.#listing.isSkippedLink(name) ||
      this.#listing.showsDeleted(name, position.directoryId);
    if (isDeleted) {
      this.#files.delete(split);
      return { records: [], split, position, isLast: true, isRemoved: true };
    }
    if (position.missingSinceMs !== undefined) return undefined;
    file.position = { ...position, missingSinceMs, version: undefined };
    file.version = file.retryAtQuietMs = undefined;
    file.isSettled = true;
    return { records: [], split, position: file.position, isLast: true };
  }

  /** Reads the rest of a removed file if it is still open. */
  async *#drain(file: TrackedFile): Batches<T> {
    const reading = this.#open.get(file);
    if (!reading || isEmpty(file) || !(await reading.isIntact())) return;
    this.#queue.add(file);
    while (this.#queue.has(file))
      yield { ...(await this.#read(file, reading, true)), isLast: false };
  }

  /** Orders files by name, except that a log follows the files that it was rotated to. */
  #compare(a: TrackedFile, b: TrackedFile): number {
    const { isSelective } = this.#listing;
    const rank = ({ name, position }: TrackedFile): number =>
      position.isRotated ? 0 : isSelective && earlierNames(name).length === 0 ? 2 : 1;
    const olderMs = (a.position.createdAtMs ?? 0) - (b.position.createdAtMs ?? 0);
    return rank(a) - rank(b) || (rank(a) === 0 ? olderMs : a.name < b.name ? -1 : 1);
  }

  async #update(assignment: Assignment): Promise<TrackedFile> {
    const { known, position, file: seen } = assignment;
    const { name, entry, isCompressed } = seen;
    const file = known
      ? this.#files.get(known.split)!
      : this.#track(this.#newSplit(position.rotatedFrom ?? name), position);
    if (this.#isOurs(file)) warnOfAssignment(this.#id, assignment);
    const { id, createdAtMs, at } = file.position;
    if (
      file.name !== name ||
      id !== entry.id ||
      createdAtMs !== entry.createdAtMs ||
      at === 0 ||
      seen.isEdited
    )
      await this.#close(file);
    file.name = name;
    file.position = {
      ...position,
      name,
      id: entry.id,
      isCompressed,
      directoryId: this.#listing.directoryIdOf(name),
      createdAtMs: entry.createdAtMs,
      bornAtMs: entry.bornAtMs,
    };
    file.version = entry.version;
    file.scanned = seen.start;
    file.changedAtMs = this.#clock.now();
    file.isSettled = false;
    this.#hasSettled ||= this.#isIdle;
    this.#isIdle = false;
    return file;
  }

  /** Returns a file's name, with a number if the split of an earlier file has that name. */
  #newSplit(name: string): string {
    let split = name;
    for (let number = 2; this.#files.has(split); number++) split = `${name}#${number}`;
    return split;
  }

  /** A file of a directory holds the watermark at its next record, or at its oldest if unsorted. */
  async #announce(file: TrackedFile): Promise<Batch<T>> {
    const { split, position } = file;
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

  #track(split: string, position: FilePosition): TrackedFile {
    const file = {
      split,
      name: position.name ?? split,
      position,
      version: undefined,
      changedAtMs: this.#clock.now(),
      retryAtQuietMs: undefined,
      isSettled: position.missingSinceMs !== undefined,
      watermarkMs: -Infinity,
      unsortedUntil: undefined,
      isActive: false,
    };
    this.#files.set(split, file);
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
        const { split, position } = file;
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

function isPresent({ position }: TrackedFile): boolean {
  return position.missingSinceMs === undefined;
}
