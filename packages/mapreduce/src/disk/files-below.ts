import type { Disk } from "./disk.ts";

/** Returns the paths of all files below a directory, relative to it and separated by slashes. */
export function filesBelow(tree: Pick<Disk, "list" | "isDirectory">, directory: string): string[] {
  return tree.list(directory).flatMap((name) => {
    const path = `${directory}/${name}`;
    return tree.isDirectory(path)
      ? filesBelow(tree, path).map((file) => `${name}/${file}`)
      : [name];
  });
}
