import { join } from "node:path";
import {
  type FileSystem,
  FileSystemError,
  type ObjectStore,
  systemFileSystem,
} from "@quorate/runtime";
import { encrypts } from "@quorate/runtime/internal";
import { directoryObjects as objectsIn, UNFINISHED } from "@quorate/runtime/objects/internal";
import { is } from "@quorate/runtime/options/internal";
import { ENVIRONMENT_RULES } from "../environment-rules.ts";
import { KvError, validate } from "../kv-error.ts";

/** The parts and manifests of backups have a time in their names. Other files are not ours. */
const BACKUP_NAME = /(?:^|_)\d{8}T\d{6}\.\d{3}Z_/;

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
  const objects = objectsIn(fileSystem, directory, KvError);
  const put: ObjectStore["put"] = (name, chunks) =>
    objects.put(name, chunks).catch(async (error: unknown) => {
      if (error instanceof FileSystemError && error.code === "no-space") {
        await removeUnfinished(fileSystem, directory).catch(() => {});
      }
      throw error;
    });
  return { ...objects, put, isEncrypted: encrypts(fileSystem) };
}

/**
 * Frees the space that killed backups have left. A running backup's file looks the same, so this is
 * only for a full disk, where that backup would fail too. It then fails at its rename.
 */
async function removeUnfinished(fileSystem: FileSystem, directory: string): Promise<void> {
  for (const name of await fileSystem.list(directory)) {
    if (!name.endsWith(UNFINISHED) || !BACKUP_NAME.test(name)) continue;
    await fileSystem.remove(join(directory, name)).catch(() => {});
  }
}
