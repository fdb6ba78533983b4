import type { Clock } from "@quorate/runtime";
import { type FilePosition, Fingerprint } from "./file-identity.ts";
import { type FileListing, hasLongDate, logOf } from "./file-listing.ts";
import { type Entry, type InputDisk, withFile } from "./input-disk.ts";

/** The split whose position is the `ArchiveList`. No file can have this name. */
export const ARCHIVES_SPLIT = "/";

/** The archives that the source found at its first start. Stored in checkpoints. */
export interface ArchiveList {
  readonly listedAtMs: number;
  /** The checksums of the archives of each log that was selected then. */
  readonly logs: readonly (readonly [log: string, checksums: readonly number[]])[];
}

/** The file system's clock may be behind the source's by this much. */
const MAX_CLOCK_SKEW_MS = 60_000;

/**
 * Recognizes archives: rotated files that the options do not select, and that existed before the
 * source's first start. They are never read. Other rotated files were a log at some later time.
 */
export class LogArchives {
  readonly #disk: InputDisk;
  readonly #listing: FileListing;
  readonly #clock: Clock;
  readonly #positions: ReadonlyMap<string, unknown>;
  #listedAtMs: number | undefined;
  readonly #checksums = new Map<string, Set<number>>();
  /** The `Entry.version` of each recognized archive, so that polls do not open it again. */
  readonly #versions = new Map<string, string>();

  constructor(
    disk: InputDisk,
    listing: FileListing,
    clock: Clock,
    positions: ReadonlyMap<string, unknown>,
  ) {
    this.#disk = disk;
    this.#listing = listing;
    this.#clock = clock;
    this.#positions = positions;
    const stored = positions.get(ARCHIVES_SPLIT) as ArchiveList | undefined;
    this.#listedAtMs = stored?.listedAtMs;
    for (const [log, checksums] of stored?.logs ?? []) this.#checksums.set(log, new Set(checksums));
  }

  /** Lists the archives of all subtasks after the first listing. Returns the list if it is new. */
  async listOnce(): Promise<ArchiveList | undefined> {
    if (this.#listedAtMs !== undefined || !this.#listing.isSelective) return undefined;
    this.#listedAtMs = this.#clock.wallTime();
    const isListed = this.#takeFromPositions();
    for (const name of await this.#listing.unselectedRotations()) {
      const checksum = isListed(name) ? undefined : await this.#checksum(name);
      this.#add(name, checksum === undefined ? [] : [checksum]);
    }
    for (const log of this.#listing.selectedLogs()) this.#add(log, []);
    const logs = [...this.#checksums].map(([log, checksums]) => [log, [...checksums]] as const);
    return { listedAtMs: this.#listedAtMs, logs };
  }

  /**
   * Whether a file that the options do not select is an archive. An old file is opened only if its
   * log was rotated: a mirror preserves modification times, so its new rotations can look old.
   */
  async has(name: string, entry: Entry, wasLogRotated: boolean): Promise<boolean> {
    const { version, modifiedAtMs = Infinity } = entry;
    if (this.#versions.get(name) === version) return true;
    const checksums = this.#checksums.get(logOf(name));
    const isOld = modifiedAtMs < (this.#listedAtMs ?? -Infinity) - MAX_CLOCK_SKEW_MS;
    // Without a list, the log was selected, mounted or moved here since the first start.
    if (!checksums || (isOld && !wasLogRotated)) return isOld;
    const checksum = await this.#checksum(name);
    if (checksum === undefined || !checksums.has(checksum)) return false;
    this.#versions.set(name, version);
    return true;
  }

  /**
   * Adds the archives that earlier versions stored in each log's position. Returns a test of
   * whether those cover a name.
   */
  #takeFromPositions(): (name: string) => boolean {
    const listed = new Set<string>();
    const dated = new Set<string>();
    for (const [name, position] of this.#positions) {
      const { archives, hasDatedArchives } = Object(position) as FilePosition;
      if (!archives) continue;
      listed.add(logOf(name));
      if (hasDatedArchives) dated.add(logOf(name));
      if (archives.length > 0) this.#add(name, archives);
    }
    return (name) => (hasLongDate(name) ? dated : listed).has(logOf(name));
  }

  #add(name: string, checksums: readonly number[]): void {
    const all = this.#checksums.getOrInsert(logOf(name), new Set());
    for (const checksum of checksums) all.add(checksum);
  }

  async #checksum(name: string): Promise<number | undefined> {
    const path = this.#listing.path(name);
    return (await withFile(this.#disk, path, (file) => Fingerprint.of(file)))?.checksum;
  }
}
