import { AsyncLocalStorage } from "node:async_hooks";
import { sep } from "node:path";
import { isHiddenFileName } from "@quorate/records/internal";
import { FileSystemError } from "@quorate/runtime";
import picomatch from "picomatch";
import type { Disk, FileTree } from "../disk/disk.ts";
import { MapReduceError } from "../mapreduce-error.ts";
import { SUCCESS_NAME } from "../output/output-names.ts";
import type { S3Disk } from "../s3/s3-disk.ts";
import { invalidInput } from "./input-error.ts";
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
 * `_type=order` is a partition and is read. Symbolic links are followed, and each directory is read
 * once per path. An interrupted replacement of an output is completed first; see `recoverOutput`.
 *
 * @param s3 The listing of the `s3://` paths.
 * @throws {MapReduceError} `invalid-input` if a path is an unsupported URL, is missing or
 *   unreadable, or matches no file.
 */
export function inputFiles(local: Disk, paths: readonly string[], s3?: S3Disk): string[] {
  const disks = { local, s3 };
  return paths.flatMap((path) => {
    if (path === STANDARD_INPUT) return [path];
    const storage = storageOf(path, disks);
    const own = (ownDirectories.getStore() ?? [])
      .filter((directory) => storageOf(directory, disks).scheme === storage.scheme)
      .map((directory) => storage.resolve(directory));
    try {
      storage.prepare?.(path);
      return filesOf(storage, path, own);
    } catch (error) {
      const isDenied = error instanceof FileSystemError && error.code === "not-permitted";
      throw invalidInput(isDenied ? error.path : path, error);
    }
  });
}

/** @param own The absolute paths of the job's own directories. */
function filesOf(storage: Storage, path: string, own: readonly string[]): string[] {
  const disk = storage.tree;
  const absolute = storage.resolve(path);
  // An existing path is taken literally, even if it contains glob characters.
  if (disk.isDirectory(absolute)) {
    const search = new FileSearch(disk, absolute, own);
    if (search.files.length > 0) return search.files;
    // A job that wrote no records may leave only the marker. Its result is empty, not missing.
    if (disk.exists(`${absolute}/${SUCCESS_NAME}`)) return [];
    throw nothingFound(`the directory ${path} has no files to read`, search);
  }
  if (disk.exists(absolute)) return [absolute];
  const { base, glob, negated } = picomatch.scan(path.replaceAll(storage.sep, "/"));
  if (glob === "") {
    // The path is not a pattern and was not found. Opening it throws the storage's own error.
    storage.open(absolute).close();
    return [absolute];
  }
  if (negated) {
    const message = `cannot use the negated pattern ${path}; exclude files within one glob, such as !(old*).csv`;
    throw new MapReduceError("invalid-input", message);
  }
  // Existing leading directories, such as `orders (1)`, are taken literally too.
  const segments = glob.split("/");
  let directory = storage.resolve(base && `${base}/`); // `C:` alone is not the root of the drive
  while (segments.length > 1 && disk.isDirectory(storage.resolve(`${directory}/${segments[0]}`))) {
    directory = storage.resolve(`${directory}/${segments.shift()}`);
  }
  const search = new FileSearch(disk, directory, own, new Glob(segments.join("/")));
  if (search.files.length > 0) return search.files;
  const where = storage.scheme === "local" ? ", which is relative to the working directory" : "";
  throw nothingFound(`no file matches ${path}; check the pattern${where}`, search);
}

function nothingFound(message: string, { skippedOwnFiles }: FileSearch): MapReduceError {
  const own = skippedOwnFiles ? ", and so are the job's own output files" : "";
  const note = `(names that start with _ or . are skipped${own})`;
  return new MapReduceError("invalid-input", `${message} ${note}`);
}

/** The directories whose paths end with their separator. In S3, a last slash is part of the name. */
const ROOT = /^(dfs:)?\/$/;

/** Collects the files below a directory, optionally filtered by a glob. */
class FileSearch {
  readonly files: string[] = [];
  /** Whether a path was skipped because the job itself writes it. */
  skippedOwnFiles = false;
  readonly #disk: FileTree;
  readonly #glob: Glob | undefined;
  /** Length of the prefix to remove to make a path relative to the directory. */
  readonly #start: number;
  /** Real paths of the job's own directories, except those that contain the searched directory. */
  readonly #own: readonly string[];
  /** Visited pairs of real path and glob state. Symbolic links can reach a directory repeatedly. */
  readonly #entered = new Set<string>();
  /** The entries of `files`, each as its directory's real path and its name, to omit duplicates. */
  readonly #found = new Set<string>();

  constructor(disk: FileTree, directory: string, own: readonly string[], glob?: Glob) {
    this.#disk = disk;
    this.#glob = glob;
    this.#start = directory.endsWith("/") ? directory.length : directory.length + 1;
    const real = this.#realPath(directory);
    this.#own = own
      .filter((path) => disk.exists(path))
      .map((path) => this.#realPath(path))
      .filter((path) => !isWithin(real, path));
    this.#enter(directory, glob?.first ?? []);
  }

  #enter(directory: string, steps: readonly number[]): void {
    const real = this.#realPath(directory);
    const entry = `${real}\n${steps.join()}`;
    if (this.#entered.has(entry) || this.#isOwn(real)) return;
    this.#entered.add(entry);
    for (const name of this.#disk.list(directory)) {
      if (isHiddenFileName(name)) continue;
      this.#visit(`${directory.replace(ROOT, "$1")}/${name}`, name, real, steps);
    }
  }

  /**
   * @param directory The real path of the entry's parent.
   * @param steps The glob's state in that parent; see `Glob`.
   */
  #visit(path: string, name: string, directory: string, steps: readonly number[]): void {
    const next = this.#glob?.after(steps, name);
    const isWanted = this.#glob?.matches(path.slice(this.#start)) ?? true;
    // Do not access entries that the pattern cannot match.
    if (!isWanted && next?.length === 0) return;
    if (this.#disk.isDirectory(path)) {
      if (next?.length !== 0) this.#enter(path, next ?? []);
      return;
    }
    const real = `${directory}/${name}`;
    if (!isWanted || this.#found.has(real)) return;
    if (this.#own.length > 0 && this.#isOwn(this.#realPath(path))) return;
    this.#found.add(real);
    this.files.push(path);
  }

  #isOwn(real: string): boolean {
    const isOwn = this.#own.some((own) => isWithin(real, own));
    this.skippedOwnFiles ||= isOwn;
    return isOwn;
  }

  /** Returns a dangling link unchanged, so that opening it reports the error. */
  #realPath(path: string): string {
    return this.#disk.exists(path) ? (this.#disk.realPath?.(path) ?? path) : path;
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

/**
 * Matches one path segment. `deep` is `**`, `any` is a group that contains a slash and so can match
 * at any depth, and `end` follows the last segment.
 */
type Step = ((name: string) => boolean) | "deep" | "any" | "end";

/**
 * A glob that also determines which directories can contain matches. The state of a search is the
 * list of steps that the next path segment may match.
 */
class Glob {
  readonly matches: (path: string) => boolean;
  /** The steps of all brace alternatives, each ending with `end`. A state holds indexes into it. */
  readonly #steps: readonly Step[];
  /** The state in the base directory. */
  readonly first: readonly number[];

  constructor(pattern: string) {
    const matches = picomatch(pattern);
    this.matches = (path) => matches(path);
    const alternatives = expandBraces(pattern).map(stepsOf);
    this.#steps = alternatives.flat();
    const first = new Set<number>();
    let start = 0;
    for (const alternative of alternatives) {
      this.#add(start, first);
      start += alternative.length;
    }
    this.first = [...first];
  }

  /**
   * Returns the state inside the subdirectory `name`, which is empty if nothing there can match.
   */
  after(state: readonly number[], name: string): readonly number[] {
    const next = new Set<number>();
    for (const at of state) {
      const step = this.#steps[at]!;
      if (step === "deep" || step === "any") this.#add(at, next);
      else if (step !== "end" && step(name)) this.#add(at + 1, next);
    }
    return [...next].sort((left, right) => left - right);
  }

  /** Adds a step to a state. `**` also matches zero directories, so the next step is added too. */
  #add(at: number, to: Set<number>): void {
    if (this.#steps[at] === "end") return;
    to.add(at);
    if (this.#steps[at] === "deep") this.#add(at + 1, to);
  }
}

function stepsOf(pattern: string): readonly Step[] {
  const { parts = [] } = picomatch.scan(pattern, { parts: true }) as { readonly parts?: string[] };
  const steps = (parts.length > 0 ? parts : [pattern]).map((part): Step => {
    if (part === "**") return "deep";
    if (part.includes("/")) return "any";
    const matches = picomatch(part);
    return (name) => matches(name);
  });
  return [...steps, "end"];
}

/** Expands braces that contain slashes, such as `{2024/12,2025/01}`, into separate patterns. */
function expandBraces(pattern: string): readonly string[] {
  const [braces, inner] = /\{([^{}]*\/[^{}]*)\}/.exec(pattern) ?? [];
  if (braces === undefined || !inner!.includes(",") || /[\\[\]()]/.test(pattern)) return [pattern];
  return inner!
    .split(",")
    .flatMap((alternative) => expandBraces(pattern.replace(braces, () => alternative)));
}
