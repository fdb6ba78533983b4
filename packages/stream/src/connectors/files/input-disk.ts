import { isUtf8 } from "node:buffer";
import { closeSync, fstatSync, lstat, open, read } from "node:fs";
import { readdir, realpath, stat } from "node:fs/promises";
import { dirname, relative, sep } from "node:path";
import { promisify } from "node:util";
import { crc32 } from "node:zlib";
import { type File, type FileSystem, FileSystemError, systemFileSystem } from "@quorate/runtime";
import { fileSystemError } from "@quorate/runtime/internal";

export type InputFile = Pick<File, "read" | "size" | "close">;

/** The status of a path. */
export interface Entry {
  readonly kind: "file" | "directory" | "other";
  /** Stays the same when the file is renamed or grows, if the file system has such an ID. */
  readonly id: string;
  /** Changes when the file is modified or replaced. */
  readonly version: string;
  /** The wall time of the last modification, if the file system has it. */
  readonly modifiedAtMs?: number;
  /** The wall time of the last modification, renaming or other change of the status. */
  readonly changedAtMs?: number;
  /** The wall time of the creation, or of the last modification if that is earlier or all there is. */
  readonly createdAtMs?: number;
  /** The wall time of the creation, with its fraction, if the file system has it. */
  readonly bornAtMs?: number | undefined;
  /** Whether the file has several hard links. */
  readonly isLinked?: boolean;
  /** The final target of a symbolic link, relative to the link's directory, with slashes. */
  readonly target?: string;
}

/** The file operations of `filesSource`. A path that does not exist gives `undefined`. */
export interface InputDisk {
  list(directory: string): Promise<readonly string[] | undefined>;
  /** Returns the names in a directory that may be directories. `stat` confirms that. */
  subdirectories(directory: string): Promise<readonly string[]>;
  stat(paths: readonly string[]): Promise<readonly (Entry | undefined)[]>;
  open(path: string): Promise<InputFile | undefined>;
}

// These cost less than the functions of `node:fs/promises`, which matters for small files.
const linkStatus = promisify(lstat);
const openDescriptor = promisify(open);
const readDescriptor = promisify(read);

/** Maximum number of `stat` calls in flight. They use no file descriptors. */
const MAX_CONCURRENT_STATS = 64;

/** Number of bytes at each end that stand in for the modification time, which `FileSystem` lacks. */
const VERSION_BYTES = 4_096;

/** A byte that `decodeName` has escaped. */
const ESCAPED_BYTE = /\ufffdx([89A-F][0-9A-F])/;

/**
 * Adapts a file system. The real one is accessed directly, because `FileSystem.open` needs write
 * permission, which a reader of logs rarely has, and because polling by `stat` is cheaper.
 */
export function inputDisk(fileSystem: FileSystem): InputDisk {
  if (fileSystem === systemFileSystem) {
    return {
      list: (directory) => ifExists(listNames(directory)),
      subdirectories: async (directory) => (await ifExists(listDirectories(directory))) ?? [],
      stat: statAll,
      open: (path) => ifExists(openReadOnly(path)),
    };
  }
  const disk: InputDisk = {
    list: (directory) => ifExists(fileSystem.list(directory)),
    subdirectories: async (directory) => (await disk.list(directory)) ?? [],
    open: (path) => ifExists(fileSystem.open(path)),
    stat: async (paths) => {
      const entries: (Entry | undefined)[] = [];
      for (const path of paths) entries.push(await statByOpening(disk, path));
      return entries;
    },
  };
  return disk;
}

/** Opens a file, calls `use` and closes the file. Returns `undefined` if the file is missing. */
export async function withFile<R>(
  disk: InputDisk,
  path: string,
  use: (file: InputFile) => Promise<R>,
): Promise<R | undefined> {
  const file = await disk.open(path);
  try {
    return file && (await use(file));
  } finally {
    await file?.close();
  }
}

async function listNames(directory: string): Promise<readonly string[]> {
  const names = readdir(encodePath(directory), "buffer").catch(rethrow("list", directory));
  return (await names).map(decodeName).toSorted();
}

async function listDirectories(directory: string): Promise<readonly string[]> {
  const options = { encoding: "latin1", withFileTypes: true } as const;
  const entries = await readdir(encodePath(directory), options).catch(rethrow("list", directory));
  return entries
    .filter((entry) => !entry.isFile())
    .map(({ name }) => decodeName(Buffer.from(name, "latin1")))
    .toSorted();
}

async function statAll(paths: readonly string[]): Promise<readonly (Entry | undefined)[]> {
  const entries: (Entry | undefined)[] = [];
  for (let at = 0; at < paths.length; at += MAX_CONCURRENT_STATS) {
    const some = paths.slice(at, at + MAX_CONCURRENT_STATS);
    entries.push(...(await Promise.all(some.map((path) => ifExists(statOne(path))))));
  }
  return entries;
}

async function statOne(path: string): Promise<Entry> {
  const fail = rethrow("stat", path);
  const own = await linkStatus(encodePath(path), { bigint: true }).catch(fail);
  const isLink = own.isSymbolicLink();
  const stats = isLink ? await stat(encodePath(path), { bigint: true }).catch(fail) : own;
  const kind = stats.isFile() ? "file" : stats.isDirectory() ? "directory" : "other";
  const id = `${stats.dev}:${stats.ino}`;
  const version = `${id}:${stats.size}:${stats.mtimeNs}:${stats.ctimeNs}`;
  const modifiedAtMs = Number(stats.mtimeMs);
  const createdAtMs = Math.min(modifiedAtMs, Number(stats.birthtimeMs) || Infinity);
  const bornAtMs = Number(stats.birthtimeNs) / 1e6 || undefined;
  const isLinked = stats.nlink > 1n;
  const times = { modifiedAtMs, changedAtMs: Number(stats.ctimeMs), createdAtMs, bornAtMs };
  const entry = { kind, id, version, ...times, isLinked } as const;
  return isLink && kind === "file" ? { ...entry, target: await targetOf(path).catch(fail) } : entry;
}

async function targetOf(link: string): Promise<string> {
  const real = (path: string): Promise<string> => realpath(encodePath(path), "latin1");
  const names = relative(await real(dirname(link)), await real(link)).split(sep);
  return names.map((name) => decodeName(Buffer.from(name, "latin1"))).join("/");
}

async function statByOpening(disk: InputDisk, path: string): Promise<Entry | undefined> {
  const version = await withFile(disk, path, async (file) => {
    const size = await file.size();
    const ends = Buffer.alloc(2 * VERSION_BYTES);
    await file.read(ends.subarray(0, VERSION_BYTES), 0);
    if (size > VERSION_BYTES) await file.read(ends.subarray(VERSION_BYTES), size - VERSION_BYTES);
    return `${size}:${crc32(ends)}`;
  });
  if (version !== undefined) return { kind: "file", id: path, version };
  return (await disk.list(path)) && { kind: "directory", id: path, version: "" };
}

/** The status of an open file is in memory, and closing it writes nothing, so both are synchronous. */
async function openReadOnly(path: string): Promise<InputFile> {
  let fd = await openDescriptor(encodePath(path), "r").catch(rethrow("open", path));
  const fail = rethrow("read", path);
  const reads = new Set<Promise<unknown>>();
  return {
    async read(into, position) {
      const reading = readDescriptor(fd, into, 0, into.length, position);
      reads.add(reading);
      return (await reading.catch(fail).finally(() => reads.delete(reading))).bytesRead;
    },
    size: () => Promise.try(() => fstatSync(fd).size).catch(fail),
    async close() {
      // The number is reused, so no read may be in flight or follow.
      const closing = fd;
      fd = -1;
      if (reads.size > 0) await Promise.allSettled(reads);
      if (closing >= 0) closeSync(closing);
    },
  };
}

function rethrow(operation: string, path: string): (error: unknown) => never {
  return (error) => {
    throw fileSystemError(operation, path, error);
  };
}

/** Resolves to `undefined` if the path is missing or is the wrong kind of entry. */
async function ifExists<R>(operation: Promise<R>): Promise<R | undefined> {
  try {
    return await operation;
  } catch (error) {
    if (!(error instanceof FileSystemError)) throw error;
    const { code } = Object(error.cause) as NodeJS.ErrnoException;
    if (error.code === "not-found" || code === "EISDIR" || code === "ENOTDIR") return undefined;
    throw error;
  }
}

/**
 * Decodes a file name. If it is not UTF-8, each byte above 127 becomes U+FFFD, `x` and two
 * hexadecimal digits. Node's own decoding would drop these bytes, so the file could not be opened.
 */
function decodeName(name: Buffer): string {
  if (isUtf8(name)) return name.toString();
  return name
    .toString("latin1")
    .replaceAll(
      /[\x80-\xff]/g,
      (byte) => `\ufffdx${byte.charCodeAt(0).toString(16).toUpperCase()}`,
    );
}

/** Restores the bytes of a path that contains names from `decodeName`. */
function encodePath(path: string): string | Buffer {
  const parts = path.split(ESCAPED_BYTE);
  if (parts.length === 1) return path;
  return Buffer.concat(parts.map((part, at) => Buffer.from(part, at % 2 === 0 ? "utf8" : "hex")));
}
