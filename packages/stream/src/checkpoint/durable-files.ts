import type { FileSystem } from "@quorate/runtime";
import { ifExists, openFile, replaceFile } from "@quorate/runtime/internal";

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
  await using file = await ifExists(openFile(fileSystem, path));
  if (!file) return undefined;
  const size = await file.size();
  const position = Math.max(0, from(size));
  const bytes = new Uint8Array(Math.max(0, Math.min(length, size - position)));
  const read = await file.read(bytes, position);
  return { bytes: bytes.subarray(0, read), position };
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
