import { StreamError } from "../../base/stream-error.ts";
import { type FilePosition, Fingerprint, VACATED } from "./file-identity.ts";
import { type FileListing, hasRotationSuffix, isNamedAsLog, logOf } from "./file-listing.ts";
import { type Entry, type InputDisk, type InputFile, withFile } from "./input-disk.ts";
import type { LogArchives } from "./log-archives.ts";

/** A file that the source has a position for. */
export interface KnownFile {
  readonly name: string;
  readonly position: FilePosition;
  /** The file's status at the previous scan. */
  readonly entry: Entry | undefined;
}

/** A file that may have unread records. */
export interface FoundFile extends KnownFile {
  readonly entry: Entry;
  /** The name of the moved file whose position it continues. It may equal `name`. */
  readonly renamedFrom?: string;
}

/** The differences between the known files and the directory. */
export interface Comparison<F> {
  /** Known files that were modified. */
  readonly modified: readonly FoundFile[];
  /** Known files whose name is now missing or belongs to another file. */
  readonly moved: readonly F[];
  /** Names that belong to no known file. */
  readonly unknown: ReadonlyMap<string, Entry>;
}

/** Whether the file `name`, which starts like `origin`, may continue that file's position. */
type MayContinue = (
  origin: KnownFile,
  name: string,
  entry: Entry,
  fingerprint: Fingerprint,
) => boolean;

/** Marks a temporary file. It is too long for the number of a rotation, and too short for a date. */
const PROCESS_ID_SUFFIX = /\.\d{4,7}$/;
/** Maximum number of attempts of a scan while files are being renamed. */
const MAX_SCAN_ATTEMPTS = 3;

/**
 * Detects growth and rotation by comparing known files with the directory. Opens one at a time. A
 * "log" is a name without a rotation suffix: `app.log` is the log of `app.log.1`. A position with
 * an empty `head` would match any file, so it cannot identify one.
 */
export class FileChanges {
  readonly #disk: InputDisk;
  readonly #listing: FileListing;
  readonly #archives: LogArchives;

  constructor(disk: InputDisk, listing: FileListing, archives: LogArchives) {
    this.#disk = disk;
    this.#listing = listing;
    this.#archives = archives;
  }

  async compare<F extends KnownFile>(known: ReadonlyMap<string, F>): Promise<Comparison<F>> {
    let listed = await this.#listing.list(known);
    for (let attempt = 1; ; attempt++) {
      const comparison = await this.#compareWith(known, listed);
      if (comparison.moved.length === 0 || attempt === MAX_SCAN_ATTEMPTS) return comparison;
      // A listing that was taken during a rotation may be missing a file's new name.
      const before = listed;
      listed = await this.#listing.list(known);
      const isSame = [...listed].every(([name, { id }]) => before.get(name)?.id === id);
      if (isSame && listed.size === before.size) return comparison;
    }
  }

  /**
   * Returns the renamed, new and modified files. A renamed file precedes the file that took its old
   * name, and a log follows its rotated files, so that a checkpoint between them misses none.
   */
  async identify(
    comparison: Comparison<KnownFile>,
    known: ReadonlyMap<string, KnownFile>,
  ): Promise<readonly FoundFile[]> {
    // If several positions match, the one that has read the most is the most reliable. Of
    // equal ones, that of a compressed file comes first, because a plain file may be too short for it.
    const fileBytes = ({ position }: KnownFile): number => position.decodedBytes ?? 0;
    const unclaimed = new Set(
      comparison.moved
        .filter(({ position }) => position.head !== "")
        .toSorted((a, b) => knownBytes(b) - knownBytes(a) || fileBytes(b) - fileBytes(a)),
    );
    const rest = new Map<string, Entry>();
    const archives = new Map<string, Entry>();
    const movedLogs = new Set(comparison.moved.map(({ name }) => logOf(name)));
    for (const [name, entry] of comparison.unknown) {
      const isArchive =
        name !== logOf(name) &&
        !(await this.#listing.isWanted(name)) &&
        (await this.#archives.has(name, entry, movedLogs.has(logOf(name))));
      (isArchive ? archives : rest).set(name, entry);
    }
    // Files may start alike, so a position goes to a file of its own log first, and to an archive
    // only if that has the same start, or was written since the position's file was created.
    const found = [
      ...(await this.#takeRenamed(
        rest,
        unclaimed,
        (origin, name) => logOf(origin.name) === logOf(name),
      )),
      ...(await this.#takeRenamed(rest, unclaimed, () => true)),
      ...(await this.#takeRenamed(
        archives,
        unclaimed,
        ({ position }, _, { modifiedAtMs = Infinity }, { checksum }) =>
          position.sum?.crc32 === checksum || modifiedAtMs > (position.createdAtMs ?? -Infinity),
      )),
    ];
    const moved = new Set(comparison.moved);
    const isTracked = (name: string): boolean => {
      const file = known.get(name);
      return (file !== undefined && !moved.has(file)) || found.some((one) => one.name === name);
    };
    for (const [name, entry] of rest) {
      const isWanted = await this.#listing.isWanted(name);
      if (!isWanted && !(await this.#wasLog(name, known, moved))) continue;
      const fingerprint = await this.#fingerprint(name);
      if (!fingerprint) continue;
      if (await this.#isCompressedCopy(name, fingerprint, isWanted, isTracked)) continue;
      if (this.#isExtractedCopy(name, fingerprint, known, isTracked)) continue;
      const file = await this.#asNew(
        { name, entry, position: fingerprint.start },
        comparison,
        known,
        unclaimed,
      );
      if (file) found.push(isWanted ? file : rotated(file));
    }
    found.push(...(await this.#findStrays(unclaimed, comparison, known)));
    const isLog = ({ name }: FoundFile): boolean => name === logOf(name);
    const ordered = inRenameOrder(
      this.#listing.isSelective
        ? found.toSorted((a, b) => Number(isLog(a)) - Number(isLog(b)))
        : found,
    );
    return [...ordered, ...comparison.modified];
  }

  /**
   * Checks that no records are lost or repeated when a file has left the directory.
   *
   * @throws {StreamError} `position-lost`
   */
  async checkRemoved({ name, position }: KnownFile, others: Iterable<KnownFile>): Promise<void> {
    const isWanted =
      (await this.#listing.isWanted(name)) ||
      (position.isRotated && (await this.#listing.isWanted(logOf(position.rotatedFrom ?? name))));
    if (!isWanted || this.#listing.isSkippedLink(name)) return;
    const successor = await this.#fingerprint(name);
    // Nothing was read yet, so the file is read as it is now.
    if (successor && position.at === 0) return;
    const isTruncated = successor?.overlaps(position);
    if (position.isEnd && !isTruncated) return;
    // A checkpoint taken during a scan has the position under both the old and the new name.
    const isCopy = ({ name: otherName, position: other }: KnownFile): boolean =>
      otherName !== name &&
      other.isRotated === true &&
      other.head === position.head &&
      other.at >= position.at;
    if ([...others].some(isCopy)) return;
    const cause = isTruncated
      ? "it was truncated or rewritten"
      : "it was replaced or removed before it was read to its end";
    const message =
      `cannot resume reading ${this.#listing.path(name)} at byte ${position.at}: ${cause}. ` +
      "Restore the file, or exclude it with the matches option";
    throw new StreamError("position-lost", message);
  }

  async #compareWith<F extends KnownFile>(
    known: ReadonlyMap<string, F>,
    listed: ReadonlyMap<string, Entry>,
  ): Promise<Comparison<F>> {
    const modified: FoundFile[] = [];
    const moved: F[] = [];
    const unknown = new Map<string, Entry>();
    for (const file of known.values()) if (!listed.has(file.name)) moved.push(file);
    for (const [name, entry] of listed) {
      const file = known.get(name);
      if (file?.entry?.version === entry.version) continue;
      // An empty fingerprint would also match a file that was renamed to this name.
      const mayBeSame = file && file.position.head !== "" && (file.entry ?? entry).id === entry.id;
      const fingerprint = mayBeSame && (await this.#ifMatches(name, file.position));
      if (file && fingerprint) {
        modified.push({ name, entry, position: afterChange(file.position, fingerprint) });
        continue;
      }
      if (file) moved.push(file);
      unknown.set(name, entry);
    }
    // A name may now belong to another file of its log, which starts with the same header.
    const movedByLog = Map.groupBy(moved, ({ name }) => logOf(name));
    const continued: FoundFile[] = [];
    for (const file of modified) {
      const longer = movedByLog
        .get(logOf(file.name))
        ?.filter((one) => knownBytes(one) > knownBytes(file));
      if (longer && (await this.#asRenamed(file.name, file.entry, new Set(longer)))) {
        moved.push(known.get(file.name)!);
        unknown.set(file.name, file.entry);
      } else continued.push(file);
    }
    return { modified: continued, moved, unknown };
  }

  /** Returns the `files` that are one of `unclaimed` under a new name, and removes them from both. */
  async #takeRenamed(
    files: Map<string, Entry>,
    unclaimed: Set<KnownFile>,
    mayContinue: MayContinue,
  ): Promise<readonly FoundFile[]> {
    const found: FoundFile[] = [];
    for (const [name, entry] of files) {
      const file = await this.#asRenamed(name, entry, unclaimed, mayContinue);
      if (!file) continue;
      files.delete(name);
      found.push(file);
    }
    return found;
  }

  /**
   * If this file is one of `unclaimed` under a new name, returns it with that file's position and
   * removes that file from `unclaimed`.
   */
  async #asRenamed(
    name: string,
    entry: Entry,
    unclaimed: Set<KnownFile>,
    mayContinue: MayContinue = () => true,
  ): Promise<FoundFile | undefined> {
    if (unclaimed.size === 0) return undefined;
    return this.#inspect(name, async (fingerprint, file) => {
      for (const origin of unclaimed) {
        if (!fingerprint.matchesStart(origin.position) || isNewer(name, entry, origin)) continue;
        if (!mayContinue(origin, name, entry, fingerprint)) continue;
        if (!(await fingerprint.matches(file, origin.position))) continue;
        unclaimed.delete(origin);
        const { rotatedFrom = origin.name, ...position } = afterChange(
          origin.position,
          fingerprint,
        );
        const isStray = logOf(name) !== logOf(rotatedFrom) && !(await this.#listing.isWanted(name));
        const found = {
          name,
          entry,
          position: isStray ? { ...position, rotatedFrom } : position,
          renamedFrom: origin.name,
        };
        return origin.name === name ? found : rotated(found);
      }
      return undefined;
    });
  }

  /** Whether an unselected file that is no archive was a selected log since the previous scan. */
  async #wasLog(
    name: string,
    known: ReadonlyMap<string, KnownFile>,
    moved: ReadonlySet<KnownFile>,
  ): Promise<boolean> {
    const logName = logOf(name);
    if (logName === name || PROCESS_ID_SUFFIX.test(name)) return false;
    if (!(await this.#listing.isWanted(logName))) return false;
    const log = known.get(logName);
    const own = known.get(name)?.position;
    // A log can be rotated while it is empty, and be written afterwards.
    if ((log && moved.has(log)) || (own?.isRotated && own.head === "")) return true;
    if (!hasRotationSuffix(name)) return false;
    const current = await this.#fingerprint(logName);
    // Without a log, `orders-20240131` is a file that the options exclude, and no rotated `orders`.
    if (!current && !(isNamedAsLog(name) && name.startsWith(logName))) return false;
    // A log seems not to have moved if its successor starts with all that was read, such as a header.
    const fingerprint = await this.#ifMatches(name, log?.position ?? VACATED);
    return fingerprint !== undefined && !current?.matchesStart(fingerprint.start);
  }

  /** Looks for the `unclaimed` files among the names that show no relation to a selected file. */
  async #findStrays(
    unclaimed: ReadonlySet<KnownFile>,
    { unknown }: Comparison<KnownFile>,
    known: ReadonlyMap<string, KnownFile>,
  ): Promise<readonly FoundFile[]> {
    if (unclaimed.size === 0) return [];
    const origins = new Set(unclaimed);
    const sinceMs = [...origins].reduce(
      (ms, { position }) => Math.min(ms, position.createdAtMs ?? -Infinity),
      Infinity,
    );
    const found: FoundFile[] = [];
    for (const [name, entry] of await this.#listing.unselectedNear(
      [...origins].map((one) => one.name),
    )) {
      if (known.has(name) || unknown.has(name) || (entry.modifiedAtMs ?? Infinity) < sinceMs)
        continue;
      const file = await this.#asRenamed(name, entry, origins);
      if (!file) continue;
      const origin = known.get(file.renamedFrom!)!;
      // A finished file that has no successor was put aside, as with `orders.csv.done`.
      if (file.position.isEnd && !unknown.has(origin.name)) continue;
      found.push(file);
    }
    return found;
  }

  /**
   * Returns a new file as it is, unless it is the copy that logrotate's `copytruncate` makes of a
   * known log. A copy is left out until the log is truncated, and then continues its position.
   */
  async #asNew(
    found: FoundFile,
    { unknown }: Comparison<KnownFile>,
    known: ReadonlyMap<string, KnownFile>,
    unclaimed: Set<KnownFile>,
  ): Promise<FoundFile | undefined> {
    const { name, position } = found;
    const log = known.get(logOf(name));
    if (!log || log.name === name || log.position.head === "" || position.head === "") return found;
    // The log's name is unknown if its content no longer matches, as after the truncation.
    if (unknown.has(log.name)) {
      if (!unclaimed.has(log)) return found;
      // The log may have been read further between the copying and the truncation.
      const end = await this.#inspect(name, (copy, file) =>
        copy.endOfShorterCopy(file, log.position),
      );
      if (!end) return found;
      unclaimed.delete(log);
      return rotated({ ...found, position: end, renamedFrom: log.name });
    }
    const end = await this.#inspect(name, async (copy, file) =>
      copy.isCompressed
        ? undefined
        : { ...position, at: copy.size, tail: await copy.tail(file, copy.size) },
    );
    // The log still starts with the whole file, so this is a copy from before the truncation.
    if (end && (await this.#ifMatches(log.name, end))) return undefined;
    // If the log was truncated during this scan, the next scan decides.
    const isTruncated = await this.#inspect(
      log.name,
      async (fingerprint, file) => !(await fingerprint.matches(file, log.position)),
    );
    return isTruncated ? undefined : found;
  }

  /** logrotate writes `app.log.1.gz` before it removes `app.log.1`. Until then, it is a copy. */
  async #isCompressedCopy(
    name: string,
    fingerprint: Fingerprint,
    isWanted: boolean,
    isTracked: (name: string) => boolean,
  ): Promise<boolean> {
    const original = name.replace(/\.(gz|zst)$/, "");
    if (original === name) return false;
    if (isWanted && !isTracked(original) && !(await this.#listing.isWanted(original))) return false;
    const plain = await this.#fingerprint(original);
    // If the original was removed during this scan, the next scan continues its position here.
    if (!plain) return isTracked(original);
    return plain.matchesStart(fingerprint.start);
  }

  /** `gunzip -k` leaves the text of a known archive beside it. */
  #isExtractedCopy(
    name: string,
    fingerprint: Fingerprint,
    known: ReadonlyMap<string, KnownFile>,
    isTracked: (name: string) => boolean,
  ): boolean {
    const archive = known.get(`${name}.gz`) ?? known.get(`${name}.zst`);
    if (!archive || !isTracked(archive.name) || archive.position.head === "") return false;
    const { position } = archive;
    const isLonger = position.isEnd && fingerprint.size > position.at;
    return !isLonger && fingerprint.matchesStart({ ...position, decodedBytes: 0 });
  }

  /** Returns the file's fingerprint if `position` belongs to the file. */
  #ifMatches(name: string, position: FilePosition): Promise<Fingerprint | undefined> {
    return this.#inspect(name, async (fingerprint, file) =>
      (await fingerprint.matches(file, position)) ? fingerprint : undefined,
    );
  }

  #fingerprint(name: string): Promise<Fingerprint | undefined> {
    return withFile(this.#disk, this.#listing.path(name), (file) => Fingerprint.of(file));
  }

  #inspect<R>(
    name: string,
    use: (fingerprint: Fingerprint, file: InputFile) => Promise<R>,
  ): Promise<R | undefined> {
    const path = this.#listing.path(name);
    return withFile(this.#disk, path, async (file) => use(await Fingerprint.of(file), file));
  }
}

/**
 * Whether a file was created after `origin`, so that it only starts like it. A related name is
 * exempt, because rotation by copying or compressing creates such files.
 */
function isNewer(name: string, { createdAtMs = -Infinity }: Entry, origin: KnownFile): boolean {
  if (createdAtMs <= (origin.position.createdAtMs ?? Infinity)) return false;
  const log = logOf(origin.name);
  const isOfLog = logOf(name) === log || name.startsWith(`${log}.`) || name.startsWith(`${log}-`);
  // The files of two days have the same log, but neither is renamed to the other.
  const [date = ""] = /\d{4}-?\d\d-?\d\d/.exec(origin.name) ?? [];
  return !isOfLog || !name.includes(date);
}

/** The number of bytes by which a position identifies its file. */
function knownBytes({ position }: KnownFile): number {
  return position.tail?.end ?? position.sum?.bytes ?? 0;
}

function rotated(file: FoundFile): FoundFile {
  return { ...file, position: { ...file.position, isRotated: true } };
}

/** Clears `isEnd` if the file has grown, so that its removal would be noticed as a loss. */
function afterChange(position: FilePosition, { size, isCompressed }: Fingerprint): FilePosition {
  const hasGrown = !isCompressed && size > (position.decodedBytes ?? position.at);
  return hasGrown ? { ...position, isEnd: false } : position;
}

/** Moves each renamed file ahead of the file that took its old name. */
function inRenameOrder(files: readonly FoundFile[]): readonly FoundFile[] {
  const byOldName = new Map(files.map((file) => [file.renamedFrom, file]));
  const ordered = new Set<FoundFile>();
  for (const file of files) {
    const chain = new Set<FoundFile>();
    for (let next: FoundFile | undefined = file; next; next = byOldName.get(next.name)) {
      if (ordered.has(next) || chain.has(next)) break;
      chain.add(next);
    }
    for (const link of [...chain].toReversed()) ordered.add(link);
  }
  return [...ordered];
}
