import { type FileSystem, type ObjectStore, systemFileSystem } from "@quorate/runtime";
import { encrypts } from "@quorate/runtime/internal";
import { directoryObjects as objectsIn } from "@quorate/runtime/objects/internal";
import { is } from "@quorate/runtime/options/internal";
import { ENVIRONMENT_RULES } from "../environment-rules.ts";
import { KvError, validate } from "../kv-error.ts";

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
  return Object.assign(objectsIn(fileSystem, directory, KvError), {
    isEncrypted: encrypts(fileSystem),
  });
}
