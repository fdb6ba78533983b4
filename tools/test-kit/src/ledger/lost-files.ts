import type { FileSystem } from "@quorate/runtime";

/** Returns every subset of `parts` except the empty one. */
export function subsetsOf<T>(parts: readonly T[]): T[][] {
  return parts.reduce<T[][]>((all, part) => [...all, [part], ...all.map((s) => [...s, part])], []);
}

/** Removes the named files of `directory`, and all files of its named subdirectories. */
export async function loseParts(
  disk: FileSystem,
  directory: string,
  parts: readonly string[],
): Promise<void> {
  for (const part of await disk.list(directory)) {
    if (!parts.includes(part)) continue;
    const path = `${directory}/${part}`;
    if (part.includes(".")) await disk.remove(path);
    else for (const name of await disk.list(path)) await disk.remove(`${path}/${name}`);
  }
}
