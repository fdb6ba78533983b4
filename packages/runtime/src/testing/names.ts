import { FileSystemError } from "../file-system-error.ts";
import type { Random } from "../random.ts";
import { DiskFile } from "./disk-file.ts";

/** An atomic change to directory entries: a removal, a creation, or both for a rename. */
interface NameChange {
  readonly removed?: string;
  readonly added?: readonly [path: string, file: DiskFile];
}

/**
 * The mapping from paths to files, both as programs see it and as it would be after a power loss.
 *
 * Paths must be normalized. Errors name `given`, the path as the program spelled it.
 */
export class Names {
  readonly #directories = new Set<string>();
  #visible = new Map<string, DiskFile>();
  #durable = new Map<string, DiskFile>();
  #pending: NameChange[] = [];

  /** @throws {FileSystemError} `not-found`. */
  file(path: string, given: string = path): DiskFile {
    const file = this.#visible.get(path);
    if (!file) throw notFound(given);
    return file;
  }

  all(): [path: string, file: DiskFile][] {
    return [...this.#visible];
  }

  /**
   * `/` is `not-found` until it is created explicitly. `makeDurableDirectory` probes it, so
   * changing that would change the schedule of every recorded seed.
   */
  list(directory: string, given: string = directory): string[] {
    if (directory !== "" && !this.#directories.has(directory)) throw notFound(given);
    const paths = [...this.#visible.keys(), ...this.#directories];
    const parent = asParent(directory);
    const children = paths.filter((path) => path !== "/" && parentOf(path) === parent);
    return children.map((path) => path.slice(path.lastIndexOf("/") + 1)).sort();
  }

  /** @throws {FileSystemError} `already-exists` if the path or a parent is a file. */
  makeDirectory(path: string, given: string = path): void {
    const missing: string[] = [];
    for (let at = path; at !== "" && !this.#directories.has(at); at = parentOf(at)) {
      if (this.#visible.has(at)) {
        throw new FileSystemError("already-exists", given, `${at} already exists and is a file`);
      }
      missing.push(at);
    }
    for (const directory of missing) this.#directories.add(directory);
  }

  /** @throws {FileSystemError} `already-exists`, `not-found`. */
  create(path: string, given: string = path): DiskFile {
    this.requireDirectory(parentOf(path));
    if (this.#visible.has(path) || this.#directories.has(path)) {
      throw new FileSystemError("already-exists", given, `${given} already exists`);
    }
    const file = new DiskFile();
    this.#change({ added: [path, file] });
    return file;
  }

  /** @throws {FileSystemError} `not-found`, or `io-error` if `to` is a directory. */
  rename(from: string, to: string, given: string = from): void {
    const file = this.file(from, given);
    this.requireDirectory(parentOf(to));
    if (this.#directories.has(to)) {
      throw new FileSystemError("io-error", given, `cannot rename ${given}: ${to} is a directory`);
    }
    this.#change({ removed: from, added: [to, file] });
  }

  /** @throws {FileSystemError} `not-found`. */
  remove(path: string, given: string = path): void {
    this.file(path, given);
    this.#change({ removed: path });
  }

  /** @throws {FileSystemError} `not-found`. */
  requireDirectory(path: string, given: string = path): void {
    if (asParent(path) !== "" && !this.#directories.has(path)) throw notFound(given);
  }

  /** Makes the changes in a directory durable. */
  sync(directory: string): void {
    const synced = changesToSync(this.#pending, asParent(directory));
    for (const change of this.#pending) if (synced.has(change)) apply(change, this.#durable);
    this.#pending = this.#pending.filter((change) => !synced.has(change));
  }

  /**
   * Models a power loss: unsynced entries vanish or, with `random`, survive at random. Directories
   * always survive. Returns the remaining files.
   */
  crash(random: Random | undefined): [path: string, file: DiskFile][] {
    for (const change of this.#pending) {
      if (random && random.next() < 0.5) apply(change, this.#durable);
    }
    this.#pending = [];
    this.#visible = new Map(this.#durable);
    return this.all();
  }

  #change(change: NameChange): void {
    apply(change, this.#visible);
    this.#pending.push(change);
  }
}

/**
 * The changes in `directory`, and the earlier ones they depend on: a file that is renamed into the
 * directory needs its creation in another one.
 */
function changesToSync(pending: readonly NameChange[], directory: string): Set<NameChange> {
  const changes = new Set<NameChange>();
  const affectedPaths = new Set<string>();
  for (const change of pending.toReversed()) {
    const paths = [change.removed, change.added?.[0]].filter((path) => path !== undefined);
    if (!paths.some((path) => parentOf(path) === directory || affectedPaths.has(path))) continue;
    changes.add(change);
    for (const path of paths) affectedPaths.add(path);
  }
  return changes;
}

/** The form in which `parentOf` returns a directory: the root is the empty string. */
function asParent(directory: string): string {
  return directory === "/" ? "" : directory;
}

function parentOf(path: string): string {
  return path.slice(0, Math.max(0, path.lastIndexOf("/")));
}

/** Applies a change. A rename has no effect if its source did not survive. */
function apply({ removed, added }: NameChange, names: Map<string, DiskFile>): void {
  if (removed !== undefined && !names.delete(removed)) return;
  if (added) names.set(...added);
}

function notFound(path: string): FileSystemError {
  return new FileSystemError("not-found", path, `${path} does not exist`);
}
