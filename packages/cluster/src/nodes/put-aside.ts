import { rename, stat } from "node:fs/promises";
import { dirname } from "node:path";
import { systemFileSystem } from "@quorate/runtime";

/**
 * Quarantines a directory by renaming it durably, and returns the new path. Returns an empty list
 * if the directory is missing, as after an interrupted repair.
 *
 * @param label becomes part of the new name
 * @internal
 */
export async function putAside(folder: string, label = "damaged"): Promise<readonly string[]> {
  if (!(await exists(folder))) return [];
  let number = 1;
  while (await exists(`${folder}.${label}-${number}`)) number++;
  const name = `${folder}.${label}-${number}`;
  await rename(folder, name);
  await systemFileSystem.syncDirectory(dirname(folder));
  return [name];
}

async function exists(path: string): Promise<boolean> {
  return stat(path).then(
    () => true,
    () => false,
  );
}
