import { posix } from "node:path";
import { type Clock, FileSystemError } from "@quorate/runtime";
import { emitWarning } from "@quorate/runtime/internal";
import type { SourceContext } from "../../graph/connector.ts";
import {
  checksumOfStart,
  type FilePosition,
  Fingerprint,
  isSameFile,
  SUM_BYTES,
  unlessCorrupt,
} from "./file-identity.ts";
import type { FileListing, ListedFile } from "./file-listing.ts";
import { type Entry, type InputDisk, type InputFile, withFile } from "./input-disk.ts";
import { isLogName } from "./log-names.ts";

/** The split whose position is the `ArchiveList`. No file can have this name. */
export const ARCHIVES_SPLIT = "/";

/** The archives that the source found at its first start. Stored in checkpoints. */
export interface ArchiveList {
  readonly listedAtMs: number;
  /** The checksums of the archives of each log that was selected then. */
  readonly logs: readonly (readonly [log: string, checksums: readonly number[]])[];
  /** By such a checksum, those of the first `LONG_BYTES` of its archives. Absent in earlier versions. */
  readonly longer?: readonly (readonly [checksum: number, checksums: readonly number[]])[];
  /** Whether the source reads a single file. Absent in the lists of 0.3.0, which are incomplete. */
  readonly isSingleFile?: boolean;
  /** Whether the source has ever found a file. Until then, it refuses to skip dated subdirectories. */
  readonly hasFoundFiles?: boolean;
  /** When the source last dropped the position of any log. Only earlier versions change it. */
  readonly forgottenAtMs?: number | undefined;
}

/** Returns `ArchiveList.hasFoundFiles` for a source that starts with this context. */
export function hasFoundFiles({ positions, isResumed }: SourceContext): boolean {
  const list = positions.get(ARCHIVES_SPLIT) as ArchiveList | undefined;
  return list?.hasFoundFiles ?? (isResumed === true || positions.size > 0);
}

/** The file system's clock may be behind the source's by this much. */
const MAX_CLOCK_SKEW_MS = 60_000;
/** The names of rotated files that the lists of earlier versions cover. */
const LISTED_BY_0_2 = /([.-]\d{8}|\.\d+)(\.(gz|zst))?$/;
const LISTED_BY_0_3 = /[._-]\d{4}-\d\d-\d\d([T._-]\d+)*(\.log)?(\.(gz|zst))?$/;
const SHOWN_NAMES = 3;
/** Tells an archive from a later file with the same header, if that fills their fingerprints. */
const LONG_BYTES = 2 ** 18;

/**
 * Recognizes archives: rotated files that the options do not select, and that existed before the
 * source's first start. They are not read. Other rotated files were a log at some later time.
 */
export class LogArchives {
  readonly #disk: InputDisk;
  readonly #listing: FileListing;
  readonly #context: SourceContext;
  readonly #stored: ArchiveList | undefined;
  readonly #checksums = new Map<string, Set<number>>();
  readonly #longer: Map<number, readonly number[]>;
  /** By log, the creation time of its newest rotated file that has a stored position. */
  readonly #rotatedAtMs = new Map<string, number>();
  readonly #listedAtMs: number;
  #isListed: boolean;
  /** The list that the checkpoints have, or will get. */
  #current: ArchiveList | undefined;

  constructor(disk: InputDisk, listing: FileListing, clock: Clock, context: SourceContext) {
    this.#disk = disk;
    this.#listing = listing;
    this.#context = context;
    this.#stored = context.positions.get(ARCHIVES_SPLIT) as ArchiveList | undefined;
    this.#listedAtMs = this.#stored?.listedAtMs ?? clock.wallTime();
    this.#current = this.#stored;
    this.#longer = new Map(this.#stored?.longer);
    this.#isListed = this.#stored?.isSingleFile !== undefined;
    for (const [log, checksums] of this.#stored?.logs ?? []) this.#add(log, checksums);
    for (const [name, position] of context.positions) {
      const { archives, rotatedFrom, createdAtMs } = Object(position) as FilePosition;
      if (archives) this.#add(name, archives);
      if (rotatedFrom && createdAtMs && createdAtMs > (this.#rotatedAtMs.get(rotatedFrom) ?? 0))
        this.#rotatedAtMs.set(rotatedFrom, createdAtMs);
    }
  }

  /** Records the archives in the first listing, and warns of all that the source leaves out. */
  async listOnce(listed: ReadonlyMap<string, ListedFile>): Promise<void> {
    if (this.#isListed) return;
    this.#isListed = true;
    const archives: string[] = [];
    for (const file of listed.values()) {
      const { name, logs, isSelected } = file;
      if (isSelected && isLogName(name)) this.#add(name, []);
      if (isSelected || logs.length === 0 || this.#wasListed(file) || this.#wasLog(file, listed))
        continue;
      const fingerprint = await withFile(this.#disk, this.#listing.path(name), (opened) =>
        this.#inspect(opened),
      ).catch((error: unknown) => {
        if (!(error instanceof FileSystemError)) throw error;
      });
      if (!fingerprint || fingerprint.size === 0) continue;
      for (const log of logs) this.#add(log, [fingerprint.checksum]);
      if (logs.some((log) => listed.has(log))) archives.push(name);
    }
    if (this.#context.subtask > 0) return;
    if (!this.#listing.isSingleFile && this.#context.positions.size === 0)
      this.#warn(archives, "were rotated before its first run", "select them with matches");
    const directories = await this.#listing.skippedDirectories();
    this.#warn(directories, "are subdirectories", "set recursive to true; false silences this");
    this.#warn(this.#listing.danglingLinks, "are links without a target", "restore their targets");
  }

  /** Returns the list if it has changed, and if this subtask has to store it. */
  takeUnstored(): ArchiveList | undefined {
    const { isSingleFile, hasFoundFiles: isFound } = this.#listing;
    const facts = { isSingleFile, hasFoundFiles: isFound };
    const keys = Object.keys(facts) as (keyof typeof facts)[];
    const isStored = keys.every((key) => this.#current?.[key] === facts[key]);
    if (isStored || this.#context.subtask > 0) return undefined;
    const logs = [...this.#checksums].map(([log, checksums]) => [log, [...checksums]] as const);
    const lists = { logs, longer: [...this.#longer] };
    this.#current = { ...this.#stored, listedAtMs: this.#listedAtMs, ...lists, ...facts };
    return this.#current;
  }

  /** Whether a file was last written before the first start. A mirror's new files can look so. */
  isOld({ modifiedAtMs = Infinity }: Entry): boolean {
    return modifiedAtMs < this.#listedAtMs - MAX_CLOCK_SKEW_MS;
  }

  /** Whether a file that the options do not select is an archive. */
  async has(
    { logs, entry }: ListedFile,
    file: InputFile,
    { checksum }: Fingerprint,
  ): Promise<boolean> {
    const lists = logs.flatMap((log) => this.#checksums.get(log) ?? []);
    // Without a list, the log was selected, mounted or moved here since the first start.
    if (lists.length === 0) return logs.length > 0 && this.isOld(entry);
    if (!lists.some((checksums) => checksums.has(checksum))) return false;
    const longer = this.#longer.get(checksum);
    if (!longer) return true;
    // A file that is still being compressed is inspected again when it changes.
    const long = await unlessCorrupt(checksumOfStart(file, LONG_BYTES));
    return long === undefined || longer.includes(long);
  }

  /** Takes the fingerprint of an archive. After an upgrade, unlisted archives may have the same one. */
  async #inspect(file: InputFile): Promise<Fingerprint> {
    const fingerprint = await Fingerprint.of(file);
    if (fingerprint.isShorterThan(SUM_BYTES) || this.#context.positions.size > 0)
      return fingerprint;
    const { checksum } = fingerprint;
    const long = await unlessCorrupt(checksumOfStart(file, LONG_BYTES));
    if (long !== undefined)
      this.#longer.set(checksum, [...(this.#longer.get(checksum) ?? []), long]);
    return fingerprint;
  }

  /** Whether an earlier version would have listed the file, had it existed at the first start. */
  #wasListed({ name, logs }: ListedFile): boolean {
    return logs.some((log) => {
      if (posix.dirname(log) !== posix.dirname(name)) return false;
      const { archives, hasDatedArchives } = Object(
        this.#context.positions.get(log),
      ) as FilePosition;
      if (!LISTED_BY_0_3.test(name))
        return LISTED_BY_0_2.test(name) && Boolean(this.#stored ?? archives);
      return !name.includes("__") && Boolean(this.#stored ?? hasDatedArchives);
    });
  }

  /** Whether a file was written after an earlier version last saw its log. */
  #wasLog({ entry, logs }: ListedFile, listed: ReadonlyMap<string, ListedFile>): boolean {
    return logs.some((log) => {
      const position = this.#context.positions.get(log) as FilePosition | undefined;
      // Without a position, the log may have been created since the last run.
      if (!position)
        return (entry.modifiedAtMs ?? -Infinity) > (this.#stored?.listedAtMs ?? Infinity);
      const successor = listed.get(log)?.entry;
      const isReplaced = !successor || isSameFile(successor, position) === false;
      const sinceMs = isReplaced ? position.createdAtMs : this.#rotatedAtMs.get(log);
      return (entry.modifiedAtMs ?? -Infinity) >= (sinceMs ?? Infinity);
    });
  }

  #warn(names: readonly string[], reason: string, remedy: string): void {
    if (names.length === 0) return;
    const more = names.length > SHOWN_NAMES ? ` and ${names.length - SHOWN_NAMES} more` : "";
    emitWarning(
      "QUORATE_STREAM_INPUT_FILES",
      `the source ${this.#context.id} skips entries that ${reason}: ` +
        `${names.slice(0, SHOWN_NAMES).join(", ")}${more}. To read them, ${remedy}`,
      { source: this.#context.id },
    );
  }

  #add(log: string, checksums: readonly number[]): void {
    const all = this.#checksums.getOrInsert(log, new Set());
    for (const checksum of checksums) all.add(checksum);
  }
}
