import { FileSystemError, type FileSystemErrorCode } from "@quorate/runtime";
import { is, type OptionRules } from "@quorate/runtime/options/internal";
import type { Disk, DiskReader, DiskWriter } from "../disk/disk.ts";
import { validate } from "../mapreduce-error.ts";
import {
  MemoryFile,
  MemoryDirectory,
  type MemoryNode,
  sizeOf,
  type Survival,
} from "./memory-tree.ts";

export interface MemoryDiskOptions {
  /**
   * Limit for the total size of all files. A write beyond it fails with `no-space`.
   *
   * @default Infinity
   */
  readonly capacityBytes?: number;
}

/** A read or write operation, as passed to the predicate of `fail`. */
export interface DiskOperation {
  /** The 1-based sequence number of the operation. A crash does not reset it. */
  readonly number: number;
  readonly kind: DiskOperationKind;
  /** For a rename, the destination. */
  readonly path: string;
}

export type DiskOperationKind =
  | "create"
  | "open"
  | "append"
  | "sync"
  | "read"
  | "rename"
  | "remove"
  | "makeDirectory"
  | "list"
  | "syncDirectory";

const RULES: OptionRules<MemoryDiskOptions> = {
  capacityBytes: is.number({ min: 0, max: Infinity }),
};

interface Fault {
  readonly matches: (operation: DiskOperation) => boolean;
  readonly code: FileSystemErrorCode;
  timesLeft: number;
}

/**
 * An in-memory disk with fault injection, for tests and simulations. A crash loses unsynced bytes
 * and unsynced directory entries. The disk guarantees no more than POSIX does, except that a rename
 * between directories is atomic.
 */
export class MemoryDisk implements Disk {
  readonly #capacityBytes: number;
  readonly #root = new MemoryDirectory();
  #faults: Fault[] = [];
  #operations = 0;
  #stopsAt = Infinity;
  #usedBytes = 0;
  #incarnation = 0;

  constructor(options: MemoryDiskOptions = {}) {
    const { capacityBytes = Infinity } = validate.options("MemoryDisk", options, RULES);
    this.#capacityBytes = capacityBytes;
  }

  /** Number of operations so far; see `DiskOperation`. */
  get operations(): number {
    return this.#operations;
  }

  /** Total size of all files. */
  get usedBytes(): number {
    return this.#usedBytes;
  }

  /** Makes the next `times` matching operations fail without taking effect. */
  fail(
    matches: (operation: DiskOperation) => boolean,
    code: FileSystemErrorCode = "io-error",
    times = 1,
  ): void {
    this.#faults.push({ matches, code, timesLeft: times });
  }

  /** Makes the operation with this number and all later ones fail, as if the process had died. */
  stopAt(operation: number): void {
    this.#stopsAt = operation;
  }

  /**
   * Simulates a power failure and a restart. Durable data remains, and `survival` selects which
   * other changes do. Open files are closed and injected faults are cleared.
   */
  crash(survival: Survival = "nothing"): void {
    for (const { directory, name } of this.#root.crash(survival)) {
      // This entry was moved away without a sync. Remove it only if the node also survived at its
      // destination, so that the rename is atomic.
      const node = directory.names.get(name);
      if (node && this.#root.occurrences(node) > 1) directory.removeDurably(name);
    }
    this.#usedBytes = sizeOf(this.#root);
    this.#faults = [];
    this.#stopsAt = Infinity;
    this.#incarnation += 1;
  }

  create(path: string): DiskWriter {
    this.#startOperation("create", path);
    const [directory, name] = this.#parent("create", path);
    if (directory.names.has(name)) throw failure("already-exists", "create", path);
    const file = new MemoryFile();
    directory.change({ names: [[name, file]] });
    return this.#writer(path, file);
  }

  open(path: string): DiskReader {
    this.#startOperation("open", path);
    const file = this.#existing("open", path);
    if (file instanceof MemoryDirectory) throw failure("io-error", "open", path);
    return this.#reader(path, file);
  }

  rename(from: string, to: string): void {
    this.#startOperation("rename", to);
    const node = this.#existing("rename", from);
    const [oldDirectory, oldName] = this.#parent("rename", from);
    const [newDirectory, newName] = this.#parent("rename", to);
    const replaced = newDirectory.names.get(newName);
    if (node === replaced) return;
    if (replaced && (replaced instanceof MemoryDirectory || node instanceof MemoryDirectory)) {
      throw failure("io-error", "rename", to);
    }
    if (replaced) this.#usedBytes -= sizeOf(replaced);
    if (oldDirectory === newDirectory) {
      oldDirectory.change({
        names: [
          [oldName, undefined],
          [newName, node],
        ],
      });
      return;
    }
    newDirectory.change({ names: [[newName, node]] });
    oldDirectory.change({ names: [[oldName, undefined]], movedTo: newDirectory });
  }

  remove(path: string): void {
    this.#startOperation("remove", path);
    const node = this.#find(path);
    if (!node) return;
    const [directory, name] = this.#parent("remove", path);
    this.#usedBytes -= sizeOf(node);
    if (node instanceof MemoryDirectory) node.empty();
    directory.change({ names: [[name, undefined]] });
  }

  makeDirectory(path: string): void {
    this.#startOperation("makeDirectory", path);
    let directory = this.#root;
    for (const name of namesOf(path)) {
      let node = directory.names.get(name);
      if (node === undefined) {
        node = new MemoryDirectory();
        directory.change({ names: [[name, node]] });
      }
      if (node instanceof MemoryFile) throw failure("already-exists", "create directory", path);
      directory = node;
    }
  }

  list(directory: string): string[] {
    this.#startOperation("list", directory);
    return [...this.#directory("list", directory).names.keys()].sort();
  }

  exists(path: string): boolean {
    return this.#find(path) !== undefined;
  }

  isDirectory(path: string): boolean {
    return this.#find(path) instanceof MemoryDirectory;
  }

  syncDirectory(path: string): void {
    this.#startOperation("syncDirectory", path);
    this.#directory("sync", path).sync();
  }

  #writer(path: string, file: MemoryFile): DiskWriter {
    const start = this.#handle(path);
    return {
      append: (bytes) => {
        start("append");
        const free = this.#capacityBytes - this.#usedBytes;
        const fitting = bytes.length <= free ? bytes : bytes.subarray(0, free);
        file.append(fitting);
        this.#usedBytes += fitting.length;
        if (fitting.length < bytes.length) throw failure("no-space", "write", path);
      },
      sync: () => {
        try {
          start("sync");
        } catch (error) {
          file.isLost ||= (error as FileSystemError).code !== "closed";
          throw error;
        }
        file.sync();
      },
      close: () => start.close(),
    };
  }

  #reader(path: string, file: MemoryFile): DiskReader {
    const start = this.#handle(path);
    return {
      size: file.size,
      read: (into, position) => {
        start("read");
        const bytes = file.bytes.subarray(position, position + into.length);
        into.set(bytes);
        return bytes.length;
      },
      close: () => start.close(),
    };
  }

  /** Returns the check that precedes every operation on an open file. */
  #handle(path: string): ((kind: DiskOperationKind) => void) & { readonly close: () => void } {
    const incarnation = this.#incarnation;
    let isClosed = false;
    const start = (kind: DiskOperationKind): void => {
      if (isClosed || incarnation !== this.#incarnation) throw failure("closed", kind, path);
      this.#startOperation(kind, path);
    };
    return Object.assign(start, { close: () => void (isClosed = true) });
  }

  #startOperation(kind: DiskOperationKind, path: string): void {
    this.#operations += 1;
    const operation = { number: this.#operations, kind, path };
    if (this.#operations >= this.#stopsAt) throw failure("io-error", kind, path);
    const fault = this.#faults.find(
      ({ timesLeft, matches }) => timesLeft > 0 && matches(operation),
    );
    if (!fault) return;
    fault.timesLeft -= 1;
    throw failure(fault.code, kind, path);
  }

  #find(path: string): MemoryNode | undefined {
    let node: MemoryNode | undefined = this.#root;
    for (const name of namesOf(path)) {
      node = node instanceof MemoryDirectory ? node.names.get(name) : undefined;
    }
    return node;
  }

  #existing(name: string, path: string): MemoryNode {
    const node = this.#find(path);
    if (!node) throw failure("not-found", name, path);
    return node;
  }

  #directory(name: string, path: string): MemoryDirectory {
    const node = this.#existing(name, path);
    if (node instanceof MemoryFile) throw failure("io-error", name, path);
    return node;
  }

  /** Returns the parent directory of a path and the path's last segment. */
  #parent(operation: string, path: string): [directory: MemoryDirectory, name: string] {
    const names = namesOf(path);
    const name = names.pop();
    if (name === undefined) throw failure("not-permitted", operation, path);
    return [this.#directory(operation, names.join("/")), name];
  }
}

/** On Windows, `node:path` adds backslashes and a drive letter. */
const SEPARATOR = process.platform === "win32" ? /^[a-z]:|[/\\]/i : "/";

const namesOf = (path: string): string[] =>
  path.split(SEPARATOR).filter((name) => name !== "" && name !== ".");

function failure(code: FileSystemErrorCode, operation: string, path: string): FileSystemError {
  return new FileSystemError(code, path, `cannot ${operation} ${path}: ${code}`);
}
