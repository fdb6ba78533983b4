/**
 * The file operations that durable storage needs. The implementation defines the path syntax;
 * `systemFileSystem` takes the paths of `node:fs`. Every failure is a `FileSystemError`.
 *
 * Two things survive a power loss: bytes covered by a completed `sync` or `writeDurably`, and
 * creations, renames and removals covered by a completed `syncDirectory`. Any other change may
 * survive, vanish, or survive in part.
 */
export interface FileSystem {
  /** Opens a file for reading and writing. */
  open(path: string, options?: OpenOptions): Promise<File>;
  /** Renames a file atomically, replacing any file at `to`. Open handles follow the file. */
  rename(from: string, to: string): Promise<void>;
  /** Returns the names of a directory's entries, without their path, sorted by UTF-16 code units. */
  list(directory: string): Promise<string[]>;
  /** Removes a file. Rejects with `not-found` if it does not exist. */
  remove(path: string): Promise<void>;
  /** Creates a directory and any missing parents. Does nothing if the directory exists. */
  makeDirectory(path: string): Promise<void>;
  /** Makes the creations, renames and removals in a directory durable. */
  syncDirectory(path: string): Promise<void>;
  /**
   * For a wrapper, the file system that stores its files under the same paths. Logs and nodes lock
   * their directories only if this leads to `systemFileSystem`.
   */
  readonly underlying?: FileSystem;
  /** Whether this file system encrypts its files, so that nothing may be stored past it. */
  readonly isEncrypted?: boolean;
}

/** Options for `FileSystem.open`. */
export interface OpenOptions {
  /**
   * - `existing`: opens the file, and rejects with `not-found` if it is missing.
   * - `new`: creates the file, and rejects with `already-exists` if it exists.
   *
   * @default "existing"
   */
  readonly create?: "existing" | "new";
  /**
   * Permissions of a new file, before the umask. Only `systemFileSystem` applies them.
   *
   * @default 0o600
   * @internal
   */
  readonly mode?: number;
  /** Opens an existing file without needing write access. A file system may ignore it. @internal */
  readonly readOnly?: boolean;
}

/**
 * An open file. Each read and write specifies its position, in bytes. Several may be in flight
 * concurrently, in which case the order of overlapping ones is undefined.
 */
export interface File {
  /**
   * Fills `into` with the bytes from `position`. Resolves to the number of bytes read, which is less
   * than `into.length` only at the end of the file.
   */
  read(into: Uint8Array, position: number): Promise<number>;
  /**
   * Writes all of `bytes` at `position`, extending the file as needed. If it rejects, any part may
   * have been written. Do not modify `bytes` until it settles.
   */
  write(bytes: Uint8Array, position: number): Promise<void>;
  /**
   * Writes `bytes` and makes them durable, in one system call where possible. Unlike `sync`, it does
   * not cover earlier writes.
   */
  writeDurably(bytes: Uint8Array, position: number): Promise<void>;
  /**
   * Makes the file's size and all writes completed before this call durable (fdatasync).
   *
   * Do not retry after a failure, and do not trust the file: the system may have dropped the pages
   * that it could not write, and then reports success the next time (Rebello et al., "Can
   * Applications Recover from fsync Failures?", USENIX ATC 2020).
   */
  sync(): Promise<void>;
  /** Shortens the file to `size` bytes, or extends it with zeros. */
  truncate(size: number): Promise<void>;
  /** Returns the file's size in bytes. */
  size(): Promise<number>;
  /**
   * Closes the file without making anything durable. Operations in flight either complete or reject
   * with `closed`. A second call has no effect.
   */
  close(): Promise<void>;
}
