import { type FileSystem, makeDurableDirectory } from "@quorate/runtime";

const ZEROS = Buffer.alloc(64 * 1_024);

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

/** Copies the data directory of a stopped node, as a snapshot of its virtual machine would. */
export async function copyParts(
  from: FileSystem,
  to: FileSystem,
  directory: string,
): Promise<void> {
  const copy = async (path: string): Promise<void> => {
    const file = await from.open(path);
    const target = await to.open(path, { create: "new" });
    await target.truncate(await file.size());
    for (let position = 0; ; position += ZEROS.length) {
      const block = new Uint8Array(ZEROS.length);
      const length = await file.read(block, position);
      if (ZEROS.equals(block)) break; // The end of the file, or of the data in a preallocated one.
      await target.write(block.subarray(0, length), position);
    }
    await target.sync();
    await Promise.all([file.close(), target.close()]);
  };
  await makeDurableDirectory(to, directory);
  for (const part of await from.list(directory)) {
    const path = `${directory}/${part}`;
    if (part.includes(".")) {
      await copy(path);
    } else {
      await makeDurableDirectory(to, path);
      for (const name of await from.list(path)) await copy(`${path}/${name}`);
    }
  }
}
