import { basename, dirname } from "node:path";
import { type FileSystem, systemFileSystem } from "@quorate/runtime";

/**
 * Quarantines a directory by renaming it durably, and returns the new path. Returns an empty list
 * if the directory is missing, as after an interrupted repair.
 *
 * @param label becomes part of the new name
 */
export function putAside(directory: string, label = "damaged"): Promise<readonly string[]> {
  return quarantine(systemFileSystem, directory, label);
}

/** Same as `putAside`, on any file system. */
export async function quarantine(
  fileSystem: FileSystem,
  directory: string,
  label = "damaged",
): Promise<readonly string[]> {
  const parent = dirname(directory);
  const siblings = await fileSystem.list(parent).catch((): string[] => []);
  const exists = (path: string): boolean => siblings.includes(basename(path));
  if (!exists(directory)) return [];
  let number = 1;
  while (exists(`${directory}.${label}-${number}`)) number++;
  const name = `${directory}.${label}-${number}`;
  await fileSystem.rename(directory, name);
  await fileSystem.syncDirectory(parent);
  return [name];
}
