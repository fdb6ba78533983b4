import { mkdirSync, statSync } from "node:fs";
import { mkdir, stat } from "node:fs/promises";
import { dirname } from "node:path";

// Node's `recursive` option loops forever if a directory exists but creating an entry in it fails
// with ENOENT, as in /proc.

/**
 * Creates a directory and any missing parents. Resolves to the first directory created, if any.
 *
 * @param mode Permissions of each new directory, before the umask.
 * @throws The error from `mkdir` of `node:fs`.
 */
export async function makeDirectories(path: string, mode?: number): Promise<string | undefined> {
  const make = async (): Promise<string | undefined> => {
    try {
      await mkdir(path, mode);
      return path;
    } catch (error) {
      if ((await stat(path).catch(() => undefined))?.isDirectory()) return undefined;
      throw error;
    }
  };
  return make().catch(async (error: unknown) => {
    const firstParent = await makeDirectories(missingParent(path, error), mode);
    const own = await make();
    return firstParent ?? own;
  });
}

/** Synchronous version of `makeDirectories`. */
export function makeDirectoriesSync(path: string, mode?: number): void {
  const make = (): void => {
    try {
      mkdirSync(path, mode);
    } catch (error) {
      if (!statSync(path, { throwIfNoEntry: false })?.isDirectory()) throw error;
    }
  };
  try {
    make();
  } catch (error) {
    makeDirectoriesSync(missingParent(path, error), mode);
    make();
  }
}

/** Returns the parent of `path` if its absence could explain `error`, and otherwise throws `error`. */
function missingParent(path: string, error: unknown): string {
  const parent = dirname(path);
  if ((error as NodeJS.ErrnoException).code === "ENOENT" && parent !== path) return parent;
  throw error;
}
