import { open, stat } from "node:fs/promises";
import { join } from "node:path";
import {
  type File,
  type FileSystem,
  FileSystemError,
  makeDurableDirectory,
  systemFileSystem,
} from "@quorate/runtime";
import { fileSystemError, replaceFile } from "@quorate/runtime/internal";
import { readChunks } from "@quorate/runtime/internal";
import { is, type Rule } from "@quorate/runtime/options/internal";
import { ENVIRONMENT_RULES } from "../environment-rules.ts";
import { KvError, validate } from "../kv-error.ts";
import type { ObjectStore, StoredObject } from "./object-store.ts";

/** The suffix of a file that is still being written. */
const UNFINISHED = ".unfinished";
/** The number of files whose size `list` reads concurrently. */
const LIST_CONCURRENCY = 32;

/** Other names would leave the directory, or would be stored and never listed. */
const OBJECT_NAME: Rule = {
  expected: `a file name without a directory that does not end with ${UNFINISHED}`,
  accepts: (name) =>
    typeof name === "string" && !/^\.{0,2}$|\/|\.\.\\/.test(name) && !name.endsWith(UNFINISHED),
};

/** Read access to files. */
interface FileReader {
  /** Returns a file's size in bytes, or undefined if the path is a directory. */
  sizeOf(path: string): Promise<number | undefined>;
  open(path: string): Promise<Pick<File, "read" | "close">>;
}

/**
 * Stores objects as files in a directory, which the first `put` creates. Subdirectories are
 * ignored. `list` and `get` need only read access.
 *
 * @throws {KvError} `invalid-option`.
 */
export function directoryObjects(
  directory: string,
  options?: { readonly fileSystem?: FileSystem },
): ObjectStore {
  validate.argument("directory", directory, is.nonEmptyString);
  const { fileSystem = systemFileSystem } = validate.options("directoryObjects", options, {
    ...ENVIRONMENT_RULES,
    fileSystem: is.fileSystem(),
  });
  const reader = fileSystem === systemFileSystem ? SYSTEM_READER : readerOf(fileSystem);
  const pathOf = (name: string): string => {
    validate.argument("name", name, OBJECT_NAME);
    return join(directory, name);
  };
  return {
    async list() {
      const names = (await unlessNotFound(fileSystem.list(directory))) ?? [];
      const finished = names.filter((name) => !name.endsWith(UNFINISHED));
      return withSizes(reader, directory, finished.toSorted());
    },
    async put(name, chunks) {
      const path = pathOf(name);
      await makeDurableDirectory(fileSystem, directory);
      await replaceFile(fileSystem, path, chunks, { temporaryPath: path + UNFINISHED });
    },
    async *get(name) {
      const file = await unlessNotFound(reader.open(pathOf(name)));
      if (!file) throw new KvError("not-found", `object ${name} not found in ${directory}`);
      try {
        yield* readChunks(file);
      } finally {
        await file.close();
      }
    },
    async remove(name) {
      await unlessNotFound(fileSystem.remove(pathOf(name)));
      await unlessNotFound(fileSystem.syncDirectory(directory));
    },
  };
}

async function withSizes(
  reader: FileReader,
  directory: string,
  names: readonly string[],
): Promise<StoredObject[]> {
  const objects: StoredObject[] = [];
  for (let at = 0; at < names.length; at += LIST_CONCURRENCY) {
    const batch = names.slice(at, at + LIST_CONCURRENCY).map(async (name) => {
      const bytes = await unlessNotFound(reader.sizeOf(join(directory, name)));
      return bytes === undefined ? [] : [{ name, bytes }];
    });
    objects.push(...(await Promise.all(batch)).flat());
  }
  return objects;
}

/** Calls `node:fs` directly, because `FileSystem.open` needs write access. */
const SYSTEM_READER: FileReader = {
  async sizeOf(path) {
    const stats = await stat(path).catch(rethrowAs("stat", path));
    return stats.isFile() ? stats.size : undefined;
  },
  async open(path) {
    const handle = await open(path, "r").catch(rethrowAs("open", path));
    return {
      read: async (into, at) =>
        (await handle.read(into, 0, into.length, at).catch(rethrowAs("read", path))).bytesRead,
      close: () => handle.close(),
    };
  },
};

function rethrowAs(operation: string, path: string): (error: unknown) => never {
  return (error) => {
    throw fileSystemError(operation, path, error);
  };
}

function readerOf(fileSystem: FileSystem): FileReader {
  return {
    open: (path) => fileSystem.open(path),
    async sizeOf(path) {
      let file: File;
      try {
        file = await fileSystem.open(path);
      } catch (error) {
        // `FileSystem` has no `stat`, but only a directory can be listed.
        if (await fileSystem.list(path).catch(() => undefined)) return undefined;
        throw error;
      }
      try {
        return await file.size();
      } finally {
        await file.close();
      }
    },
  };
}

/** Resolves to undefined if the file does not exist. */
async function unlessNotFound<T>(done: Promise<T>): Promise<T | undefined> {
  try {
    return await done;
  } catch (error) {
    if (error instanceof FileSystemError && error.code === "not-found") return undefined;
    throw error;
  }
}
