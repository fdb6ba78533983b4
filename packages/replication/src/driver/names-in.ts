import type { FileSystem } from "@quorate/runtime";
import { ifExists } from "@quorate/runtime/internal";

/** Lists a directory. One that does not exist has no entries. */
export async function namesIn(directory: string, fileSystem: FileSystem): Promise<string[]> {
  return (await ifExists(fileSystem.list(directory))) ?? [];
}
