import { randomUUID } from "node:crypto";
import {
  closeSync,
  constants,
  existsSync,
  fdatasyncSync,
  fstatSync,
  fsyncSync,
  lstatSync,
  openSync,
  readdirSync,
  readlinkSync,
  readSync,
  realpathSync,
  renameSync,
  rmSync,
  type Stats,
  statSync,
  writeSync,
} from "node:fs";
import { devNull, hostname } from "node:os";
import { dirname, join, resolve } from "node:path";
import { FileSystemError } from "@quorate/runtime";
import { fileSystemError, makeDirectoriesSync } from "@quorate/runtime/internal";
import type { Disk, DiskReader, DiskWriter, FileIdentity, FileStatus, LinkStatus } from "./disk.ts";

/** By device number. A plan holds a volume's name for each of its files, so they share the string. */
const volumes = new Map<number, string>();

/** The local file system. */
export const systemDisk: Disk = {
  create: (path) => new SystemWriter(path),
  open: (path) => new SystemReader(path),
  rename: (from, to) => attempt("rename", from, () => renameSync(from, to)),
  remove: (path) => attempt("remove", path, () => rmSync(path, { recursive: true, force: true })),
  makeDirectory: (path, mode) =>
    attempt("create directory", path, () => makeDirectoriesSync(path, mode)),
  list: (directory) => attempt("list", directory, () => readdirSync(directory).sort()),
  exists: (path) => existsSync(path),
  isDirectory: (path) =>
    attempt("stat", path, () => statSync(path, { throwIfNoEntry: false })?.isDirectory() ?? false),
  realPath: (path) => attempt("stat", path, () => realpathSync.native(path)),
  linkStatus: (path) => attempt("stat", path, () => linkStatus(path)),
  isMountPoint: (path) => attempt("stat", path, () => isMountPoint(path)),
  syncDirectory: (path) => attempt("sync directory", path, () => syncDirectory(path)),
};

/** An open file; every call after `close` fails with `closed`. */
class SystemHandle {
  protected readonly path: string;
  #descriptor: number | undefined;
  #isClosed = false;

  constructor(path: string, flags: "wx" | number) {
    this.path = path;
    this.#descriptor = attempt("open", path, () => openSync(path, flags));
  }

  close(): void {
    this.#isClosed = true;
    this.suspend();
  }

  suspend(): void {
    const descriptor = this.#descriptor;
    if (descriptor === undefined) return;
    this.#descriptor = undefined;
    attempt("close", this.path, () => closeSync(descriptor));
  }

  protected call<T>(name: string, run: (descriptor: number) => T): T {
    if (this.#isClosed) {
      throw new FileSystemError("closed", this.path, `cannot ${name} ${this.path}: it is closed`);
    }
    return attempt(name, this.path, () => {
      // Only a writer is suspended. Without O_CREAT, a file that was removed is an error.
      this.#descriptor ??= openSync(this.path, constants.O_WRONLY | constants.O_APPEND);
      return run(this.#descriptor);
    });
  }
}

class SystemWriter extends SystemHandle implements DiskWriter {
  constructor(path: string) {
    super(path, "wx");
  }

  append(bytes: Uint8Array): void {
    this.call("write", (descriptor) => {
      for (let done = 0; done < bytes.length;) {
        done += writeSync(descriptor, bytes, done, bytes.length - done);
      }
    });
  }

  sync(): void {
    this.call("sync", fdatasyncSync);
  }
}

class SystemReader extends SystemHandle implements DiskReader {
  readonly size: number;
  readonly identity: FileIdentity;

  constructor(path: string) {
    // O_NONBLOCK has no effect on files. Without it, opening a named pipe waits for a writer.
    super(path, constants.O_RDONLY | constants.O_NONBLOCK);
    const stat = this.call("stat", (descriptor) => fstatSync(descriptor));
    this.size = stat.size;
    this.identity = identityOf(stat);
    if (stat.isFile() || path === devNull) return;
    this.close();
    // A pipe or a device reports a size of 0, so it would be read as an empty file.
    const reason = stat.isDirectory()
      ? "it is a directory"
      : 'it is a pipe or a device, not a file; use the path "-" to read standard input';
    throw new FileSystemError("io-error", path, `cannot open ${path}: ${reason}`);
  }

  readonly currentStatus = (): FileStatus => {
    const stat = this.call("stat", (descriptor) => fstatSync(descriptor));
    return { size: stat.size, identity: identityOf(stat) };
  };

  read(into: Uint8Array, position: number): number {
    return this.call("read", (descriptor) => {
      let filled = 0;
      while (filled < into.length) {
        const left = into.length - filled;
        const count = readSync(descriptor, into, filled, left, position + filled);
        if (count === 0) break;
        filled += count;
      }
      return filled;
    });
  }
}

function identityOf({ dev, ino, mtimeMs }: Stats): FileIdentity {
  const volume = volumes.getOrInsertComputed(dev, () => `${hostname()}:${dev}`);
  return { volume, number: ino, modifiedAtMs: mtimeMs };
}

function linkStatus(path: string): LinkStatus | undefined {
  const options = { bigint: true, throwIfNoEntry: false } as const;
  const own = lstatSync(path, options);
  if (!own) return undefined;
  const file = own.isSymbolicLink() ? statSync(path, options) : own;
  if (!file) return { kind: isStale(path) ? "stale" : "symbolic", hardLinkId: undefined };
  const hardLinkId = file.nlink > 1n ? `${file.dev}:${file.ino}` : undefined;
  return { kind: file === own ? "direct" : "symbolic", hardLinkId };
}

function isStale(link: string): boolean {
  const directory = realpathSync.native(dirname(link));
  const target = resolve(directory, readlinkSync(link));
  const isBeside =
    existsSync(dirname(target)) && realpathSync.native(dirname(target)) === directory;
  const status = isBeside && lstatSync(target, { throwIfNoEntry: false });
  return isBeside && (!status || (status.isSymbolicLink() && isStale(target)));
}

function isMountPoint(path: string): boolean {
  const stat = lstatSync(path, { throwIfNoEntry: false });
  if (!stat?.isDirectory()) return false;
  if (process.platform !== "linux") return stat.dev !== statSync(dirname(path)).dev;
  // A bind mount can have its parent's device number. Linux rejects a rename between two mounts
  // before it looks for the file, so renaming a missing file detects one and changes nothing.
  const missing = randomUUID();
  try {
    renameSync(join(path, missing), join(dirname(path), missing));
    return false;
  } catch (error) {
    return (error as NodeJS.ErrnoException).code === "EXDEV";
  }
}

function syncDirectory(path: string): void {
  // Windows cannot open a directory for syncing; NTFS journals directory entries itself.
  if (process.platform === "win32") return;
  const descriptor = openSync(path, "r");
  try {
    fsyncSync(descriptor);
  } finally {
    closeSync(descriptor);
  }
}

function attempt<T>(name: string, path: string, operation: () => T): T {
  try {
    return operation();
  } catch (error) {
    if (error instanceof FileSystemError) throw error;
    throw fileSystemError(name, path, error);
  }
}
