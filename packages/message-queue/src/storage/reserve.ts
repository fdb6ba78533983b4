/**
 * Disk space that a node sets aside so that it can still delete data when the disk is full.
 *
 * The reserve is a directory of small files. Removing a file needs no space on any file system,
 * including an encrypted one, and releasing one file at a time leaves little for other writers.
 */
import { type File, type FileSystem } from "@quorate/runtime";
import { ifExists, serialQueue } from "@quorate/runtime/internal";
import { isNoSpace, withFile } from "./segments.ts";

/**
 * - `full`: a write found no space. Publishing is rejected.
 * - `exhausted`: only the protected part of the reserve is left. Only deletions are accepted.
 */
export type DiskLevel = "normal" | "full" | "exhausted";

const FILE_BYTES = 128 * 1_024;
/** Minimum size of both the protected part and the working part. */
const MIN_PART_BYTES = 2 * FILE_BYTES;
const MAX_WORKING_BYTES = 32 * 1_024 * 1_024;
/** A larger log write holds messages, and must not use the protected part. */
const SMALL_WRITE_BYTES = 32 * 1_024;

/**
 * The protected part has room for a checkpoint file and for the commands that delete data. The
 * working part takes the messages that are in flight when the disk fills up, and later commits.
 */
export class Reserve {
  /** Set when a write finds no space. The owner clears it when a checkpoint succeeds again. */
  isFull = false;
  /**
   * Makes the log retain fewer entries after a snapshot. Set with `isFull`, and cleared by the
   * owner when the log has been trimmed afterwards.
   */
  isLow = false;
  /** Size of the last checkpoint file. */
  checkpointBytes = 0;
  /** Size of all segments at the last checkpoint. */
  storedBytes = 0;
  /** Size of the largest log write, as an estimate of the messages in flight. */
  largestWriteBytes = 0;
  /** Called after each write that found no space. */
  onNoSpace: () => void = () => {};
  readonly #fileSystem: FileSystem;
  readonly #directory: string | undefined;
  /** The files are named from 1 to this number. */
  #files = 0;
  readonly #change = serialQueue();

  private constructor(fileSystem: FileSystem, directory: string | undefined) {
    this.#fileSystem = fileSystem;
    this.#directory = directory;
  }

  /** @param directory Without it, the reserve stays empty. */
  static async open(fileSystem: FileSystem, directory: string | undefined): Promise<Reserve> {
    const reserve = new Reserve(fileSystem, directory);
    if (directory === undefined) return reserve;
    const names = (await ifExists(fileSystem.list(directory))) ?? [];
    const others = new Set(names.filter((name) => /^\d+$/.test(name)));
    while (others.delete(String(reserve.#files + 1))) reserve.#files++;
    for (const name of others) await fileSystem.remove(`${directory}/${name}`);
    return reserve;
  }

  get level(): DiskLevel {
    if (!this.isFull) return "normal";
    return this.#files > this.#protectedFiles ? "full" : "exhausted";
  }

  /** Whether the reserve is smaller than the queue's current size and load require. */
  get isShort(): boolean {
    return this.#directory !== undefined && this.#files < this.#targetFiles;
  }

  /** Records that a write found no space. */
  markFull(): void {
    this.isFull = true;
    this.isLow = true;
    this.onNoSpace();
  }

  /**
   * Grows the reserve to its target size, or shrinks it to twice that size. Resolves to false if
   * the disk is too full.
   */
  async resize(): Promise<boolean> {
    try {
      while (this.isShort) await this.#change(() => this.#addFile());
    } catch (error) {
      if (!isNoSpace(error)) throw error;
      this.markFull();
      return false;
    }
    while (await this.#releaseFile(2 * this.#targetFiles));
    return true;
  }

  /**
   * Returns a file system that releases reserved space and retries when a write finds none. A sync
   * is never retried, because the system may have dropped the pages that it could not write.
   */
  fileSystemFor(user: "log" | "checkpoint"): FileSystem {
    const disk = this.#fileSystem;
    return {
      underlying: disk,
      open: async (path, options) => {
        const isSnapshot = /[\\/]snapshots[\\/][^\\/]+$/.test(path);
        const open = (): Promise<File> =>
          options?.create === "new" ? this.#create(path) : disk.open(path, options);
        return this.#retryingFile(await this.#retry(open), isSnapshot ? "snapshot" : user);
      },
      rename: (from, to) => this.#retry(() => disk.rename(from, to)),
      makeDirectory: (path) => this.#retry(() => disk.makeDirectory(path)),
      list: (directory) => disk.list(directory),
      remove: (path) => disk.remove(path),
      syncDirectory: (path) => disk.syncDirectory(path),
    };
  }

  get #protectedFiles(): number {
    return Math.floor((MIN_PART_BYTES + this.checkpointBytes) / FILE_BYTES);
  }

  get #targetFiles(): number {
    const workingBytes = MIN_PART_BYTES + 2 * this.largestWriteBytes + this.storedBytes / 16;
    return (
      this.#protectedFiles + Math.floor(Math.min(MAX_WORKING_BYTES, workingBytes) / FILE_BYTES)
    );
  }

  #retryingFile(file: File, user: "log" | "checkpoint" | "snapshot"): File {
    const write = (at: number, length: number, attempt: () => Promise<void>): Promise<void> => {
      // A large snapshot is a copy of the whole queue. Raft retries its transfer later.
      if (user === "snapshot" && at + length > SMALL_WRITE_BYTES) return attempt();
      if (user === "checkpoint" || length <= SMALL_WRITE_BYTES) return this.#retry(attempt);
      this.largestWriteBytes = Math.max(this.largestWriteBytes, length);
      return this.#retry(attempt, this.#protectedFiles);
    };
    return {
      write: (bytes, at) => write(at, bytes.length, () => file.write(bytes, at)),
      writeDurably: (bytes, at) => write(at, bytes.length, () => file.writeDurably(bytes, at)),
      truncate: (size) => this.#retry(() => file.truncate(size)),
      read: (into, at) => file.read(into, at),
      sync: () => file.sync(),
      size: () => file.size(),
      close: () => file.close(),
    };
  }

  async #retry<T>(attempt: () => Promise<T>, keptFiles: number = 0): Promise<T> {
    for (;;) {
      try {
        return await attempt();
      } catch (error) {
        if (!isNoSpace(error)) throw error;
        this.markFull();
        // The last attempt follows any `#addFile` that had taken the space temporarily.
        if (!(await this.#releaseFile(keptFiles))) return attempt();
      }
    }
  }

  /** An encrypted file system can create a file and then fail to write its header. */
  async #create(path: string): Promise<File> {
    try {
      return await this.#fileSystem.open(path, { create: "new" });
    } catch (error) {
      if (isNoSpace(error)) await this.#fileSystem.remove(path).catch(() => {});
      throw error;
    }
  }

  /** Writes under a temporary name, so that a crash leaves no incomplete file to be counted. */
  async #addFile(): Promise<void> {
    const directory = this.#directory;
    if (directory === undefined) return;
    const temporary = `${directory}/0`;
    if (this.#files === 0) await this.#fileSystem.makeDirectory(directory);
    try {
      await withFile(this.#create(temporary), (file) => file.writeDurably(filler(), 0));
      await this.#fileSystem.rename(temporary, `${directory}/${this.#files + 1}`);
    } catch (error) {
      await this.#fileSystem.remove(temporary).catch(() => {});
      throw error;
    }
    this.#files++;
  }

  /** Resolves to false if no more than `keptFiles` are left. */
  #releaseFile(keptFiles: number): Promise<boolean> {
    return this.#change(async () => {
      if (this.#files <= keptFiles) return false;
      // An operator may have deleted the file to make room.
      await ifExists(this.#fileSystem.remove(`${this.#directory}/${this.#files--}`));
      return true;
    });
  }
}

/** Returns xorshift output, which takes its full size on a file system that compresses. */
function filler(): Uint8Array {
  const words = new Int32Array(FILE_BYTES / 4);
  for (let at = 0, word = 1; at < words.length; at++) {
    word ^= word << 13;
    word ^= word >>> 17;
    word ^= word << 5;
    words[at] = word;
  }
  return new Uint8Array(words.buffer);
}
