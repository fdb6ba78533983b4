import { type File, type FileSystem, FileSystemError } from "@quorate/runtime";

/** Stands for the key slots at the start of an encrypted file. */
const HEADER = Buffer.alloc(4_096, "key slots");

/**
 * Models how an encrypted disk fails: creating a file writes a header, and a file with a corrupt
 * header cannot be opened. `EncryptedFileSystem` needs real randomness, which a simulation forbids,
 * so `test/replicas.test.ts` covers it instead.
 */
export function encryptedDisk(disk: FileSystem): FileSystem {
  return {
    async open(path, options) {
      const file = await disk.open(path, options);
      try {
        if (options?.create === "new") await file.write(HEADER, 0);
        else await checkHeader(file, path);
      } catch (error) {
        await file.close();
        throw error;
      }
      return afterHeader(file);
    },
    rename: (from, to) => disk.rename(from, to),
    list: (directory) => disk.list(directory),
    remove: (path) => disk.remove(path),
    makeDirectory: (path) => disk.makeDirectory(path),
    syncDirectory: (path) => disk.syncDirectory(path),
  };
}

async function checkHeader(file: File, path: string): Promise<void> {
  const header = Buffer.alloc(HEADER.length);
  await file.read(header, 0);
  if (!header.equals(HEADER))
    throw new FileSystemError("damaged", path, `the key slots of ${path} are corrupt`);
}

function afterHeader(file: File): File {
  const offset = HEADER.length;
  return {
    read: (into, position) => file.read(into, offset + position),
    write: (bytes, position) => file.write(bytes, offset + position),
    writeDurably: (bytes, position) => file.writeDurably(bytes, offset + position),
    sync: () => file.sync(),
    truncate: (size) => file.truncate(offset + size),
    size: async () => (await file.size()) - offset,
    close: () => file.close(),
  };
}
