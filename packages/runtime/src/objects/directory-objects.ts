import { stat } from "node:fs/promises";
import { join } from "node:path";
import { makeDurableDirectory } from "../durable-directory.ts";
import type { FileSystem } from "../file-system.ts";
import { ifExists, openFile } from "../open-file.ts";
import type { Rule } from "../options/rules.ts";
import { Validator } from "../options/validator.ts";
import { readChunks } from "../read-chunks.ts";
import { replaceFile } from "../replace-file.ts";
import { translateErrors } from "../system-error.ts";
import { systemFileSystem } from "../system-file-system.ts";
import type { ObjectStore, StoredObject, StoreErrorClass } from "./object-store.ts";

/** The suffix of a file that is still being written, or that a crash has left. */
export const UNFINISHED = ".unfinished";
/** The number of files whose size `list` reads concurrently. */
const LIST_CONCURRENCY = 32;

/** Other names would leave the directory, or would be stored and never listed. */
const OBJECT_NAME: Rule = {
  expected: `a file name without a directory that does not end with ${UNFINISHED}`,
  accepts: (name) =>
    typeof name === "string" && !/^\.{0,2}$|\/|\.\.\\/.test(name) && !name.endsWith(UNFINISHED),
};

/**
 * Stores objects as files in a directory. An invalid name or a missing object is a `StoreError`, and
 * any other failure is the file system's error.
 */
export function directoryObjects(
  fileSystem: FileSystem,
  directory: string,
  StoreError: StoreErrorClass,
): ObjectStore {
  const validate: Validator = new Validator((message) => new StoreError("invalid-option", message));
  const pathOf = (name: string): string => {
    validate.argument("name", name, OBJECT_NAME);
    return join(directory, name);
  };
  return {
    async list() {
      const names = (await ifExists(fileSystem.list(directory))) ?? [];
      const finished = names.filter((name) => !name.endsWith(UNFINISHED));
      return withSizes(fileSystem, directory, finished.toSorted());
    },
    async put(name, chunks) {
      const path = pathOf(name);
      await makeDurableDirectory(fileSystem, directory);
      await replaceFile(fileSystem, path, chunks, { temporaryPath: path + UNFINISHED });
    },
    async *get(name) {
      await using file = await ifExists(openFile(fileSystem, pathOf(name), { readOnly: true }));
      if (!file) throw new StoreError("not-found", `object ${name} not found in ${directory}`);
      yield* readChunks(file);
    },
    async remove(name) {
      await ifExists(fileSystem.remove(pathOf(name)));
      await ifExists(fileSystem.syncDirectory(directory));
    },
  };
}

async function withSizes(
  fileSystem: FileSystem,
  directory: string,
  names: readonly string[],
): Promise<StoredObject[]> {
  const objects: StoredObject[] = [];
  for (let at = 0; at < names.length; at += LIST_CONCURRENCY) {
    const batch = names.slice(at, at + LIST_CONCURRENCY).map(async (name) => {
      const bytes = await ifExists(sizeOf(fileSystem, join(directory, name)));
      return bytes === undefined ? [] : [{ name, bytes }];
    });
    objects.push(...(await Promise.all(batch)).flat());
  }
  return objects;
}

/** Returns a file's size in bytes, or undefined if the path is a directory. */
async function sizeOf(fileSystem: FileSystem, path: string): Promise<number | undefined> {
  // Unrelated entries, such as pipes or other users' files, must not be opened.
  if (fileSystem === systemFileSystem) {
    const stats = await translateErrors("stat", path, () => stat(path));
    return stats.isFile() ? stats.size : undefined;
  }
  await using file = await openFile(fileSystem, path).catch(async (error: unknown) => {
    // `FileSystem` has no `stat`, but only a directory can be listed.
    if (await fileSystem.list(path).catch(() => undefined)) return undefined;
    throw error;
  });
  return await file?.size();
}
