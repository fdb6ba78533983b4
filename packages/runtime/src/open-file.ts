import type { File, FileSystem, OpenOptions } from "./file-system.ts";

/**
 * Opens a file for `await using`, which closes it at the end of the block. `File` itself has no
 * `Symbol.asyncDispose`, so that users' file systems need not implement it.
 *
 * The disposal ignores a failure to close, which loses nothing that was read or synced. Otherwise,
 * a `SuppressedError` without a `code` would replace the error of the block.
 */
export async function openFile(
  fileSystem: Pick<FileSystem, "open">,
  path: string,
  options?: OpenOptions,
): Promise<File & AsyncDisposable> {
  const file = await fileSystem.open(path, options);
  return {
    read: (into, position) => file.read(into, position),
    write: (bytes, position) => file.write(bytes, position),
    writeDurably: (bytes, position) => file.writeDurably(bytes, position),
    sync: () => file.sync(),
    truncate: (size) => file.truncate(size),
    size: () => file.size(),
    close: () => file.close(),
    [Symbol.asyncDispose]: () => file.close().catch(() => {}),
  };
}

/** Reads a whole file, without needing write access. Rejects with `not-found` if it does not exist. */
export async function readFile(
  fileSystem: Pick<FileSystem, "open">,
  path: string,
): Promise<Uint8Array> {
  await using file = await openFile(fileSystem, path, { readOnly: true });
  const bytes = new Uint8Array(await file.size());
  return bytes.subarray(0, await file.read(bytes, 0));
}

/**
 * Resolves to the result of an operation of a `FileSystem` or of `node:fs`, or to `undefined` if
 * its file or directory does not exist.
 */
export async function ifExists<T>(operation: Promise<T>): Promise<T | undefined> {
  try {
    return await operation;
  } catch (error) {
    const code = (error as { readonly code?: unknown } | undefined)?.code;
    if (code === "not-found" || code === "ENOENT") return undefined;
    throw error;
  }
}
