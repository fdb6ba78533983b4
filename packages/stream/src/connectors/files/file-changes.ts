import { StreamError } from "../../stream-error.ts";
import { type FilePosition, Fingerprint } from "./file-identity.ts";
import { type FileListing, logOf } from "./file-listing.ts";
import { type Entry, type InputDisk, withFile } from "./input-disk.ts";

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

/** A scan is repeated at most this often while files are being renamed. */
const MAX_SCAN_ATTEMPTS = 3;

/** Detects growth and rotation by comparing known files with the directory. Opens one at a time. */
export class FileChanges {
  readonly #disk: InputDisk;
  readonly #listing: FileListing;
  readonly #isFollowing: boolean;

  constructor(disk: InputDisk, listing: FileListing, isFollowing: boolean) {
    this.#disk = disk;
    this.#listing = listing;
    this.#isFollowing = isFollowing;
  }

  async compare<F extends KnownFile>(known: ReadonlyMap<string, F>): Promise<Comparison<F>> {
    let listed = await this.#listing.list(known.keys());
    for (let attempt = 1; ; attempt++) {
      const comparison = await this.#compareWith(known, listed);
      if (comparison.moved.length === 0 || attempt === MAX_SCAN_ATTEMPTS) return comparison;
      // A listing that was taken during a rotation may be missing a file's new name.
      const before = listed;
      listed = await this.#listing.list(known.keys());
      const isSame = [...listed].every(([name, { id }]) => before.get(name)?.id === id);
      if (isSame && listed.size === before.size) return comparison;
    }
  }

  /**
   * Decides for each unknown name whether it is a moved file or a new one. A renamed file precedes
   * the file that took its old name, so that every checkpoint between them has both positions.
   */
  async identify({ moved, unknown }: Comparison<KnownFile>): Promise<readonly FoundFile[]> {
    // If several positions match, the one with the longest fingerprint is the most reliable.
    const length = ({ position }: KnownFile): number => position.sum?.bytes ?? 0;
    const unclaimed = moved
      .filter(({ position }) => position.head !== "")
      .toSorted((a, b) => length(b) - length(a));
    const found: FoundFile[] = [];
    for (const [name, entry] of unknown) {
      const isWanted = this.#listing.isWanted(name);
      const fingerprint = (isWanted || unclaimed.length > 0) && (await this.#fingerprint(name));
      if (!fingerprint) continue;
      const at = unclaimed.findIndex(({ position }) => fingerprint.matches(position));
      const [origin] = at < 0 ? [] : unclaimed.splice(at, 1);
      if (origin) {
        const rotation = origin.name === name ? {} : { isRotated: true };
        const position = { ...afterChange(origin.position, fingerprint), ...rotation };
        found.push({ name, entry, position, renamedFrom: origin.name });
      } else if (isWanted && !(await this.#isCompressedCopy(name, fingerprint))) {
        found.push({ name, entry, position: fingerprint.start });
      }
    }
    return inRenameOrder(found);
  }

  /**
   * Checks that no records are lost or repeated when a file has left the directory.
   *
   * @throws {StreamError} `position-lost`
   */
  async checkRemoved({ name, position }: KnownFile, others: Iterable<KnownFile>): Promise<void> {
    if (
      !this.#listing.isWanted(name) &&
      !(position.isRotated && this.#listing.isWanted(logOf(name)))
    )
      return;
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
      const fingerprint = mayBeSame ? await this.#fingerprint(name) : undefined;
      if (file && fingerprint?.matches(file.position)) {
        modified.push({ name, entry, position: afterChange(file.position, fingerprint) });
        continue;
      }
      if (file) moved.push(file);
      unknown.set(name, entry);
    }
    return { modified, moved, unknown };
  }

  /** logrotate writes `app.log.1.gz` before it removes `app.log.1`. Until then, it is a copy. */
  async #isCompressedCopy(name: string, fingerprint: Fingerprint): Promise<boolean> {
    const original = name.replace(/\.(gz|zst)$/, "");
    if (!this.#isFollowing || original === name || !this.#listing.isWanted(original)) return false;
    const plain = await this.#fingerprint(original);
    return plain?.matches(fingerprint.start) ?? false;
  }

  #fingerprint(name: string): Promise<Fingerprint | undefined> {
    return withFile(this.#disk, this.#listing.path(name), (file) => Fingerprint.of(file));
  }
}

/** Clears `isEnd` if the file has grown, so that its removal would be noticed as a loss. */
function afterChange(position: FilePosition, { size, isCompressed }: Fingerprint): FilePosition {
  const hasGrown = !isCompressed && size > (position.decodedBytes ?? position.at);
  return hasGrown ? { ...position, isEnd: false } : position;
}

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
