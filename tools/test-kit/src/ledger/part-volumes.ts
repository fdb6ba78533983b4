import { type FileSystem, makeDurableDirectory } from "@quorate/runtime";

/** The data directory as a node sees it. */
export const DATA_DIRECTORY = "/data";
/** The entries of a member's data directory. */
export const FILE_PARTS = ["log", "hard-state", "snapshots", "member.json"] as const;
export type FilePart = (typeof FILE_PARTS)[number];

/** The directory on the simulated disk that holds each part. */
export type Volumes = Readonly<Record<FilePart, string>>;

/** Puts every part on the same volume. */
export function allOn(volume: string): Volumes {
  return { log: volume, "hard-state": volume, snapshots: volume, "member.json": volume };
}

/**
 * Presents parts on several volumes as one data directory. Moving a part to an unused volume loses
 * it, and moving it to another cluster's volume replaces it, both atomically.
 */
export async function mountParts(disk: FileSystem, volumes: Volumes): Promise<FileSystem> {
  const distinct = [...new Set(Object.values(volumes))];
  for (const volume of distinct) await makeDurableDirectory(disk, volume);
  const locate = (path: string): string => {
    const part = FILE_PARTS.find((name) => path.startsWith(`${DATA_DIRECTORY}/${name}`));
    return part ? path.replace(DATA_DIRECTORY, volumes[part]) : path;
  };
  return {
    open: (path, options) => disk.open(locate(path), options),
    rename: (from, to) => disk.rename(locate(from), locate(to)),
    remove: (path) => disk.remove(locate(path)),
    makeDirectory: (path) => disk.makeDirectory(locate(path)),
    async list(directory) {
      if (directory !== DATA_DIRECTORY) return disk.list(locate(directory));
      const names: string[] = [];
      for (const part of FILE_PARTS) {
        if ((await disk.list(volumes[part])).includes(part)) names.push(part);
      }
      return names.sort();
    },
    async syncDirectory(path) {
      for (const each of path === DATA_DIRECTORY ? distinct : [locate(path)]) {
        await disk.syncDirectory(each);
      }
    },
  };
}
