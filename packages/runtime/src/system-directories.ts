import { mkdirSync, statSync } from "node:fs";
import { mkdir, stat } from "node:fs/promises";
import { dirname } from "node:path";

// Node's own `recursive` tries for ever where a directory exists and yet says "no such file" to a new one in it, as
// /proc does.

/**
 * Makes a directory of the machine and what is missing above it. Resolves with the first that it made.
 *
 * @param mode of each that it makes, before the umask
 * @throws what `mkdir` of `node:fs` does.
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
    const above = await makeDirectories(missingParent(path, error), mode);
    const own = await make();
    return above ?? own;
  });
}

/** As `makeDirectories`, and returns when they are there. */
export function makeDirectoriesSync(path: string): void {
  const make = (): void => {
    try {
      mkdirSync(path);
    } catch (error) {
      if (!statSync(path, { throwIfNoEntry: false })?.isDirectory()) throw error;
    }
  };
  try {
    make();
  } catch (error) {
    makeDirectoriesSync(missingParent(path, error));
    make();
  }
}

/** @throws `error`, unless it may come of a parent that is missing. */
function missingParent(path: string, error: unknown): string {
  const parent = dirname(path);
  if ((error as NodeJS.ErrnoException).code === "ENOENT" && parent !== path) return parent;
  throw error;
}
