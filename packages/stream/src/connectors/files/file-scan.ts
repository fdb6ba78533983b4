import { posix } from "node:path";
import { compareTexts, uncompressedName } from "@quorate/records/internal";
import { FileSystemError } from "@quorate/runtime";
import {
  type FilePosition,
  Fingerprint,
  fileSource,
  PositionIndex,
  SUM_BYTES,
} from "./file-identity.ts";
import type { FileListing, ListedFile } from "./file-listing.ts";
import { type Changes, isEmpty, type KnownFile, type SeenFile } from "./file-plan.ts";
import { type InputDisk, type InputFile, withFile } from "./input-disk.ts";
import type { LogArchives } from "./log-archives.ts";
import { areInSeries, isLogName } from "./log-names.ts";

/** A known file, with the `Entry.version` at which it needs no inspection. */
export interface ScannedFile extends KnownFile {
  readonly version: string | undefined;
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
  /** The versions of the files that were inspected last, including those that got no split. */
  #inspected = new Map<string, string>();
  #isFirst = true;

  constructor(disk: InputDisk, listing: FileListing, archives: LogArchives) {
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
      const { changes, isTorn } = await this.#inspectAll(known, listed, hasSearched);
      displaced = displacedIn(changes);
      // A listing that was taken during a rotation may be missing a file's new name.
      const next = isTorn || displaced ? await this.#listing.list(known, displaced) : listed;
      if (next === listed || (!isTorn && hasSearched && haveSameFiles(listed, next))) {
        this.#inspected = new Map(listed.values().map(({ name, entry }) => [name, entry.version]));
        return changes;
      }
      for (const { split } of changes.unchanged.values()) found.add(split);
      for (const split of changes.files.flatMap((file) => file.continues)) found.add(split);
      if (attempt === MAX_ATTEMPTS) return withoutMoving(changes, found, [previous, next]);
      [previous, listed] = [listed, next];
    }
  }

  /** `isTorn` is set if a file was removed or replaced during the inspection. */
  async #inspectAll(
    known: readonly ScannedFile[],
    listed: Listing,
    isSearching: boolean,
  ): Promise<{ readonly changes: Changes; readonly isTorn: boolean }> {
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
    let isTorn = false;
    for (const file of listed.values()) {
      if (unchanged.has(file.name)) continue;
      if (!isSearching && !looseByName.has(file.name) && this.#isDismissed(file)) continue;
      const inspected = await this.#inspect(file, index, looseByName);
      if (inspected) seen.set(file.name, inspected);
      isTorn ||= inspected === undefined;
    }
    const files: SeenFile[] = [];
    const archived = new Map<number | undefined, string>();
    for (const { name, position } of unchanged.values())
      if (position.isCompressed) archived.set(position.sum?.crc32, name);
    for (const { name, start, isCompressed, continues } of seen.values())
      if (isCompressed && continues.length > 0) archived.set(start.sum?.crc32, name);
    for (const file of seen.values()) {
      // An archive is rotated on without the copy that was extracted from it.
      const archive = file.isCompressed ? undefined : archived.get(file.start.sum?.crc32);
      const isRelated = archive && file.logs.length > 0 && areInSeries(archive, file.name);
      const related = isRelated ? [archive] : [];
      const copyOf = isInPlace(file, looseByName)
        ? []
        : await this.#originals(file, related, seen, unchanged, looseByName);
      isTorn ||= copyOf === undefined;
      files.push({ ...file, copyOf: copyOf ?? file.logs });
    }
    return { changes: { unchanged, loose, files }, isTorn };
  }

  /** Whether a file without a split can be ignored as long as no log has been rotated. */
  #isDismissed({ name, entry, isSelected }: ListedFile): boolean {
    return (
      this.#inspected.get(name) === entry.version || (!isSelected && this.#archives.isOld(entry))
    );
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
      const continues: string[] = [];
      for (const { split, position } of index.startsOf(fingerprint))
        if (await fingerprint.matches(file, position)) continues.push(split);
      const isArchive = !isSelected && this.#archives.has(listed, fingerprint);
      const endsWithin = new Map<string, FilePosition>();
      for (const known of isArchive ? [] : logs.flatMap((log) => loose.get(log) ?? [])) {
        const end = !isEmpty(known) && (await fingerprint.endOfShorterCopy(file, known.position));
        if (end) endsWithin.set(known.split, end);
      }
      const { size, isCompressed, start } = fingerprint;
      const facts = { size, isCompressed, start, isArchive, continues, endsWithin, copyOf: [] };
      return { name, entry, isSelected, logs, ...facts };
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
   * Returns the files that `file` is a finished or unfinished copy of: its log before the
   * truncation, or its namesake in another compression. Two other files with equal content are two
   * files. Returns `undefined` if one of them has just been replaced.
   */
  async #originals(
    file: SeenFile,
    archives: readonly string[],
    seen: ReadonlyMap<string, SeenFile>,
    unchanged: ReadonlyMap<string, KnownFile>,
    loose: ReadonlyMap<string, KnownFile>,
  ): Promise<readonly string[] | undefined> {
    const isKnown = (name: string): boolean => unchanged.has(name) || loose.has(name);
    const plain = uncompressedName(file.name);
    const namesakes = plain === file.name ? [`${plain}.gz`, `${plain}.zst`] : [plain];
    // A selected file that was finished before a new log or the source existed is no fresh copy.
    const isOlder = (log: string): boolean =>
      this.#archives.isOld(file.entry) ||
      (file.entry.modifiedAtMs ?? Infinity) < (seen.get(log)?.entry.createdAtMs ?? -Infinity);
    const logs = file.logs.filter(
      (log) => isKnown(log) || (isLogName(log) && !(file.isSelected && isOlder(log))),
    );
    const originals: string[] = [];
    for (const name of new Set([...namesakes, ...archives, ...logs])) {
      const expected = seen.get(name)?.start ?? unchanged.get(name)?.position;
      if (
        !expected ||
        !(expected.head.startsWith(file.start.head) || file.start.head.startsWith(expected.head))
      )
        continue;
      const maxBytes = namesakes.includes(name) || archives.includes(name) ? Infinity : COPY_BYTES;
      const order = await this.#withBoth(file.name, name, async (copy, original) => {
        const result = await compareTexts(fileSource(copy, 0), fileSource(original, 0), maxBytes);
        return (await (await Fingerprint.of(original)).matches(original, expected)) && result;
      });
      if (!order) return undefined;
      // Of two equal files that are both new, the plain one is read.
      const isRead = unchanged.has(name) || isInPlace(seen.get(name)!, loose);
      const isPreferred = !name.startsWith(`${file.name}.`) || isRead;
      const isUnfinished = order === "unreadable" && name === plain;
      if (order === "shorter" || isUnfinished || (order === "equal" && isPreferred))
        originals.push(name);
    }
    // An empty file is no copy yet: it may be a log that was rotated before its first line.
    return file.size === 0 ? [] : originals;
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

/** Whether a file is the one that was read under its name, and not a later one. */
function isInPlace(file: SeenFile, loose: ReadonlyMap<string, KnownFile>): boolean {
  const own = loose.get(file.name);
  if (!own || !file.continues.includes(own.split)) return false;
  return own.position.createdAtMs === file.entry.createdAtMs;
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
  const hasNewLog = files.some(
    ({ name, isSelected, continues }) =>
      isSelected && isLogName(name) && continues.every((split) => short.has(split)),
  );
  return displaced.length > 0 || hasNewLog ? displaced : undefined;
}

/** In a directory that never rests, leaves the files that are being moved to the next scan. */
function withoutMoving(
  changes: Changes,
  found: ReadonlySet<string>,
  listings: readonly Listing[],
): Changes {
  const files = changes.files.filter(
    (file) =>
      file.endsWithin.size === 0 &&
      file.copyOf.length === 0 &&
      listings.every((listing) => isIn(listing, file)),
  );
  return { ...changes, files, moving: found };
}

function haveSameFiles(before: Listing, after: Listing): boolean {
  return before.size === after.size && after.values().every((file) => isIn(before, file));
}

function isIn(listing: Listing, { name, entry }: ListedFile): boolean {
  return listing.get(name)?.entry.id === entry.id;
}
