import { type FileSystem, FileSystemError } from "@quorate/runtime";
import { replaceFile } from "@quorate/runtime/internal";

/** Small parts are combined into writes of up to this size. */
const CHUNK_BYTES = 2 ** 20;
export const UNFINISHED = ".unfinished";

/** Writes a file atomically. Its name is durable once the caller has synced the directory. */
export function writeWhole(
  fileSystem: FileSystem,
  path: string,
  parts: Iterable<Uint8Array> | AsyncIterable<Uint8Array>,
): Promise<void> {
  const options = { temporaryPath: path + UNFINISHED, syncDirectory: false };
  return replaceFile(fileSystem, path, inChunks(parts), options);
}

/** Reads a whole file. Returns `undefined` if it does not exist. */
export async function readWhole(
  fileSystem: FileSystem,
  path: string,
): Promise<Uint8Array | undefined> {
  return (await readPart(fileSystem, path, () => 0))?.bytes;
}

/**
 * Reads up to `length` bytes, starting at the position that `from` computes from the file's size. A
 * negative position counts as 0. Returns `undefined` if the file does not exist.
 */
export async function readPart(
  fileSystem: FileSystem,
  path: string,
  from: (size: number) => number,
  length: number = Infinity,
): Promise<{ readonly bytes: Uint8Array; readonly position: number } | undefined> {
  try {
    const file = await fileSystem.open(path);
    try {
      const size = await file.size();
      const position = Math.max(0, from(size));
      const bytes = new Uint8Array(Math.max(0, Math.min(length, size - position)));
      const read = await file.read(bytes, position);
      return { bytes: bytes.subarray(0, read), position };
    } finally {
      await file.close();
    }
  } catch (error) {
    if (isNotFound(error)) return undefined;
    throw error;
  }
}

export async function removeIfExists(fileSystem: FileSystem, path: string): Promise<void> {
  try {
    await fileSystem.remove(path);
  } catch (error) {
    if (!isNotFound(error)) throw error;
  }
}

function isNotFound(error: unknown): boolean {
  return error instanceof FileSystemError && error.code === "not-found";
}

/** Concatenates small parts, and passes large ones through without copying. */
async function* inChunks(
  parts: Iterable<Uint8Array> | AsyncIterable<Uint8Array>,
): AsyncGenerator<Uint8Array> {
  let gathered: Uint8Array[] = [];
  let bytes = 0;
  for await (const part of parts) {
    if (bytes + part.length > CHUNK_BYTES && bytes > 0) {
      yield Buffer.concat(gathered);
      gathered = [];
      bytes = 0;
    }
    if (part.length >= CHUNK_BYTES) {
      yield part;
      continue;
    }
    gathered.push(part);
    bytes += part.length;
  }
  if (bytes > 0) yield Buffer.concat(gathered);
}
