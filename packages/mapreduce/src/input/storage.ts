import nativePaths, { posix } from "node:path";
import { DFS, type DfsBlock, dfsDisk, dfsTree, inDfs } from "../disk/dfs-disk.ts";
import type { Disk, FileTree } from "../disk/disk.ts";
import { rejectUrl } from "../disk/local-path.ts";
import { systemDisk } from "../disk/system-disk.ts";
import { recoverOutput } from "../result/recover-output.ts";
import { s3PathOf } from "../s3/buckets.ts";
import type { S3Disk } from "../s3/s3-disk.ts";
import { s3File } from "../s3/s3-file.ts";
import { versionOf } from "./file-version.ts";
import type { Split } from "./input.ts";
import { type ClosableFile, openedFile } from "../disk/opened-file.ts";

/** Where the files of one scheme are: on a disk, in the distributed file system or in S3. */
export interface Storage {
  readonly scheme: "local" | "dfs" | "s3";
  readonly tree: FileTree;
  /** The separator in a path, besides the slash. */
  readonly sep: string;
  /** Returns the absolute form of a path. */
  resolve(path: string): string;
  /** Makes a path that the user gave ready to be searched. */
  prepare?(path: string): void;
  /** @param planned The version in the file's split, if it has one. */
  open(file: string, planned?: Split["version"], signal?: AbortSignal): ClosableFile;
  /** Returns the version to record in the file's splits, by which a task detects a replacement. */
  versionOf(file: string, opened: ClosableFile): Split["version"];
  /** Returns the hosts of each block, so that tasks can run near their data. */
  blocks?(file: string): readonly DfsBlock[];
}

export interface Disks {
  readonly local: Disk;
  /** Needed to find objects, but not to read a planned one. */
  readonly s3?: S3Disk | undefined;
}

export function storageOf(path: string, { local, s3 }: Disks): Storage {
  if (inDfs(path) !== undefined) return { ...DFS_STORAGE, tree: dfsTree() };
  return readsS3(path, local) ? s3Storage(s3!) : localStorage(local);
}

/**
 * Whether a path is read from S3. If another disk than `systemDisk` was passed in, it handles
 * `s3://` paths too, so that a test with it sends no request.
 */
export function readsS3(path: string, local: Disk): boolean {
  return local === systemDisk && s3PathOf(path) !== undefined;
}

function localStorage(disk: Disk): Storage {
  return {
    scheme: "local",
    tree: disk,
    sep: nativePaths.sep,
    resolve: (path) => nativePaths.resolve(path),
    prepare(path) {
      rejectUrl("input", path, "invalid-input");
      recoverOutput(disk, nativePaths.resolve(path));
    },
    open: (file) => openedFile(disk.open(file)),
    versionOf: (_file, opened) => versionOf(opened),
  };
}

const DFS_STORAGE: Omit<Storage, "tree"> = {
  scheme: "dfs",
  sep: posix.sep,
  resolve: (path) => DFS + posix.resolve(inDfs(path)!),
  open: (file) => openedFile(dfsDisk.open(file)),
  versionOf: (_file, opened) => versionOf(opened),
  blocks: (file) => dfsDisk.blocks(file),
};

function s3Storage(disk: S3Disk): Storage {
  return {
    scheme: "s3",
    tree: disk,
    sep: posix.sep,
    // Lowercases the scheme, and removes a trailing slash.
    resolve: (path) => `s3${path.slice(2).replace(/\/$/, "")}`,
    open(file, planned, signal) {
      const version = planned && "etag" in planned ? planned : disk.versionOf(file);
      return s3File(s3PathOf(file)!, version, signal);
    },
    versionOf: (file) => disk.versionOf(file),
  };
}
