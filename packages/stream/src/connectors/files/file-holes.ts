import { HOLE_BYTES, readUpTo } from "@quorate/records/internal";
import { fileSource } from "./file-identity.ts";
import type { InputDisk, InputFile } from "./input-disk.ts";

/**
 * Hides the zero bytes at the start of each file. A writer without `O_APPEND` leaves them when it
 * continues at its old offset in a truncated log.
 */
export function withoutHoles(disk: InputDisk): InputDisk {
  return {
    list: (directory) => disk.list(directory),
    subdirectories: (directory) => disk.subdirectories(directory),
    stat: (paths) => disk.stat(paths),
    async open(path) {
      const file = await disk.open(path);
      if (!file) return undefined;
      const start = await holeEnd(file).catch(async (error: unknown) => {
        await file.close();
        throw error;
      });
      if (start === 0) return file;
      return {
        read: (into, position) => file.read(into, start + position),
        size: async () => Math.max(0, (await file.size()) - start),
        close: () => file.close(),
      };
    },
  };
}

/** Uses a binary search, because the hole is as large as all earlier files of the log. */
async function holeEnd(file: InputFile): Promise<number> {
  const isHole = async (at: number): Promise<boolean> => {
    const bytes = await readUpTo(fileSource(file, at), HOLE_BYTES);
    return bytes.length === HOLE_BYTES && bytes.every((byte) => byte === 0);
  };
  if (!(await isHole(0))) return 0;
  let [inside, outside] = [0, await file.size()];
  while (outside - inside > 1) {
    const middle = Math.floor((inside + outside) / 2);
    if (await isHole(middle)) inside = middle;
    else outside = middle;
  }
  return inside + HOLE_BYTES;
}
