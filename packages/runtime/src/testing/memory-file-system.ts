import { checkOpenOptions, checkSize, checkTransfer } from "../file-arguments.ts";
import type { File, FileSystem, OpenOptions } from "../file-system.ts";
import { FileSystemError } from "../file-system-error.ts";
import { describeValue } from "../options/describe-value.ts";
import { RANDOM, type Random } from "../random.ts";
import { validate } from "../runtime-error.ts";
import type { DiskFile, OutcomeRule } from "./disk-file.ts";
import { Names } from "./names.ts";

/** An operation that is about to run, as passed to `MemoryFileSystem.onOperation`. */
export interface Fault {
  readonly operation: keyof File | keyof FileSystem;
  readonly path: string;
}

const ROOT = "/";
/** On Windows, `path.join` turns the slashes of a path into backslashes. */
const SEPARATOR = globalThis.process?.platform === "win32" ? /[\\/]/ : "/";

/** Each outcome is equally likely. Recorded seeds depend on their order. */
const outcomeOf: OutcomeRule = (roll) => {
  if (roll < 1 / 3) return "vanished";
  return roll < 2 / 3 ? "torn" : "survived";
};

/**
 * An in-memory file system that tracks which changes are durable, so that a test can simulate a
 * power loss. Paths are POSIX paths, and relative ones start at the root. Operations use no timers
 * and settle within a few microtasks.
 */
export class MemoryFileSystem implements FileSystem {
  readonly #names = new Names();
  readonly #open = new Set<File>();

  /**
   * Called before each operation except `close`. To make the operation fail, throw or reject,
   * normally with a `FileSystemError`. `writeDurably` calls it a second time, as `sync`, when the
   * bytes are written but not yet durable.
   */
  onOperation: (operation: Fault) => void | Promise<void> = () => {};

  constructor() {
    this.#names.makeDirectory(ROOT);
  }

  async open(path: string, options?: OpenOptions): Promise<File> {
    const { create } = checkOpenOptions(path, options);
    await this.onOperation({ operation: "open", path });
    if (create === "new") this.#names.create(normalize(path), path);
    return this.#handle(path, this.file(path));
  }

  async rename(from: string, to: string): Promise<void> {
    await this.onOperation({ operation: "rename", path: from });
    this.#names.rename(normalize(from), normalize(to), from);
  }

  async list(directory: string): Promise<string[]> {
    await this.onOperation({ operation: "list", path: directory });
    return this.#names.list(normalize(directory), directory);
  }

  async remove(path: string): Promise<void> {
    await this.onOperation({ operation: "remove", path });
    this.#names.remove(normalize(path), path);
  }

  async makeDirectory(path: string): Promise<void> {
    await this.onOperation({ operation: "makeDirectory", path });
    this.#names.makeDirectory(normalize(path), path);
  }

  async syncDirectory(path: string): Promise<void> {
    await this.onOperation({ operation: "syncDirectory", path });
    const directory = normalize(path);
    this.#names.requireDirectory(directory, path);
    this.#names.sync(directory);
  }

  /**
   * Simulates a power loss and closes all open files. Without `random`, every change that is not
   * durable is lost. With it, each creation, rename and removal survives or vanishes, and each
   * write survives, vanishes or tears. Directories always survive.
   */
  crash(random?: Random): void {
    if (random !== undefined) validate.argument("random", random, RANDOM);
    this.kill();
    for (const [, file] of this.#names.crash(random)) file.crash(random, outcomeOf);
  }

  /** Simulates the death of the process: open files are closed and no data is lost. */
  kill(): void {
    this.#open.clear();
  }

  /** The number of open file handles. */
  get openFiles(): number {
    return this.#open.size;
  }

  /** Gives direct access to a file, to inspect or corrupt its bytes. */
  file(path: string): DiskFile {
    return this.#names.file(normalize(path), path);
  }

  #handle(path: string, file: DiskFile): File {
    const start = async (operation: keyof File): Promise<void> => {
      await this.onOperation({ operation, path });
      if (!this.#open.has(handle)) throw new FileSystemError("closed", path, `${path} is closed`);
    };
    const handle: File = {
      read: async (into, position) => {
        checkTransfer(path, into, position);
        await start("read");
        return file.read(into, position);
      },
      write: async (bytes, position) => {
        checkTransfer(path, bytes, position);
        await start("write");
        file.write(bytes, position);
      },
      writeDurably: async (bytes, position) => {
        checkTransfer(path, bytes, position);
        await start("writeDurably");
        file.write(bytes, position);
        await start("sync");
        file.syncWrite(bytes, position);
      },
      sync: async () => {
        await start("sync");
        file.sync();
      },
      truncate: async (size) => {
        checkSize(path, size);
        await start("truncate");
        file.truncate(size);
      },
      size: async () => {
        await start("size");
        return file.size;
      },
      close: async () => void this.#open.delete(handle),
    };
    this.#open.add(handle);
    return handle;
  }
}

/** Returns an absolute path without ".", "..", or repeated or trailing slashes. */
function normalize(path: string): string {
  if (typeof path !== "string") {
    const value = describeValue(path);
    throw new FileSystemError("invalid-option", value, `path must be a string, not ${value}`);
  }
  const parts: string[] = [];
  for (const part of path.split(SEPARATOR)) {
    if (part === "..") parts.pop();
    else if (part !== "" && part !== ".") parts.push(part);
  }
  return ROOT + parts.join("/");
}
