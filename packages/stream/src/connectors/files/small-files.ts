import { readUpTo } from "@quorate/records/internal";
import { fileSource } from "./file-identity.ts";
import type { InputDisk, InputFile } from "./input-disk.ts";

const MAX_FILE_BYTES = 2 ** 16;
const MAX_TOTAL_BYTES = 2 ** 26;

/**
 * Retains the content of small files, because opening one costs more than reading it, and a file is
 * identified, checked for its order and read. A run that follows files cannot use it.
 */
export class SmallFiles implements InputDisk {
  readonly list: InputDisk["list"];
  readonly subdirectories: InputDisk["subdirectories"];
  readonly #disk: InputDisk;
  readonly #contents = new Map<string, { readonly bytes: Buffer; readonly version: string }>();
  /** The `Entry.version` that each file had in its last `stat`. */
  readonly #versions = new Map<string, string>();
  #totalBytes = 0;

  constructor(disk: InputDisk) {
    this.#disk = disk;
    this.list = (directory) => disk.list(directory);
    this.subdirectories = (directory) => disk.subdirectories(directory);
  }

  async stat(paths: readonly string[]): ReturnType<InputDisk["stat"]> {
    const entries = await this.#disk.stat(paths);
    for (const [at, path] of paths.entries()) this.#versions.set(path, entries[at]?.version ?? "");
    return entries;
  }

  async open(path: string): Promise<InputFile | undefined> {
    const version = this.#versions.get(path) ?? "";
    const retained = this.#contents.get(path);
    if (retained?.version === version) return inMemory(retained.bytes);
    const file = await this.#disk.open(path);
    if (!file || this.#totalBytes >= MAX_TOTAL_BYTES) return file;
    let isLarge = false;
    try {
      const size = await file.size();
      isLarge = size > MAX_FILE_BYTES;
      if (isLarge) return file;
      const bytes = await readUpTo(fileSource(file, 0), size);
      this.#totalBytes += size;
      this.#contents.set(path, { bytes, version });
      return inMemory(bytes);
    } finally {
      if (!isLarge) await file.close();
    }
  }
}

function inMemory(bytes: Buffer): InputFile {
  return {
    read: async (into, position) => (position < bytes.length ? bytes.copy(into, 0, position) : 0),
    size: async () => bytes.length,
    close: async () => {},
  };
}
