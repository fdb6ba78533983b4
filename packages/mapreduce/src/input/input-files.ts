import { AsyncLocalStorage } from "node:async_hooks";
import { normalize, sep } from "node:path";
import { isHiddenFileName, type Link, withoutRepeatedLinks } from "@quorate/records/internal";
import { FileSystemError } from "@quorate/runtime";
import { GLOBSTAR, Minimatch } from "minimatch";
import type { Disk, FileTree } from "../disk/disk.ts";
import { MapReduceError } from "../mapreduce-error.ts";
import { replacedOutputName, SUCCESS_NAME } from "../result/output-names.ts";
import type { S3Disk } from "../s3/s3-disk.ts";
import { invalidInput } from "./input-error.ts";
import type { ResultMarkers } from "./result-markers.ts";
import { type Storage, storageOf } from "./storage.ts";

/** The path that means standard input. */
export const STANDARD_INPUT = "-";

/**
 * The directories that the running job writes. They are passed as async context, so that an input
 * that wraps another input does not have to forward them.
 */
const ownDirectories = new AsyncLocalStorage<readonly string[]>();

/**
 * Calls `find` and makes every `inputFiles` call within it skip `directories`, so that a job does
 * not read the output of its previous run. A path that points directly at or into one of the
 * directories is still read, which allows a result to be rewritten in place.
 */
export function leavingOut<T>(directories: readonly string[], find: () => T): T {
  return ownDirectories.run(directories, find);
}

/**
 * Expands paths, directories and globs into absolute file paths. The order of `paths` is preserved,
 * and the files of each directory or glob are sorted.
 *
 * Directories are read recursively. Names that start with `_` or `.`, such as `_SUCCESS`, are
 * skipped, so one job's output can be the next job's input. As in Spark, a name such as
 * `_type=order` is a partition and is read. Symbolic links are followed,
 * and each directory and file is read once per path. An interrupted replacement of an output is completed first; see `recoverOutput`.
 *
 * @param s3 The listing of the `s3://` paths.
 * @param results Watches the results of other jobs that the paths reach.
 * @throws {MapReduceError} `invalid-input` if a path is an unsupported URL, is missing or
 *   unreadable, or matches no file.
 */
export function inputFiles(
  local: Disk,
  paths: readonly string[],
  s3?: S3Disk,
  results?: ResultMarkers,
): string[] {
  const disks = { local, s3 };
  return paths.flatMap((path) => {
    if (path === STANDARD_INPUT) return [path];
    const storage = storageOf(path, disks);
    const own = (ownDirectories.getStore() ?? [])
      .filter((directory) => storageOf(directory, disks).scheme === storage.scheme)
      .map((directory) => storage.resolve(directory));
    try {
      storage.prepare?.(path);
      return filesOf(path, { storage, own, results });
    } catch (error) {
      const isDenied = error instanceof FileSystemError && error.code === "not-permitted";
      throw invalidInput(isDenied ? error.path : path, error);
    }
  });
}

interface SearchScope {
  readonly storage: Storage;
  /** The absolute paths of the job's own directories. */
  readonly own: readonly string[];
  readonly results: ResultMarkers | undefined;
}

function filesOf(path: string, scope: SearchScope): string[] {
  const { storage, results } = scope;
  const disk = storage.tree;
  const absolute = storage.resolve(path);
  results?.watchAbove(storage, absolute);
  // An existing path is taken literally, even if it contains glob characters.
  if (disk.isDirectory(absolute)) {
    const search = new FileSearch(scope, absolute);
    if (search.files.length > 0) return search.files;
    // A job that wrote no records may leave only the marker. Its result is empty, not missing.
    if (disk.exists(`${absolute}/${SUCCESS_NAME}`)) return [];
    throw nothingFound(`the directory ${path} has no files to read`, search);
  }
  if (disk.exists(absolute)) return [absolute];
  const segments = path.replaceAll(storage.sep, "/").split("/");
  const firstPattern = segments.findIndex((segment) => GLOB_CHARACTER.test(segment));
  if (firstPattern < 0) {
    // The path is not a pattern and was not found. Opening it throws the storage's own error.
    storage.open(absolute).close();
    return [absolute];
  }
  if (/^!(?!\()/.test(path)) {
    const message = `cannot use the negated pattern ${path}; exclude files within one glob, such as !(old*).csv`;
    throw new MapReduceError("invalid-input", message);
  }
  // Existing leading directories, such as `orders (1)`, are taken literally too.
  const base = segments.splice(0, firstPattern).map((segment) => `${segment}/`);
  let directory = storage.resolve(base.join("")); // `C:` alone is not the root of the drive
  while (segments.length > 1 && disk.isDirectory(storage.resolve(`${directory}/${segments[0]}`))) {
    directory = storage.resolve(`${directory}/${segments.shift()}`);
  }
  const glob = new Minimatch(segments.join("/"), { nocomment: true, nonegate: true });
  // The search only descends, so it would miss the files of such an alternative.
  if (glob.globParts.some(([first]) => ["", ".", ".."].includes(first!))) {
    const message = `an alternative in ${path} starts with /, ./ or ../; pass each alternative as its own path, in an array`;
    throw new MapReduceError("invalid-input", message);
  }
  const search = new FileSearch(scope, directory, glob);
  if (search.files.length > 0) return search.files;
  const where = storage.scheme === "local" ? ", which is relative to the working directory" : "";
  throw nothingFound(`no file matches ${path}; check the pattern${where}`, search);
}

function nothingFound(message: string, { skippedOwnFiles }: FileSearch): MapReduceError {
  const own = skippedOwnFiles ? ", and so are the job's own output files" : "";
  const note = `(names that start with _ or . are skipped${own})`;
  return new MapReduceError("invalid-input", `${message} ${note}`);
}

const GLOB_CHARACTER = /[*?[{(\\]|^!/;

/** The directories whose paths end with their separator. In S3, a last slash is part of the name. */
const ROOT = /^(dfs:)?\/$/;

/** Collects the files below a directory, optionally filtered by a glob. */
class FileSearch {
  readonly files: string[];
  /** Whether a path was skipped because the job itself writes it. */
  skippedOwnFiles = false;
  readonly #scope: SearchScope;
  readonly #disk: FileTree;
  readonly #glob: Minimatch | undefined;
  /** Length of the prefix to remove to make a path relative to the directory. */
  readonly #start: number;
  /** Real paths of the job's own directories, except those that contain the searched directory. */
  readonly #own: readonly string[];
  /**
   * The real paths of the directories to skip, which symbolic links can reach repeatedly. A glob may
   * match under only one of a directory's names, so it skips only those that it is inside of.
   */
  readonly #entered = new Set<string>();
  /** The files, by their directory's real path and their name, to omit duplicates. */
  readonly #found = new Map<string, Link>();

  constructor(scope: SearchScope, directory: string, glob?: Minimatch) {
    const disk = scope.storage.tree;
    this.#scope = scope;
    this.#disk = disk;
    this.#glob = glob;
    this.#start = ROOT.test(directory) ? directory.length : directory.length + 1;
    const real = this.#realPath(directory);
    this.#own = scope.own
      .filter((path) => disk.exists(path))
      .map((path) => this.#realPath(path))
      .filter((path) => !isWithin(real, path));
    this.#enter(directory);
    this.files = withoutRepeatedLinks([...this.#found.values()]).map(({ path }) => path);
  }

  #enter(directory: string): void {
    const real = this.#realPath(directory);
    if (this.#entered.has(real) || this.#isOwn(real)) return;
    this.#entered.add(real);
    for (const name of this.#list(directory)) {
      if (isHiddenFileName(name)) continue;
      this.#visit(`${directory.replace(ROOT, "$1")}/${name}`, name, real);
    }
    if (this.#glob) this.#entered.delete(real);
  }

  /** Lists a directory without missing a result that another job is replacing. */
  #list(directory: string): readonly string[] {
    const { storage, results } = this.#scope;
    const names = this.#disk.list(directory);
    // A result is absent between the two renames that replace it.
    const absent = names
      .flatMap((name) => replacedOutputName(name) ?? [])
      .filter((name) => !names.includes(name));
    for (const name of absent) storage.prepare?.(`${directory}/${name}`);
    const isNewResult = names.includes(SUCCESS_NAME) && results?.watch(storage, directory);
    return isNewResult || absent.length > 0 ? this.#disk.list(directory) : names;
  }

  /** @param directory The real path of the entry's parent. */
  #visit(path: string, name: string, directory: string): void {
    const relative = path.slice(this.#start);
    const isWanted = this.#glob?.match(relative) ?? true;
    const mayContainMatches = !this.#glob || mayMatchBelow(this.#glob, relative.split("/"));
    // Do not access entries that the pattern cannot match.
    if (!isWanted && !mayContainMatches) return;
    if (this.#disk.isDirectory(path)) {
      if (mayContainMatches) this.#enter(path);
      return;
    }
    if (isWanted) this.#addFile(path, normalize(`${directory}/${name}`));
  }

  /** @param entry The real path of the file's directory, joined with its name. */
  #addFile(path: string, entry: string): void {
    if (this.#found.has(entry)) return;
    const link = this.#disk.linkStatus?.(path);
    if (link?.kind === "stale") return;
    const real = link?.kind === "direct" ? entry : this.#realPath(path);
    if (this.#isOwn(real)) return;
    const isSymbolic = real !== entry && normalize(real) !== entry;
    this.#found.set(entry, { path, id: link?.hardLinkId ?? real, isSymbolic });
  }

  #isOwn(real: string): boolean {
    const isOwn = this.#own.some((own) => isWithin(real, own));
    this.skippedOwnFiles ||= isOwn;
    return isOwn;
  }

  /** Returns a missing path unchanged, so that opening it reports the error. */
  #realPath(path: string): string {
    return this.#disk.realPath && this.#disk.exists(path) ? this.#disk.realPath(path) : path;
  }
}

function isWithin(path: string, directory: string): boolean {
  const ends = ["/", sep];
  const isRoot = ends.includes(directory.at(-1)!);
  return (
    path === directory ||
    (path.startsWith(directory) && (isRoot || ends.includes(path[directory.length]!)))
  );
}

/** `glob.set` has the segments of each alternative in braces. */
function mayMatchBelow(glob: Minimatch, directory: string[]): boolean {
  return glob.set.some((segments) => {
    for (const [depth, segment] of segments.entries()) {
      const name = directory[depth];
      if (name === undefined || segment === GLOBSTAR) return true;
      if (typeof segment === "string" ? segment !== name : !segment.test(name)) return false;
    }
    return false;
  });
}
