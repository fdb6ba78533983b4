import { posix } from "node:path";
import { compareTexts, uncompressedName } from "@quorate/records/internal";
import { type Clock, FileSystemError } from "@quorate/runtime";
import {
  endsInLine,
  type FilePosition,
  Fingerprint,
  fileSource,
  isEmpty,
  isLog,
  isLongerThan,
  isSameFile,
  type KnownFile,
  matchesBody,
  MAX_STALL_MS,
  PositionIndex,
  SUM_BYTES,
  unlessCorrupt,
} from "./file-identity.ts";
import type { FileListing, ListedFile } from "./file-listing.ts";
import type { Changes, SeenFile } from "./file-plan.ts";
import type { ForgottenFiles } from "./forgotten-files.ts";
import { type Entry, type InputDisk, type InputFile, withFile } from "./input-disk.ts";
import type { LogArchives } from "./log-archives.ts";
import { isLogName, shapeOf } from "./log-names.ts";

/** A known file, with the `Entry.version` at which it needs no inspection. */
export interface ScannedFile extends KnownFile {
  readonly version: string | undefined;
}

/** The files and positions of one attempt of a scan, by name. */
interface Inspection {
  readonly seen: ReadonlyMap<string, SeenFile>;
  readonly unchanged: ReadonlyMap<string, KnownFile>;
  readonly loose: ReadonlyMap<string, KnownFile>;
  /** The present and the first names of the files with positions. */
  readonly knownLogs: ReadonlySet<string>;
  /** The logs that were seen to grow. */
  readonly grown: ReadonlySet<string>;
  /** The names of each log's rotated files, except for archives. */
  readonly rotations: ReadonlyMap<string, readonly string[]>;
  /** The first bytes of the logs that `#startsOtherwise` has opened. */
  readonly fingerprints: Map<string, Promise<Fingerprint | undefined>>;
}

type Listing = ReadonlyMap<string, ListedFile>;

/** Maximum number of attempts of a scan while files are being rotated. */
const MAX_ATTEMPTS = 5;
/** A rotated file that agrees with its log in this much text is its copy. Each poll checks that. */
const COPY_BYTES = 2 ** 20;

/** Gathers the facts that `planFiles` needs. It opens no file that is known and unchanged. */
export class FileScan {
  readonly #disk: InputDisk;
  readonly #listing: FileListing;
  readonly #archives: LogArchives;
  readonly #forgotten: ForgottenFiles;
  readonly #clock: Clock;
  /** Whether a later scan or run can read a file that this one leaves out. */
  readonly #looksAgain: boolean;
  /** The versions of the files that were inspected last, including those that got no split. */
  #inspected = new Map<string, string>();
  #isFirst = true;

  constructor(
    disk: InputDisk,
    listing: FileListing,
    archives: LogArchives,
    forgotten: ForgottenFiles,
    clock: Clock,
    looksAgain: boolean,
  ) {
    this.#looksAgain = looksAgain;
    this.#forgotten = forgotten;
    this.#clock = clock;
    this.#disk = disk;
    this.#listing = listing;
    this.#archives = archives;
  }

  async changes(known: readonly ScannedFile[]): Promise<Changes> {
    let listed = await this.#listing.list(known, this.#isFirst ? [] : undefined);
    this.#isFirst = false;
    await this.#archives.listOnce(listed);
    let displaced: readonly KnownFile[] | undefined;
    let previous = listed;
    /** The splits that an attempt has found. */
    const found = new Set<string>();
    for (let attempt = 1; ; attempt++) {
      const hasSearched = displaced !== undefined;
      const { changes, torn } = await this.#inspectAll(known, listed, hasSearched);
      const isTorn = torn.length > 0;
      const searched = new Set(displaced);
      displaced = displacedIn(changes);
      // A listing that was taken during a rotation may be missing a file's new name.
      const next = isTorn || displaced ? await this.#listing.list(known, displaced) : listed;
      // `listed` may be older than these rotations, and lack their copies or times.
      const late = (displaced ?? []).filter((file) => !searched.has(file));
      const isComplete = hasSearched && !isTorn && late.length === 0;
      if (next === listed || (isComplete && haveSameFiles(listed, next))) {
        this.#inspected = new Map(listed.values().map(({ name, entry }) => [name, entry.version]));
        // A copy under an unrelated name is read after all if its log is not truncated.
        for (const { name, entry, copyOf } of changes.files)
          if (copyOf.length > 0 && this.#canWait(entry)) this.#inspected.delete(name);
        return changes;
      }
      for (const { split } of changes.unchanged.values()) found.add(split);
      for (const split of changes.files.flatMap((file) => file.continues)) found.add(split);
      if (attempt === MAX_ATTEMPTS) {
        const logs = late.filter(isLog).map(({ name, position }) => position.rotatedFrom ?? name);
        return withoutMoving(
          changes,
          found,
          [previous, next],
          [...logs, ...torn.flatMap((file) => file.logs)],
        );
      }
      [previous, listed] = [listed, next];
    }
  }

  /** The `torn` files, or their originals, were removed or replaced during the inspection. */
  async #inspectAll(
    known: readonly ScannedFile[],
    listed: Listing,
    isSearching: boolean,
  ): Promise<{ readonly changes: Changes; readonly torn: readonly ListedFile[] }> {
    const unchanged = new Map<string, KnownFile>();
    const loose: KnownFile[] = [];
    for (const file of known) {
      const isSame = file.version && file.version === listed.get(file.name)?.entry.version;
      if (isSame && !unchanged.has(file.name)) unchanged.set(file.name, file);
      else loose.push(file);
    }
    const looseByName = new Map(loose.map((file) => [file.name, file]));
    const index = new PositionIndex(loose.filter((file) => !isEmpty(file)));
    const seen = new Map<string, SeenFile>();
    const torn: ListedFile[] = [];
    for (const file of listed.values()) {
      if (unchanged.has(file.name)) continue;
      if (!isSearching && !looseByName.has(file.name) && this.#isDismissed(file)) continue;
      const inspected = await this.#inspect(file, index, looseByName);
      if (inspected) seen.set(file.name, inspected);
      if (inspected === undefined) torn.push(file);
    }
    const rotations = new Map<string, string[]>();
    for (const { name, logs } of listed.values())
      if (unchanged.has(name) || seen.get(name)?.isArchive === false)
        for (const log of logs) rotations.getOrInsert(log, []).push(name);
    const knownLogs = new Set(
      known.flatMap(({ name, position }) => [name, position.rotatedFrom ?? name]),
    );
    const grown = new Set(
      known
        .filter(({ position }) => position.isLog)
        .map(({ name, position }) => position.rotatedFrom ?? name),
    );
    const facts = { seen, unchanged, loose: looseByName, rotations, knownLogs, grown };
    const inspection: Inspection = { ...facts, fingerprints: new Map() };
    const bySplit = new Map(loose.map((file) => [file.split, file]));
    const files: SeenFile[] = [];
    for (const file of seen.values()) {
      const isInPlace = file.continues.some((split) => isOwn(file, bySplit.get(split)!));
      const copies = isInPlace ? {} : await this.#originals(file, inspection);
      if (copies === undefined) torn.push(file);
      files.push({ ...file, ...(copies ?? { copyOf: file.logs }) });
    }
    return { changes: { unchanged, loose, files, forgotten: this.#forgotten }, torn };
  }

  /** Whether a file without a split can be ignored as long as no log has been rotated. */
  #isDismissed({ name, entry, isSelected }: ListedFile): boolean {
    return (
      this.#inspected.get(name) === entry.version || (!isSelected && this.#archives.isOld(entry))
    );
  }

  /** Whether a file may be a copy in progress, and can still be read if it turns out to be none. */
  #canWait({ changedAtMs = -Infinity }: Entry): boolean {
    return this.#looksAgain && Math.abs(this.#clock.wallTime() - changedAtMs) < MAX_STALL_MS;
  }

  /** Returns `undefined` if the file has vanished, and `null` if it is unrelated and unreadable. */
  async #inspect(
    listed: ListedFile,
    index: PositionIndex<KnownFile>,
    loose: ReadonlyMap<string, KnownFile>,
  ): Promise<SeenFile | undefined | null> {
    const { name, entry, isSelected, logs } = listed;
    const inspect = async (file: InputFile): Promise<SeenFile> => {
      const fingerprint = await Fingerprint.of(file);
      const continues: KnownFile[] = [];
      const related = new Set(logs.flatMap((log) => loose.get(log) ?? []));
      let isEdited = false;
      for (const known of index.startsOf(fingerprint)) {
        const { position } = known;
        if (position.isLog && position.at >= SUM_BYTES && known.name !== name) related.add(known);
        if (!(await fingerprint.matches(file, position))) continue;
        const isSame = isSameFile(entry, position);
        if (isSame === false && (await outgrowsArchive(file, position))) continue;
        // Comparing all of a growing log would make each scan read it again.
        const isAppended = isSame !== false && fingerprint.size > (position.tail?.end ?? 0);
        const isEqual = position.isLog || isAppended || (await matchesBody(file, position));
        if (isEqual || isSame) continues.push(known);
        isEdited ||= !isEqual && isSame === true;
      }
      const isArchive = !isSelected && (await this.#archives.has(listed, file, fingerprint));
      const endsWithin = new Map<string, FilePosition>();
      for (const known of isArchive ? [] : related) {
        const end = !isEmpty(known) && (await fingerprint.endOfShorterCopy(file, known.position));
        if (end) endsWithin.set(known.split, end);
      }
      const { size, isCompressed, start } = fingerprint;
      const splits = continues.map(({ split }) => split);
      const facts = {
        size,
        isCompressed,
        start,
        isArchive,
        isEdited,
        continues: splits,
        endsWithin,
      };
      const isCopied = (known: KnownFile): boolean =>
        isLog(known) && !known.position.isRotated && !isOwn(listed, known);
      const mayBeTorn =
        (!isArchive && logs.some((log) => loose.has(log))) || continues.some(isCopied);
      const isOpen = mayBeTorn && (await unlessCorrupt(endsInLine(file))) === true;
      return { ...listed, ...facts, endsInLine: isOpen, copyOf: [], backupOf: [] };
    };
    try {
      return await withFile(this.#disk, this.#listing.path(name), inspect);
    } catch (error) {
      const isBesideLog = logs.some((log) => posix.dirname(log) === posix.dirname(name));
      const isNeeded = isSelected || isBesideLog || loose.has(name);
      if (isNeeded || !(error instanceof FileSystemError)) throw error;
      return null;
    }
  }

  /**
   * Finds the files that `file` is a finished or unfinished copy of. Returns `undefined` if one of
   * them has just been replaced.
   */
  async #originals(
    file: SeenFile,
    inspection: Inspection,
  ): Promise<Pick<SeenFile, "copyOf" | "backupOf" | "extractedAt"> | undefined> {
    const { seen, unchanged, loose, rotations } = inspection;
    const copyOf: string[] = [];
    const backupOf: string[] = [];
    // An empty file is no copy yet: it may be a log that was rotated before its first line.
    if (file.size === 0 || file.isArchive) return { copyOf, backupOf };
    const originals = mayBeCopyOf(file, inspection, this.#canWait(file.entry));
    const logs = file.isSelected ? [] : file.logs;
    const rotated = logs
      .flatMap((log) => rotations.get(log) ?? [])
      .filter((name) => shapeOf(name) !== shapeOf(file.name));
    const rewritten = logs.filter((log) =>
      seen.get(log)?.continues.some((split) => file.continues.includes(split)),
    );
    for (const name of originals.union(new Set([...rotated, ...rewritten]))) {
      const other = seen.get(name);
      const expected = other?.start ?? unchanged.get(name)?.position;
      const { head } = file.start;
      if (!expected || !(expected.head.startsWith(head) || head.startsWith(expected.head)))
        continue;
      const isNamesake = uncompressedName(name) === uncompressedName(file.name);
      const isOtherLog = !isNamesake && !file.logs.includes(name) && originals.has(name);
      if (isOtherLog && (await this.#startsOtherwise(name, expected, file, inspection))) continue;
      const order = await this.#withBoth(file.name, name, async (copy, original) => {
        const maxBytes = isNamesake ? Infinity : COPY_BYTES;
        const result = await compareTexts(fileSource(copy, 0), fileSource(original, 0), maxBytes);
        return (await (await Fingerprint.of(original)).matches(original, expected)) && result;
      });
      if (!order) return undefined;
      if (!originals.has(name)) {
        if (order === "shorter" || order === "equal") backupOf.push(name);
        continue;
      }
      if (order === "equal" && isNamesake && expected.isCompressed && expected.isEnd)
        return { copyOf: [name], backupOf, extractedAt: expected };
      // Of two equal files that are both new, the plain one is read.
      const own = loose.get(name);
      const isRead = !other || (own && other.continues.includes(own.split) && isOwn(other, own));
      const isPreferred = isRead || file.logs.includes(name) || name.length < file.name.length;
      const isUnfinished = order === "unreadable" && file.isCompressed && !other?.isCompressed;
      if (order === "shorter" || isUnfinished || (order === "equal" && isPreferred))
        copyOf.push(name);
    }
    return { copyOf, backupOf };
  }

  /**
   * Whether a log lacks the first bytes of `file`. Every upload that was seen to grow
   * counts as a log, so a drop folder can have too many to open them for each new file.
   */
  async #startsOtherwise(
    name: string,
    position: FilePosition,
    { start }: SeenFile,
    { fingerprints }: Inspection,
  ): Promise<boolean> {
    const { sum } = position;
    if (sum && sum.bytes === start.sum?.bytes) return sum.crc32 !== start.sum.crc32;
    const log = await fingerprints.getOrInsertComputed(name, () =>
      withFile(this.#disk, this.#listing.path(name), (file) => Fingerprint.of(file)),
    );
    return log !== undefined && log.matchesStart(position) && !log.matchesStart(start);
  }

  #withBoth<R>(
    first: string,
    second: string,
    use: (first: InputFile, second: InputFile) => Promise<R>,
  ): Promise<R | undefined> {
    return withFile(this.#disk, this.#listing.path(first), (one) =>
      withFile(this.#disk, this.#listing.path(second), (other) => use(one, other)),
    );
  }
}

/**
 * Returns the names of a file's possible originals: its namesake in another compression, and its
 * log before the truncation. Any two other files with equal content are two files.
 *
 * @param isRecent Whether the file is so new that any growing log may be about to be truncated.
 */
function mayBeCopyOf(file: SeenFile, inspection: Inspection, isRecent: boolean): Set<string> {
  const { seen, unchanged, knownLogs, grown } = inspection;
  const { name, entry, isSelected, logs } = file;
  const plain = uncompressedName(name);
  const names = new Set(plain === name ? [`${plain}.gz`, `${plain}.zst`] : [plain]);
  for (const log of logs) {
    // A file that was finished before the log was created is an earlier file of the log.
    const { createdAtMs = -Infinity } = seen.get(log)?.entry ?? unchanged.get(log)?.position ?? {};
    const isEarlier = (entry.modifiedAtMs ?? Infinity) < createdAtMs;
    const isLive = knownLogs.has(log) || (isRecent && file.isCompressed && isLogName(log));
    // A selected file such as `app-2.log` is another log. Rotators add a date, or `.2`.
    const isRotation = isLive && /0000|\.0/.test(shapeOf(name));
    if (!isEarlier && (!isSelected || isRotation)) names.add(log);
  }
  const isUnrelated = !grown.has(name) && !logs.some((log) => knownLogs.has(log));
  for (const log of isRecent && isUnrelated ? grown : [])
    if (shapeOf(log) !== shapeOf(name)) names.add(log);
  return names;
}

/** A rotated file that was compressed and read to its end never grows, so a longer one is another. */
async function outgrowsArchive(file: InputFile, position: FilePosition): Promise<boolean> {
  const { isRotated, isCompressed, version, at, decodedBytes, anchor } = position;
  // With an anchor, `at` does not count the bytes of the decompressed file.
  if (!isRotated || !isCompressed || version === undefined || anchor) return false;
  if ((await file.size()) === decodedBytes) return false;
  return (await unlessCorrupt(isLongerThan(file, at))) === true;
}

/** Whether a file that starts with a position is the one that was read, and not a later one. */
function isOwn({ name, entry }: ListedFile, known: KnownFile): boolean {
  return isSameFile(entry, known.position) ?? name === known.name;
}

/**
 * Returns the splits whose files may have moved, or `undefined` if no log can have been rotated. A
 * new log counts, because it may have been rotated before it was first seen. So does one whose
 * position may be only a header, which it has again after a truncation.
 */
function displacedIn({ loose, files }: Changes): readonly KnownFile[] | undefined {
  const byName = new Map(files.map((file) => [file.name, file]));
  const displaced = loose.filter(({ name, split, position }) => {
    const file = byName.get(name);
    if (position.missingSinceMs !== undefined) return false;
    return !file?.continues.includes(split) || file.entry.id !== position.id;
  });
  const short = new Set(
    loose.filter(({ position }) => position.at < SUM_BYTES).map(({ split }) => split),
  );
  const logs = new Set(files.flatMap((file) => file.logs));
  const hasNewLog = files.some(
    ({ name, isSelected, continues }) =>
      isSelected &&
      (isLogName(name) || logs.has(name)) &&
      continues.every((split) => short.has(split)),
  );
  return displaced.length > 0 || hasNewLog ? displaced : undefined;
}

/** In a directory that never rests, leaves the files that are being moved to the next scan. */
function withoutMoving(
  changes: Changes,
  found: ReadonlySet<string>,
  listings: readonly Listing[],
  rotating: readonly string[],
): Changes {
  const isStill = (file: ListedFile): boolean => listings.every((each) => isIn(each, file));
  const restless = [...listings.flatMap((each) => [...each.values()]), ...changes.files].filter(
    (file) => !isStill(file),
  );
  const ids = new Set<string | undefined>(restless.map(({ entry }) => entry.id));
  // The old position of a log is the evidence of its rotation, so all of its files wait.
  const logs = new Set([...rotating, ...restless.flatMap((file) => file.logs)]);
  const waiting = changes.loose.filter(
    ({ name, position }) => ids.has(position.id) || logs.has(position.rotatedFrom ?? name),
  );
  const hidden = new Set(waiting.map(({ split }) => split));
  const files = changes.files.filter(
    (file) =>
      isStill(file) &&
      file.copyOf.length === 0 &&
      ![file.name, ...file.logs].some((log) => logs.has(log)) &&
      !file.continues.some((split) => hidden.has(split)),
  );
  // A log's new file waits for the copy of its old one, which shows whether a line was cut.
  const continued = new Set(files.flatMap((file) => file.continues));
  const moved = changes.loose.filter(({ split }) => found.has(split) && !continued.has(split));
  const names = new Set(moved.filter(isLog).map(({ name }) => name));
  // A shorter copy must not take a position whose own file is being moved.
  const absent = hidden.union(new Set(moved.map(({ split }) => split)));
  const ready = files.filter(
    (file) =>
      (!names.has(file.name) || file.continues.length > 0) &&
      absent.isDisjointFrom(file.endsWithin),
  );
  return { ...changes, files: ready, moving: hidden.union(found) };
}

function haveSameFiles(before: Listing, after: Listing): boolean {
  return before.size === after.size && after.values().every((file) => isIn(before, file));
}

function isIn(listing: Listing, { name, entry }: ListedFile): boolean {
  return listing.get(name)?.entry.id === entry.id;
}
