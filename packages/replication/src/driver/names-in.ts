import { type FileSystem, FileSystemError } from "@quorate/runtime";

/** Lists a directory. One that does not exist has no entries. */
export async function namesIn(directory: string, fileSystem: FileSystem): Promise<string[]> {
  try {
    return await fileSystem.list(directory);
  } catch (error) {
    if (error instanceof FileSystemError && error.code === "not-found") return [];
    throw error;
  }
}
