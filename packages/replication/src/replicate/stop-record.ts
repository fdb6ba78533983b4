import { type FileSystem, FileSystemError } from "@quorate/runtime";
import { replaceFile } from "@quorate/runtime/internal";
import { parseObject } from "../parse-object.ts";

/**
 * The contents of `stopped.json`: the last run of this node that served a state of `stateVersion`
 * ended with `stop()`, and no result or read on this node reflects an entry after `index`.
 */
export interface StopRecord {
  readonly stateVersion: number;
  /** The ID in that run's batches. */
  readonly caller: string;
  readonly index: number;
}

const FILE = "stopped.json";
const FORMAT_VERSION = 1;
const MAX_FILE_BYTES = 1_024;

/** A node's `StopRecord` on disk. Without one, the node counts as having crashed. */
export class StopRecordFile {
  readonly #fileSystem: FileSystem;
  readonly #directory: string;
  readonly #path: string;
  #record: StopRecord | undefined;

  constructor(fileSystem: FileSystem, directory: string) {
    this.#fileSystem = fileSystem;
    this.#directory = directory;
    this.#path = `${directory}/${FILE}`;
  }

  /** The record of an earlier version, once `open` has resolved. */
  get record(): StopRecord | undefined {
    return this.#record;
  }

  /**
   * Loads the record, or removes it durably if this run may serve beyond it. Call it before the
   * node serves.
   *
   * @throws {FileSystemError}
   */
  async open(codeVersion: number): Promise<void> {
    if (!(await this.#fileSystem.list(this.#directory)).includes(FILE)) return;
    const record = await this.#read();
    if (record && record.stateVersion < codeVersion) {
      this.#record = record;
      return;
    }
    await this.#fileSystem.remove(this.#path);
    await this.#fileSystem.syncDirectory(this.#directory);
  }

  /** Ignores a failure of the disk, which only makes the stop look like a crash. */
  async write(record: StopRecord): Promise<void> {
    const json = JSON.stringify({ version: FORMAT_VERSION, ...record }, undefined, 2);
    try {
      await replaceFile(this.#fileSystem, this.#path, `${json}\n`);
    } catch (error) {
      if (!(error instanceof FileSystemError)) throw error;
    }
  }

  /** Returns undefined if the file is corrupt or has another format. */
  async #read(): Promise<StopRecord | undefined> {
    const file = await this.#fileSystem.open(this.#path, { readOnly: true });
    try {
      const bytes = new Uint8Array(Math.min(await file.size(), MAX_FILE_BYTES));
      await file.read(bytes, 0);
      const { version, stateVersion, caller, index } = parseObject(bytes) ?? {};
      const hasNumbers = typeof stateVersion === "number" && typeof index === "number";
      if (version !== FORMAT_VERSION || !hasNumbers || typeof caller !== "string") return undefined;
      return { stateVersion, caller, index };
    } finally {
      await file.close();
    }
  }
}
