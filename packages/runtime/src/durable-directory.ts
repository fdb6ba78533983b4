import { dirname } from "node:path";
import type { FileSystem } from "./file-system.ts";

/**
 * Creates `directory` and any missing parents, and syncs the parent of each directory that it
 * creates. Does nothing if `directory` exists.
 */
export async function makeDurableDirectory(
  fileSystem: FileSystem,
  directory: string,
): Promise<void> {
  const missing: string[] = [];
  for (let at = directory; !(await exists(fileSystem, at)); at = dirname(at)) {
    missing.push(at);
    if (dirname(at) === at) break;
  }
  if (missing.length === 0) return;
  await fileSystem.makeDirectory(directory);
  for (const created of missing.toReversed()) await fileSystem.syncDirectory(dirname(created));
}

async function exists(fileSystem: FileSystem, directory: string): Promise<boolean> {
  try {
    await fileSystem.list(directory);
    return true;
  } catch (error) {
    if ((error as { code?: unknown }).code === "not-found") return false;
    throw error;
  }
}
