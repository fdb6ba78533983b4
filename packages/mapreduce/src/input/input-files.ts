import { AsyncLocalStorage } from "node:async_hooks";
import { posix, resolve, sep } from "node:path";
import picomatch from "picomatch";
import { DFS, dfsDisk, inDfs, type ReadableDisk } from "../disk/dfs-disk.ts";
import type { Disk } from "../disk/disk.ts";
import { MapReduceError } from "../mapreduce-error.ts";
import { recoverOutput } from "../output/recover-output.ts";
import { invalidInput } from "./input-error.ts";

/** What stands for standard input among paths. */
export const STANDARD_INPUT = "-";

/** Folders that the running job writes. Inputs that wrap others need not know of them. */
const ownFolders = new AsyncLocalStorage<readonly string[]>();

/**
 * Has `inputFiles`, called by `find` or by what it waits for, leave out what is in these folders: a job
 * must not count what an earlier run of it has written. A path that itself leads to one of them or into
 * it is read, so a result can be rewritten in its place.
 */
export function leavingOut<T>(folders: readonly string[], find: () => T): T {
  return ownFolders.run(folders, find);
}

/**
 * The files that paths stand for, absolute, in the order of the paths; of a folder or a glob, sorted.
 * A folder stands for the files in it and in the folders in it, but for names that begin with `_` or
 * `.`, which tools keep for themselves (`_SUCCESS`); so one job's output is the next one's input. A name
 * with `=` is a partition's, as Spark has it, and is read: `_type=order`. Links are followed, and each
 * folder is read once for each path. What an interrupted job left half replaced is put right first, see
 * `recoverOutput`.
 *
 * @throws {MapReduceError} `invalid-input` for what is missing, cannot be read, or matches nothing.
 */
export function inputFiles(disk: Disk, paths: readonly string[]): string[] {
  return paths.flatMap((path) => {
    if (path === STANDARD_INPUT) return [path];
    try {
      const within = inDfs(path);
      if (within !== undefined) return dfsFiles(within);
      recoverOutput(disk, resolve(path));
      return filesOf(disk, path, resolve);
    } catch (error) {
      throw invalidInput(path, error);
    }
  });
}

function dfsFiles(path: string): string[] {
  const own = (ownFolders.getStore() ?? []).flatMap((folder) => inDfs(folder) ?? []);
  return leavingOut(own, () => filesOf(dfsDisk, path, (each) => posix.resolve("/", each))).map(
    (file) => DFS + file,
  );
}

function filesOf(disk: ReadableDisk, path: string, absoluteOf: (path: string) => string): string[] {
  const absolute = absoluteOf(path);
  // A name that is there is meant as it stands, also one with brackets in it.
  if (disk.isFolder(absolute)) {
    const search = new FileSearch(disk, absolute);
    if (search.files.length > 0) return search.files;
    throw nothingFound(`the folder ${path} has no files to read`, search);
  }
  if (disk.exists(absolute)) return [absolute];
  const { base, glob, negated } = picomatch.scan(path);
  if (glob === "") {
    disk.open(absolute).close();
    return [absolute];
  }
  if (negated) {
    const message = `${path} leaves nothing out of other paths; write such a pattern as !(old*).csv`;
    throw new MapReduceError("invalid-input", message);
  }
  const search = new FileSearch(disk, absoluteOf(base), new Glob(glob));
  if (search.files.length > 0) return search.files;
  const advice = "check the pattern, it is relative to the folder that the job was started in";
  throw nothingFound(`no file matches ${path}; ${advice}`, search);
}

function nothingFound(message: string, { hasOwn }: FileSearch): MapReduceError {
  const own = hasOwn ? ", and so is what the job itself writes" : "";
  const leftOut = `(names that begin with _ or . are left out${own})`;
  return new MapReduceError("invalid-input", `${message} ${leftOut}`);
}

/** The files below a folder. */
class FileSearch {
  readonly files: string[] = [];
  /** Something was left out because the job writes it. */
  hasOwn = false;
  readonly #disk: ReadableDisk;
  readonly #glob: Glob | undefined;
  /** Where paths in the folder begin. */
  readonly #start: number;
  readonly #own: readonly string[];
  /** Folders by their real paths, each with what could follow: links may lead to one by many ways. */
  readonly #entered = new Set<string>();
  readonly #found = new Set<string>();

  constructor(disk: ReadableDisk, folder: string, glob?: Glob) {
    this.#disk = disk;
    this.#glob = glob;
    this.#start = folder.endsWith("/") ? folder.length : folder.length + 1;
    const real = this.#realPath(folder);
    const own = ownFolders.getStore() ?? [];
    this.#own = own
      .filter((path) => disk.exists(path))
      .map((path) => this.#realPath(resolve(path)))
      .filter((path) => !isWithin(real, path));
    this.#enter(folder, glob?.first ?? []);
  }

  #enter(folder: string, steps: readonly number[]): void {
    const real = this.#realPath(folder);
    const entry = `${real}\n${steps.join()}`;
    if (this.#entered.has(entry) || this.#isOwn(real)) return;
    this.#entered.add(entry);
    for (const name of this.#disk.list(folder)) {
      if (!isHidden(name))
        this.#lookAt(`${folder === "/" ? "" : folder}/${name}`, name, real, steps);
    }
  }

  #lookAt(path: string, name: string, folder: string, steps: readonly number[]): void {
    const next = this.#glob?.after(steps, name);
    const isWanted = this.#glob?.matches(path.slice(this.#start)) ?? true;
    // Nothing is asked of the disk about what the pattern does not name.
    if (!isWanted && next?.length === 0) return;
    if (this.#disk.isFolder(path)) {
      if (next?.length !== 0) this.#enter(path, next ?? []);
      return;
    }
    const real = `${folder}/${name}`;
    if (!isWanted || this.#found.has(real)) return;
    if (this.#own.length > 0 && this.#isOwn(this.#realPath(path))) return;
    this.#found.add(real);
    this.files.push(path);
  }

  #isOwn(real: string): boolean {
    const isOwn = this.#own.some((own) => isWithin(real, own));
    this.hasOwn ||= isOwn;
    return isOwn;
  }

  /** A link that leads nowhere is as it stands: opening it says so. */
  #realPath(path: string): string {
    return this.#disk.exists(path) ? (this.#disk.realPath?.(path) ?? path) : path;
  }
}

function isHidden(name: string): boolean {
  return name.startsWith(".") || (name.startsWith("_") && !name.includes("="));
}

function isWithin(path: string, folder: string): boolean {
  const ends = ["/", sep];
  const isRoot = ends.includes(folder.at(-1)!);
  return (
    path === folder || (path.startsWith(folder) && (isRoot || ends.includes(path[folder.length]!)))
  );
}

/** A part of a pattern between slashes; `deep` is `**`, `any` one that cannot be told apart so. */
type Step = ((name: string) => boolean) | "deep" | "any" | "end";

/**
 * A pattern that also tells which folders it leads into. A place in it is the list of steps that the
 * next name may be for.
 */
class Glob {
  readonly matches: (path: string) => boolean;
  readonly #steps: readonly Step[];
  /** Where a search begins. */
  readonly first: readonly number[];

  constructor(pattern: string) {
    const matches = picomatch(pattern);
    this.matches = (path) => matches(path);
    const ways = waysOf(pattern).map(stepsOf);
    this.#steps = ways.flat();
    const first = new Set<number>();
    let start = 0;
    for (const way of ways) {
      this.#add(start, first);
      start += way.length;
    }
    this.first = [...first];
  }

  /** The place in a folder of this name; an empty one where the pattern does not lead into it. */
  after(place: readonly number[], name: string): readonly number[] {
    const next = new Set<number>();
    for (const at of place) {
      const step = this.#steps[at]!;
      if (step === "deep" || step === "any") this.#add(at, next);
      else if (step !== "end" && step(name)) this.#add(at + 1, next);
    }
    return [...next].sort((left, right) => left - right);
  }

  /** `**` also stands for no folder at all. */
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

/** `{2024/12,2025/01}/*.log` leads two ways, which have their slashes in different places. */
function waysOf(pattern: string): readonly string[] {
  const [braces, inner] = /\{([^{}]*\/[^{}]*)\}/.exec(pattern) ?? [];
  if (braces === undefined || !inner!.includes(",") || /[\\[\]()]/.test(pattern)) return [pattern];
  return inner!.split(",").flatMap((way) => waysOf(pattern.replace(braces, () => way)));
}
