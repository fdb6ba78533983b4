import { posix } from "node:path";

/**
 * Returns the changed files and those that use one, directly or through others. A file counts as
 * using another if it contains that file's name and is in the same package, or contains its import
 * path. This includes the programs that a test starts and the data that it reads by name.
 *
 * @param texts The contents of all files, by path from the repository root.
 * @param importPaths The import paths of the files that other packages can import, by path.
 */
export function affectedFiles(
  texts: ReadonlyMap<string, string>,
  changed: readonly string[],
  importPaths: ReadonlyMap<string, string>,
): ReadonlySet<string> {
  const affected = new Set(changed);
  // A Set visits the values that are added during the iteration.
  for (const used of affected) {
    const home = `${used.split("/", 2).join("/")}/`;
    const importPath = importPaths.get(used);
    for (const [path, text] of texts) {
      if (path.startsWith(home) && text.includes(posix.basename(used))) affected.add(path);
      if (importPath && text.includes(`"${importPath}"`)) affected.add(path);
    }
  }
  return affected;
}
