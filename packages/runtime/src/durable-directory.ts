import { dirname } from "node:path";
import type { FileSystem } from "./file-system.ts";
import { ifExists } from "./open-file.ts";

/**
 * Creates `directory` and any missing parents, and syncs the parent of each directory that it
 * creates. Does nothing if `directory` exists.
 */
export async function makeDurableDirectory(
  fileSystem: FileSystem,
  directory: string,
): Promise<void> {
  const missing: string[] = [];
  for (let at = directory; !(await ifExists(fileSystem.list(at))); at = dirname(at)) {
    missing.push(at);
    if (dirname(at) === at) break;
  }
  if (missing.length === 0) return;
  await fileSystem.makeDirectory(directory);
  for (const created of missing.toReversed()) await fileSystem.syncDirectory(dirname(created));
}
