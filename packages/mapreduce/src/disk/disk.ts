/**
 * The file operations that tasks need for spills, merges and output parts. They are synchronous
 * because `emit` is: a full buffer is written before the next pair is accepted, which bounds memory
 * however much the job emits. This is why tasks run on their own threads.
 *
 * Every failure is a `FileSystemError` from `@quorate/runtime`. As in that package's `FileSystem`,
 * file contents are durable after `sync`, and directory entries after `syncDirectory`.
 */
export interface Disk {
  /** Creates a file for writing. Fails with `already-exists` if the path exists. */
  create(path: string): DiskWriter;
  /** Opens a file for reading. Fails with `not-found` if it is missing. */
  open(path: string): DiskReader;
  /** Atomically renames a file or directory. Replaces an existing file at `to`. */
  rename(from: string, to: string): void;
  /** Removes a file, or a directory recursively. A missing path is not an error. */
  remove(path: string): void;
  /**
   * Creates a directory and any missing parents. An existing directory is not an error.
   *
   * @param mode The permissions of the new directories, which the umask reduces.
   */
  makeDirectory(path: string, mode?: number): void;
  /** Returns the sorted entry names of a directory. Fails with `not-found` if it is missing. */
  list(directory: string): string[];
  exists(path: string): boolean;
  /** Returns false for a file or a missing path. */
  isDirectory(path: string): boolean;
  /** Resolves the symbolic links in an existing path. Omit it if the disk has no links. */
  realPath?(path: string): string;
  /** Returns undefined for a missing path. Omit it if the disk has no links. @internal */
  linkStatus?(path: string): LinkStatus | undefined;
  /** Whether a volume is mounted at an existing path. Omit it if the disk has no volumes. */
  isMountPoint?(path: string): boolean;
  /** Makes a directory's entries durable. */
  syncDirectory(path: string): void;
}

/** The mode of a directory for temporary files, which hold records: only its owner has access. */
export const PRIVATE_MODE = 0o700;

/** The operations that find input files. */
export type FileTree = Pick<Disk, "list" | "exists" | "isDirectory" | "realPath" | "linkStatus">;

/** How a path leads to its file. */
export interface LinkStatus {
  /** A `stale` link names a missing file of its own directory, so it hides no unmounted volume. */
  readonly kind: "direct" | "symbolic" | "stale";
  /** An ID that the hard links of the file share, if it has several. */
  readonly hardLinkId: string | undefined;
}

export interface DiskWriter {
  /** Appends all the bytes. The caller may reuse the array afterwards. */
  append(bytes: Uint8Array): void;
  /** Makes the appended bytes durable. After a failure, treat them as lost and do not retry. */
  sync(): void;
  /** Closes the file's descriptor until the next call needs it. @internal */
  suspend?(): void;
  close(): void;
}

export interface DiskReader {
  /** File size in bytes. */
  readonly size: number;
  /** @internal */
  readonly identity?: FileIdentity | undefined;
  /** Fetches the metadata again. The properties describe the file when it was opened. @internal */
  readonly currentStatus?: (() => FileStatus) | undefined;
  /**
   * Fills `into` from `position` and returns the byte count, which is short only at end of file.
   */
  read(into: Uint8Array, position: number): number;
  close(): void;
}

export interface FileStatus {
  readonly size: number;
  readonly identity?: FileIdentity | undefined;
}

/** Distinguishes a file from another one that takes its path. */
export interface FileIdentity {
  /** Names the machine and the file system. */
  readonly volume: string;
  /** Unique within the volume, such as an inode number. */
  readonly number: number;
  readonly modifiedAtMs: number;
}

/** Creates a file with durable contents. The caller must still sync its directory. */
export function writeSynced(disk: Disk, path: string, text: string): void {
  const file = disk.create(path);
  // With `using`, a disk that also fails the close would throw a `SuppressedError` without a code.
  try {
    file.append(Buffer.from(text));
    file.sync();
  } finally {
    file.close();
  }
}
