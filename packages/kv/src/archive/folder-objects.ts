import {
  type FileSystem,
  FileSystemError,
  makeDurableDirectory,
  systemFileSystem,
} from "@quorate/runtime";
import { is } from "@quorate/runtime/options";
import { join } from "node:path";
import { KvError, validate } from "../kv-error.ts";
import type { ObjectStore, StoredObject } from "./object-store.ts";

/** The suffix of a file that is still being written. */
const UNFINISHED = ".unfinished";
const READ_BYTES = 262_144;
/** The number of files whose size `list` reads concurrently. */
const LIST_CONCURRENCY = 32;

/**
 * Stores objects as files in a directory, which the first `put` creates.
 *
 * @throws {KvError} `invalid-option`.
 */
export function folderObjects(
  directory: string,
  { fileSystem = systemFileSystem }: { readonly fileSystem?: FileSystem } = {},
): ObjectStore {
  validate.argument("directory", directory, is.nonEmptyString);
  validate.argument("fileSystem", fileSystem, is.object("a FileSystem", ["open", "list"]));
  const sizeOf = async (name: string): Promise<StoredObject> => {
    const file = await fileSystem.open(join(directory, name));
    try {
      return { name, bytes: await file.size() };
    } finally {
      await file.close();
    }
  };
  return {
    async list() {
      const all = await unlessNotFound(fileSystem.list(directory));
      const names = (all ?? []).filter((name) => !name.endsWith(UNFINISHED)).toSorted();
      const objects: StoredObject[] = [];
      for (let at = 0; at < names.length; at += LIST_CONCURRENCY) {
        const some = names
          .slice(at, at + LIST_CONCURRENCY)
          .map((name) => unlessNotFound(sizeOf(name)));
        objects.push(...(await Promise.all(some)).filter((each) => each !== undefined));
      }
      return objects;
    },
    async put(name, chunks) {
      await makeDurableDirectory(fileSystem, directory);
      const path = join(directory, name);
      const unfinished = path + UNFINISHED;
      await unlessNotFound(fileSystem.remove(unfinished));
      const file = await fileSystem.open(unfinished, { create: "new" });
      try {
        let at = 0;
        for await (const chunk of chunks) {
          await file.write(chunk, at);
          at += chunk.length;
        }
        await file.sync();
      } catch (error) {
        await file.close();
        await unlessNotFound(fileSystem.remove(unfinished));
        throw error;
      }
      await file.close();
      await fileSystem.rename(unfinished, path);
      await fileSystem.syncDirectory(directory);
    },
    async *get(name) {
      const file = await unlessNotFound(fileSystem.open(join(directory, name)));
      if (!file) throw new KvError("not-found", `object ${name} not found in ${directory}`);
      try {
        for (let at = 0; ;) {
          const chunk = new Uint8Array(READ_BYTES);
          const bytes = await file.read(chunk, at);
          if (bytes === 0) return;
          yield chunk.subarray(0, bytes);
          at += bytes;
        }
      } finally {
        await file.close();
      }
    },
    async remove(name) {
      await unlessNotFound(fileSystem.remove(join(directory, name)));
      await unlessNotFound(fileSystem.syncDirectory(directory));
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
