import { statfs } from "node:fs/promises";
import { join } from "node:path";
import type { FileSystem } from "@quorate/runtime";
import { ifExists, openFile, usesSystemPaths } from "@quorate/runtime/internal";
import { belowEncryption } from "../backups/staged-file.ts";
import type { HistoryFile } from "./history-names.ts";

interface Limits {
  readonly maxBytes: number;
  /** The disk space to leave for other files, in bytes and in multiples of the state. */
  readonly reserve: { readonly bytes: number; readonly states: number };
}

/** The room for a history in a directory: `maxBytes`, and half of the disk beyond a reserve. */
export class DiskBudget {
  usedBytes = 0;
  limitBytes: number;
  readonly #fileSystem: FileSystem;
  readonly #directory: string;
  readonly #limits: Limits;
  #sizes = new Map<string, number>();

  constructor(fileSystem: FileSystem, directory: string, limits: Limits) {
    // Opening an encrypted file would unwrap its key.
    this.#fileSystem = belowEncryption(fileSystem);
    this.#directory = directory;
    this.#limits = limits;
    this.limitBytes = limits.maxBytes;
  }

  /** Updates both sizes. Returns the first of `files`, as many as must be removed. */
  async measure<File extends HistoryFile>(
    files: readonly File[],
    stateBytes: number,
  ): Promise<File[]> {
    const sizes = new Map<string, number>();
    for (const { name } of files)
      sizes.set(name, this.#sizes.get(name) ?? (await this.#sizeOf(name)));
    this.#sizes = sizes;
    const totalBytes = sizes.values().reduce((sum, bytes) => sum + bytes, 0);
    const { maxBytes, reserve } = this.#limits;
    const reserveBytes = reserve.bytes + reserve.states * stateBytes;
    const spareBytes = (await this.#freeBytes()) + totalBytes - reserveBytes;
    this.limitBytes = Math.max(0, Math.min(maxBytes, spareBytes / 2));
    this.usedBytes = totalBytes;
    let count = 0;
    while (this.usedBytes > this.limitBytes) this.usedBytes -= sizes.get(files[count++]!.name)!;
    return files.slice(0, count);
  }

  async #sizeOf(name: string): Promise<number> {
    const path = join(this.#directory, name);
    await using file = await ifExists(openFile(this.#fileSystem, path, { readOnly: true }));
    return (await file?.size()) ?? 0;
  }

  async #freeBytes(): Promise<number> {
    const disk = usesSystemPaths(this.#fileSystem) && (await ifExists(statfs(this.#directory)));
    // Some network file systems report no size.
    return disk && disk.blocks > 0 ? disk.bavail * disk.bsize : Infinity;
  }
}
