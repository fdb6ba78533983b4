import { basename, dirname, join } from "node:path";
import { makeDurableDirectory } from "./durable-directory.ts";
import { FileSystemError } from "./file-system-error.ts";
import type { File, FileSystem } from "./file-system.ts";
import { ifExists } from "./open-file.ts";
import type { Random } from "./random.ts";

/** Text to store as UTF-8, consecutive chunks, or a function that writes to the open file. */
type Contents =
  | string
  | Iterable<Uint8Array>
  | AsyncIterable<Uint8Array>
  | ((file: File) => Promise<void>);

interface ReplaceOptions {
  /** Where the contents are written first. Defaults to the path with `.new` appended. */
  readonly temporaryPath?: string;
  /** Same as `OpenOptions.mode`. */
  readonly mode?: number;
  /** Pass `false` if the caller syncs the directory, for example once for several files. */
  readonly syncDirectory?: boolean;
}

/**
 * Creates or replaces a file atomically and durably: a crash leaves the old or the new contents.
 * On Windows, the file at `path` must not be open.
 */
export async function replaceFile(
  fileSystem: FileSystem,
  path: string,
  contents: Contents,
  { temporaryPath = `${path}.new`, mode, syncDirectory = true }: ReplaceOptions = {},
): Promise<void> {
  const create = (): Promise<File> =>
    fileSystem.open(temporaryPath, { create: "new", ...(mode !== undefined && { mode }) });
  const file = await create().catch(async (error: unknown) => {
    if ((error as FileSystemError).code !== "already-exists") throw error;
    await fileSystem.remove(temporaryPath); // left by a crash
    return create();
  });
  try {
    try {
      await write(file, contents);
      await file.sync();
    } finally {
      // With `await using`, a disk that fails both calls would give an error without a `code`.
      await file.close();
    }
    await fileSystem.rename(temporaryPath, path);
  } catch (error) {
    await fileSystem.remove(temporaryPath).catch(() => {});
    throw error;
  }
  if (syncDirectory) await fileSystem.syncDirectory(dirname(path));
}

/**
 * Creates a file and its directory atomically and durably, and never replaces a file.
 *
 * A rename replaces its target. Each attempt therefore removes the temporary files of all others,
 * crashed or concurrent, before it checks that the target does not exist. A competitor has then
 * either renamed its file already, which the check detects, or has no file left to rename.
 *
 * @throws {FileSystemError} `already-exists`, or any failure of the disk.
 */
export async function createFile(
  fileSystem: FileSystem,
  path: string,
  contents: Contents,
  random: Random,
): Promise<void> {
  const directory = dirname(path);
  const prefix = `.${basename(path)}.partial-`;
  const own = prefix + random.next().toString(36).slice(2);
  const writeIfAbsent = async (file: File): Promise<void> => {
    for (const name of await fileSystem.list(directory)) {
      if (name.startsWith(prefix) && name !== own) await fileSystem.remove(join(directory, name));
    }
    await requireAbsent(fileSystem, path);
    await write(file, contents);
  };
  await makeDurableDirectory(fileSystem, directory);
  await replaceFile(fileSystem, path, writeIfAbsent, { temporaryPath: join(directory, own) });
}

async function requireAbsent(fileSystem: FileSystem, path: string): Promise<void> {
  const file = await ifExists(fileSystem.open(path, { readOnly: true }));
  if (!file) return;
  await file.close();
  throw new FileSystemError("already-exists", path, `${path} already exists; choose a new name`);
}

async function write(file: File, contents: Contents): Promise<void> {
  if (typeof contents === "function") return contents(file);
  if (typeof contents === "string") return file.write(new TextEncoder().encode(contents), 0);
  let position = 0;
  for await (const chunk of contents) {
    await file.write(chunk, position);
    position += chunk.length;
  }
}
