import { basename, dirname, isAbsolute, posix, relative, resolve, sep } from "node:path";
import { isHiddenFileName, type Link, withoutRepeatedLinks } from "@quorate/records/internal";
import { FileSystemError } from "@quorate/runtime";
import { StreamError } from "../../base/stream-error.ts";
import { isLog, type KnownFile } from "./file-identity.ts";
import type { FilesSourceSettings } from "./files-source.ts";
import type { Entry, InputDisk } from "./input-disk.ts";
import { earlierNames, isLogName, isNumbered, namesAbove } from "./log-names.ts";
import { isUncommitted } from "./rolled-files.ts";

type ListingOptions = Pick<FilesSourceSettings<unknown>, "directory" | "matches" | "recursive">;

/** The files that a MapReduce job writes next to its results. */
const JOB_FILES: ReadonlySet<string> = new Set(["_SUCCESS", "_bad-records.jsonl"]);

/** The subdirectories that are read by default, such as `day=2026-03-02`. */
const PARTITION = /^[^=]+=/;
/** A date or a part of one: `2026-03-02`, `2026`, `03`. */
const DATED = /^[\d-]+$/;
/** Year, month, day, hour and minute. It also ends a cycle of links. */
const MAX_DATED_DEPTH = 5;

export interface ListedFile {
  readonly name: string;
  readonly entry: Entry;
  readonly isSelected: boolean;
  /** The selected logs that the file is named after. They need not exist. */
  readonly logs: readonly string[];
}

/** Finds the files of a source. Names are relative to the directory, with slashes. */
export class FileListing {
  /** Number of names that the last listing selected. */
  selected = 0;
  /** See `ArchiveList.hasFoundFiles`. */
  hasFoundFiles = false;
  readonly #disk: InputDisk;
  readonly #options: ListingOptions;
  /** Whether an earlier run found that `directory` is a single file. */
  readonly #wasSingleFile: boolean;
  #directory: string;
  /** The file's name if `directory` is a single file. */
  #only: string | undefined;
  #isFirst = true;
  #skippedLinks = new Set<string>();
  /** The IDs of the directories in the last listing, by name. The top one is named ".". */
  readonly #directoryIds = new Map<string, string>();
  /** The names that the last listing selected. */
  #wanted = new Set<string>();
  /** The names of the last listing that are not selected. */
  unselected: readonly string[] = [];
  /** The visible symbolic links of the last listing that have no target. */
  #dangling: string[] = [];
  /** The visible subdirectories that the options do not select. */
  #others: string[] = [];

  constructor(disk: InputDisk, options: ListingOptions, wasSingleFile: boolean) {
    this.#disk = disk;
    this.#options = options;
    this.#wasSingleFile = wasSingleFile;
    this.#directory = options.directory;
  }

  path(name: string): string {
    return `${this.#directory}/${name}`;
  }

  get isSingleFile(): boolean {
    return this.#only !== undefined;
  }

  /** Whether the options can select a log without its rotated files. */
  get isSelective(): boolean {
    return this.#only !== undefined || this.#options.matches !== undefined;
  }

  /** Whether the last listing left this link out, because its file is read under another name. */
  isSkippedLink(name: string): boolean {
    return this.#skippedLinks.has(name);
  }

  /** The selected links of the last listing that have no target, as on a volume that is not mounted. */
  get danglingLinks(): readonly string[] {
    return this.#dangling.filter((name) => this.#wanted.has(name));
  }

  directoryIdOf(name: string): string | undefined {
    return this.#directoryIds.get(posix.dirname(name));
  }

  /**
   * Whether a file that is missing from the last listing was deleted. Its directory must still be
   * the one in which it was seen (`directoryId`), because a different one may be a mount point
   * without its volume. If that ID is unknown, the directory must contain other selected files. A
   * name that is still selected was not deleted: it is a link whose target is missing.
   */
  showsDeleted(name: string, directoryId: string | undefined): boolean {
    if (this.#wanted.has(name)) return false;
    if (directoryId !== undefined) return directoryId === this.directoryIdOf(name);
    return this.#wanted.values().some((other) => posix.dirname(other) === posix.dirname(name));
  }

  /** Whether the options select this file. */
  async isWanted(name: string): Promise<boolean> {
    if (this.#only !== undefined) return name === this.#only;
    const directories = name.split("/").slice(0, -1);
    const isBelow = directories.every((directory) => isEntered(this.#options, directory));
    return isBelow && isSelected(this.#options, name);
  }

  /**
   * Lists the selected files, the `known` ones, and those that are named after a selected log.
   *
   * @param displaced If given, the listing includes the rotated files in unselected subdirectories,
   *   and every file that one of these may have been renamed to.
   * @throws {StreamError} `invalid-option` if the directory does not exist, or needs `recursive`.
   */
  async list(
    known: readonly KnownFile[],
    displaced?: readonly KnownFile[],
  ): Promise<ReadonlyMap<string, ListedFile>> {
    if (this.#isFirst) await this.#resolveDirectory();
    this.#isFirst = false;
    const [top] = await this.#disk.stat([this.#directory]);
    if (!top) throw this.#notFound();
    const names = await this.#select(top.id);
    this.hasFoundFiles ||= this.#wanted.values().some((name) => !this.#directoryIds.has(name));
    if (!this.hasFoundFiles) await this.#checkDatedDirectories();
    const knownNames = new Set(known.map(({ name }) => name));
    const followed = new Set([
      ...this.#wanted,
      ...known.map((file) => file.position.rotatedFrom ?? file.name),
    ]);
    const logs = new Set(known.filter(isLog).map((file) => file.position.rotatedFrom ?? file.name));
    const below = displaced ? await this.#namesBelow() : [];
    const existing = new Set([...names, ...below]);
    this.unselected = [...existing.difference(this.#wanted)];
    const near = new Set(displaced?.map(({ name }) => posix.dirname(name)));
    // A log may be in `olddir`. A replaced file in `done` keeps its position from its successor.
    const moved = displaced?.filter((file) => isLog(file) || this.#wanted.has(file.name));
    const parents = new Set(moved?.map(({ name }) => posix.dirname(name)));
    for (const other of this.#others) if (parents.has(posix.dirname(other))) near.add(other);
    const sinceMs = (displaced ?? []).reduce(
      (ms, { position }) => Math.min(ms, position.createdAtMs ?? -Infinity),
      Infinity,
    );
    // A known file can be created again between the listing of its directory and its `stat`.
    const selected = new Set(this.#wanted);
    for (const name of knownNames.difference(existing))
      if (await this.isWanted(name)) selected.add(name);
    const candidates = new Map<string, readonly string[]>();
    for (const name of existing.union(knownNames)) {
      const own = await this.#logsOf(name, existing, followed, logs);
      const isRelated = this.#wanted.has(name) || knownNames.has(name) || own.length > 0;
      if (isRelated || near.has(posix.dirname(name))) candidates.set(name, own);
    }
    const files = [...(await this.#entries([...candidates.keys()], "file"))]
      .map(([name, entry]) => ({
        name,
        entry,
        isSelected: selected.has(name),
        logs: candidates.get(name)!,
      }))
      .filter(
        (file) =>
          file.isSelected ||
          knownNames.has(file.name) ||
          file.logs.length > 0 ||
          (file.entry.modifiedAtMs ?? Infinity) >= sinceMs,
      );
    return new Map((await this.#withoutLinks(files, knownNames)).map((file) => [file.name, file]));
  }

  /** Returns the subdirectories that are left out by default, and are dated or have matching entries. */
  async skippedDirectories(): Promise<readonly string[]> {
    if (this.#options.recursive !== undefined || this.#only !== undefined) return [];
    const skipped = new Set(this.#others.filter((name) => DATED.test(posix.basename(name))));
    for (const name of await this.#namesBelow())
      if (await isSelected(this.#options, name)) skipped.add(posix.dirname(name));
    return [...skipped];
  }

  /** Dated subdirectories may hold the input, or an archive into which read files were moved. */
  async #checkDatedDirectories(): Promise<void> {
    if (this.#options.recursive !== undefined || this.#only !== undefined) return;
    for (const name of this.#others) {
      if (!DATED.test(posix.basename(name)) || !(await this.#hasDatedFiles(name, 1))) continue;
      throw new StreamError(
        "invalid-option",
        `${resolve(this.#directory)} has files only in subdirectories such as ${name}. ` +
          "Set recursive: true to read them, or recursive: false if they are not input",
      );
    }
  }

  /** Whether a file was written in the directory or below it. Moving a file changes its status later. */
  async #hasDatedFiles(directory: string, depth: number): Promise<boolean> {
    const children = (await this.#disk.list(this.path(directory))) ?? [];
    const names = children.map((name) => `${directory}/${name}`);
    for (const [name, entry] of await this.#entries(names, "file"))
      if (entry.changedAtMs === entry.modifiedAtMs && (await isSelected(this.#options, name)))
        return true;
    if (depth === MAX_DATED_DEPTH) return false;
    const dated = names.filter((name) => DATED.test(posix.basename(name)));
    for (const name of (await this.#entries(dated, "directory")).keys())
      if (await this.#hasDatedFiles(name, depth + 1)) return true;
    return false;
  }

  /** Returns the names in the selected directories, and records which of them are selected. */
  async #select(topId: string): Promise<readonly string[]> {
    this.#directoryIds.clear();
    this.#others = [];
    this.#dangling = [];
    const names = await this.#walk(".", topId, new Set());
    this.#wanted = new Set();
    for (const name of names) if (await this.isWanted(name)) this.#wanted.add(name);
    this.selected = this.#wanted.size;
    return names;
  }

  /**
   * @param followed The names that are selected or were read.
   * @param grown The names of the files that are known to be logs.
   */
  async #logsOf(
    name: string,
    existing: ReadonlySet<string>,
    followed: ReadonlySet<string>,
    grown: ReadonlySet<string>,
  ): Promise<readonly string[]> {
    const earlier = earlierNames(name);
    // A subdirectory that has such a log holds that log's own rotations.
    const hasOwnLog = earlier.some((log) => existing.has(log) && earlierNames(log).length === 0);
    const above = namesAbove(name).filter(
      (log) =>
        followed.has(log) &&
        !hasOwnLog &&
        !(this.#wanted.has(name) && posix.basename(log) === posix.basename(name)),
    );
    const logs: string[] = [];
    for (const log of [...earlier, ...above]) {
      const isRotation = isLogName(log) || grown.has(log) || isNumbered(name, log);
      if (isRotation && (await this.isWanted(log))) logs.push(log);
    }
    return logs.toSorted((a, b) => Number(followed.has(b)) - Number(followed.has(a)));
  }

  /** Leaves out each link whose file is read under another name, and unselected symbolic links. */
  async #withoutLinks(
    files: readonly ListedFile[],
    known: ReadonlySet<string>,
  ): Promise<readonly ListedFile[]> {
    const linked = files.filter(({ entry }) => entry.target !== undefined || entry.isLinked);
    const links: Link[] = [];
    for (const file of linked.length > 0 ? files : []) {
      const { name, entry } = file;
      const target = entry.target && posix.join(posix.dirname(name), entry.target);
      if (!file.isSelected && (target || !entry.isLinked)) continue;
      // A target that is being rotated may be missing from the listing.
      if (target && (await this.isWanted(target))) continue;
      const rank = 2 * Number(file.isSelected) + Number(known.has(name));
      links.push({ path: name, id: entry.id, isSymbolic: target !== undefined, rank });
    }
    const distinct = new Set(withoutRepeatedLinks(links).map(({ path }) => path));
    this.#skippedLinks = new Set(linked.map(({ name }) => name)).difference(distinct);
    return files.filter(({ name }) => !this.#skippedLinks.has(name));
  }

  /** Returns the entries of the unselected subdirectories, where logrotate's `olddir` may be. */
  async #namesBelow(): Promise<readonly string[]> {
    const names: string[][] = [];
    for (const directory of this.#others) {
      const inside = await this.#disk.list(this.path(directory)).catch((error: unknown) => {
        // The options do not select this directory, so it need not be readable.
        if (!(error instanceof FileSystemError)) throw error;
      });
      names.push((inside ?? []).map((name) => `${directory}/${name}`));
    }
    return names.flat();
  }

  async #resolveDirectory(): Promise<void> {
    const { directory } = this.#options;
    const [entry] = await this.#disk.stat([directory]);
    if (entry?.kind === "directory") return;
    if (entry?.kind === "other") {
      const message = `${directory} is not a directory or a regular file. Read a pipe with linesSource`;
      throw new StreamError("invalid-option", message);
    }
    // A single log is missing if it was rotated and has not been written since.
    if (!entry && !this.#wasSingleFile) throw this.#notFound();
    this.#only = basename(directory);
    this.#directory = dirname(directory);
  }

  #notFound(): StreamError {
    const { directory } = this.#options;
    const advice = /[*?]/.test(directory)
      ? "Patterns are not expanded; pass the directory, and select files with the matches option"
      : "Create it, or correct the directory option";
    return new StreamError("invalid-option", `${resolve(directory)} does not exist. ${advice}`);
  }

  /**
   * Returns the names in a directory and in its selected subdirectories.
   *
   * @param visited IDs of the directories entered so far, because links can form cycles.
   */
  async #walk(directory: string, id: string, visited: Set<string>): Promise<readonly string[]> {
    if (visited.has(id)) return [];
    visited.add(id);
    const [path, prefix] =
      directory === "." ? [this.#directory, ""] : [this.path(directory), `${directory}/`];
    const children = await this.#disk.list(path);
    if (!children) return [];
    this.#directoryIds.set(directory, id);
    const names = [children.map((name) => prefix + name) as readonly string[]];
    const visible = (await this.#disk.subdirectories(path))
      .filter((name) => !isHiddenFileName(name))
      .map((name) => prefix + name);
    const entries = await this.#disk.stat(visible.map((name) => this.path(name)));
    for (const [at, name] of visible.entries()) {
      const entry = entries[at];
      if (!entry) this.#dangling.push(name);
      if (entry?.kind !== "directory") continue;
      if (this.#only === undefined && isEntered(this.#options, posix.basename(name))) {
        names.push(await this.#walk(name, entry.id, visited));
      } else {
        this.#others.push(name);
        this.#directoryIds.set(name, entry.id);
      }
    }
    return names.flat();
  }

  async #entries(names: readonly string[], kind: Entry["kind"]): Promise<Map<string, Entry>> {
    const entries = await this.#disk.stat(names.map((name) => this.path(name)));
    const found = new Map<string, Entry>();
    for (const [at, name] of names.entries()) {
      const entry = entries[at];
      if (entry?.kind === kind) found.set(name, entry);
    }
    return found;
  }
}

/** Whether a source with these options would read a file at `path`. Ignores symbolic links. */
export async function wouldRead(options: ListingOptions, path: string): Promise<boolean> {
  const name = relative(options.directory, path);
  const parts = name.split(sep);
  const isBelow = parts.slice(0, -1).every((part) => isEntered(options, part));
  return isBelow && !isAbsolute(name) && isSelected(options, parts.join("/"));
}

function isEntered({ recursive }: ListingOptions, directory: string): boolean {
  return (recursive ?? PARTITION.test(directory)) && !isHiddenFileName(directory);
}

async function isSelected({ matches }: ListingOptions, name: string): Promise<boolean> {
  const start = name.lastIndexOf("/") + 1;
  const fileName = name.slice(start);
  if (!matches) return !isHiddenFileName(fileName);
  if (isUncommitted(fileName) || !(await matches(name))) return false;
  // A job file is selected only if `matches` accepts it and rejects it without the underscore. So a
  // test for ".jsonl" does not select `_bad-records.jsonl`, but a test for that name does.
  return !JOB_FILES.has(fileName) || !(await matches(name.slice(0, start) + fileName.slice(1)));
}
