import { basename, dirname, isAbsolute, posix, relative, resolve, sep } from "node:path";
import { isHiddenFileName } from "@quorate/records/internal";
import { FileSystemError } from "@quorate/runtime";
import type { SourceContext } from "../../graph/connector.ts";
import { keyGroup } from "../../core/state/key-groups.ts";
import { StreamError } from "../../base/stream-error.ts";
import type { FilePosition } from "./file-identity.ts";
import type { FilesSourceSettings } from "./files-source.ts";
import type { Entry, InputDisk } from "./input-disk.ts";
import { isUncommitted } from "./rolled-files.ts";

/** Suffixes that common tools give a file until it is complete. */
const UPLOAD_SUFFIX = /\.(te?mp|part(ial)?|filepart|inprogress|crdownload|_COPYING_)$/i;

type ListingOptions = Pick<FilesSourceSettings<unknown>, "directory" | "matches" | "recursive">;

/** The files that a MapReduce job writes next to its results. */
const JOB_FILES: ReadonlySet<string> = new Set(["_SUCCESS", "_bad-records.jsonl"]);

/** Finds the files that one subtask reads. Names are relative to the directory, with slashes. */
export class FileListing {
  /** Number of names that the last listing selected, including those of other subtasks. */
  selected = 0;
  readonly #disk: InputDisk;
  readonly #options: ListingOptions;
  readonly #context: SourceContext;
  #directory: string;
  /** The file's name if `directory` is a single file. */
  #only: string | undefined;
  #isFirst = true;
  #skippedLinks = new Set<string>();
  /** The IDs of the directories in the last listing, by name. The top one is named ".". */
  readonly #directoryIds = new Map<string, string>();
  /** The directories in which the last listing selected a name. */
  #populated = new Set<string>();
  /** The names that the last listing selected. */
  #wanted = new Set<string>();
  /** All names of the last listing. */
  #all: readonly string[] = [];

  constructor(disk: InputDisk, options: ListingOptions, context: SourceContext) {
    this.#disk = disk;
    this.#options = options;
    this.#context = context;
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

  /** Whether the last listing left this symbolic link out, because its target is read. */
  isSkippedLink(name: string): boolean {
    return this.#skippedLinks.has(name);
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
    if (directoryId === undefined) return this.#populated.has(posix.dirname(name));
    return directoryId === this.directoryIdOf(name);
  }

  /** Whether the options select this file. */
  async isWanted(name: string): Promise<boolean> {
    return this.#only === undefined ? isSelected(this.#options, name) : name === this.#only;
  }

  /** Whether this subtask reads the file. Renaming a log or an upload does not change that. */
  isOurs(name: string): boolean {
    return (
      keyGroup(logOf(name.replace(UPLOAD_SUFFIX, "")), this.#context.subtasks) ===
      this.#context.subtask
    );
  }

  /**
   * Lists this subtask's wanted files, and the files that a wanted or `known` log may have been
   * rotated to.
   *
   * @throws {StreamError} `invalid-option` if the directory does not exist.
   */
  async list(
    known: ReadonlyMap<string, { readonly position: FilePosition }>,
  ): Promise<ReadonlyMap<string, Entry>> {
    if (this.#isFirst) await this.#resolveDirectory();
    this.#isFirst = false;
    const top = await this.#disk.list(this.#directory);
    if (!top) throw this.#notFound();
    const [topEntry] = await this.#disk.stat([this.#directory]);
    this.#directoryIds.clear();
    if (topEntry) this.#directoryIds.set(".", topEntry.id);
    const isRecursive = this.#options.recursive !== false && this.#only === undefined;
    const all = isRecursive
      ? await this.#withDescendants("", top, new Set([topEntry?.id ?? ""]))
      : top;
    const wanted = new Set<string>();
    for (const name of all) if (await this.isWanted(name)) wanted.add(name);
    this.selected = wanted.size;
    this.#wanted = wanted;
    this.#all = all;
    this.#populated = new Set([...wanted].map((name) => posix.dirname(name)));
    const homes = [...known].map(([name, { position }]) => homeOf(name, position));
    const logs = new Set([...homes, ...wanted].map(logOf));
    // A log may have been created and rotated since the last listing. A subdirectory without
    // selected files is left out, because its files may be those of other subtasks' logs.
    for (const name of await this.unselectedRotations()) {
      const directory = posix.dirname(name);
      if (directory === "." || this.#populated.has(directory)) logs.add(logOf(name));
    }
    const names = new Set(
      all.filter((name) => known.has(name) || (logs.has(logOf(name)) && this.isOurs(name))),
    );
    for (const [name, { position }] of known) if (homeOf(name, position) !== name) names.add(name);
    const files = await this.#entries([...names], "file");
    this.#skippedLinks = new Set();
    for (const [name, { target }] of files) {
      if (target === undefined || !wanted.has(posix.join(posix.dirname(name), target))) continue;
      this.#skippedLinks.add(name);
      files.delete(name);
    }
    return files;
  }

  /** Returns the names like `app.log` that the last listing selected. */
  selectedLogs(): readonly string[] {
    return [...this.#wanted].filter((name) => name === logOf(name) && isNamedAsLog(name));
  }

  /** Returns the unselected names of the last listing whose log would be selected. */
  async unselectedRotations(): Promise<readonly string[]> {
    const names: string[] = [];
    for (const name of this.isSelective ? this.#all : []) {
      if (this.#wanted.has(name) || name === logOf(name)) continue;
      if (await this.isWanted(logOf(name))) names.push(name);
    }
    return names;
  }

  /**
   * Returns the unselected files that are next to one of `names`, and those of the same logs one
   * directory below, where logrotate's `olddir` puts them.
   */
  async unselectedNear(names: readonly string[]): Promise<ReadonlyMap<string, Entry>> {
    const directories = new Set(names.map((name) => posix.dirname(name)));
    const logs = new Set(names.map((name) => logOf(posix.basename(name))));
    const siblings = this.#all.filter((name) => directories.has(posix.dirname(name)));
    const near = siblings.filter((name) => !this.#wanted.has(name));
    const visible = siblings.filter((name) => !isHiddenFileName(posix.basename(name)));
    const below = names.some(isNamedAsLog)
      ? (await this.#entries(visible, "directory")).keys()
      : [];
    const unlisted = [...directories].filter((name) => !this.#directoryIds.has(name));
    for (const directory of [...below, ...unlisted]) {
      const inside = await this.#disk.list(this.path(directory)).catch((error: unknown) => {
        // The options do not select this directory, so it need not be readable.
        if (!(error instanceof FileSystemError)) throw error;
      });
      for (const child of inside ?? []) {
        const name = posix.join(directory, child);
        if (logs.has(logOf(child)) && !this.#wanted.has(name)) near.push(name);
      }
    }
    return this.#entries(near, "file");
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
    if (!entry && !this.#context.positions.has(basename(directory))) throw this.#notFound();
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

  /** @param visited IDs of the directories entered so far, because links can form cycles. */
  async #withDescendants(
    prefix: string,
    children: readonly string[],
    visited: Set<string>,
  ): Promise<readonly string[]> {
    const names = children.map((name) => prefix + name);
    const visible = children
      .filter((name) => isEntered(this.#options, name))
      .map((name) => prefix + name);
    for (const [name, { id }] of await this.#entries(visible, "directory")) {
      if (visited.has(id)) continue;
      visited.add(id);
      const inside = await this.#disk.list(this.path(name));
      if (!inside) continue;
      this.#directoryIds.set(name, id);
      for (const path of await this.#withDescendants(`${name}/`, inside, visited)) names.push(path);
    }
    return names;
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
  return (recursive ?? /^[^=]+=/.test(directory)) && !isHiddenFileName(directory);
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

/** A date such as `2024-01-31`, with an optional time or number, at the end or before `.log`. */
const LONG_DATE = /[._-]\d{4}-\d\d-\d\d([T._-]\d+)*(?=(\.log)?(\.(gz|zst))?$)/;

/** Whether this is a name like `app.log`, or that of one of its rotated files. */
export function isNamedAsLog(name: string): boolean {
  return logOf(name).endsWith(".log");
}

/** Returns `app.log` for itself, `app.log.1`, `app.log-20240131.gz` and `app-2024-01-31.log`. */
export function logOf(name: string): string {
  return name.replace(LONG_DATE, "").replace(/([.-]\d{8}|\.\d+)?(\.(gz|zst))?$/, "");
}

/** Whether the name has the number or date of a rotated file, and not only `.gz` or `.zst`. */
export function hasRotationSuffix(name: string): boolean {
  return logOf(name) !== name.replace(/\.(gz|zst)$/, "");
}

/** Returns the name that decides which subtask reads a file: its log's, if it left that directory. */
export function homeOf(name: string, { rotatedFrom = name }: FilePosition): string {
  return posix.dirname(rotatedFrom) === posix.dirname(name) ? name : rotatedFrom;
}

export function hasLongDate(name: string): boolean {
  return LONG_DATE.test(name);
}
