import type { FileSystem } from "@quorate/runtime";
import { ifExists, readFile } from "@quorate/runtime/internal";

/** Returns the content of a small file, or undefined if it does not exist. */
export async function readText(fileSystem: FileSystem, path: string): Promise<string | undefined> {
  const bytes = await ifExists(readFile(fileSystem, path));
  return bytes && new TextDecoder().decode(bytes);
}
