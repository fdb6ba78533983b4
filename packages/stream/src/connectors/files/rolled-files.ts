import type { FileSystem } from "@quorate/runtime";
import { ifExists, openFile } from "@quorate/runtime/internal";
import { StreamError } from "../../base/stream-error.ts";
import { type OutputName, parseOutputName, sinkTag } from "./output-names.ts";

/** A complete, durable file that still has its hidden name. Stored in checkpoints. */
export interface WrittenFile {
  readonly hidden: string;
  readonly name: string;
  readonly bytes: number;
}

/** The output files of a sink. They have hidden names until they are committed. */
export class RolledFiles {
  readonly #fileSystem: FileSystem;
  readonly #directory: string;
  readonly #suffix: string;

  constructor(fileSystem: FileSystem, directory: string, suffix: string) {
    this.#fileSystem = fileSystem;
    this.#directory = directory;
    this.#suffix = suffix;
  }

  path(name: string): string {
    return `${this.#directory}/${name}`;
  }

  /** Returns a file's hidden name. It includes the sink's ID, so sinks can share a directory. */
  hidden(id: string, name: string): string {
    return `${hiddenPrefix(id)}${name}`;
  }

  /**
   * Durably renames files to their final names. Has no effect on files that are already committed.
   *
   * @throws {StreamError} `transaction-lost` if a file is missing or has the wrong size.
   */
  async commit(files: readonly WrittenFile[]): Promise<void> {
    if (files.length === 0) return;
    for (const file of files) {
      const size = await this.#size(file.hidden);
      if (size === undefined && (await this.#size(file.name)) === file.bytes) continue;
      if (size !== file.bytes) throw this.#lost(file, size);
      await this.#fileSystem.rename(this.path(file.hidden), this.path(file.name));
    }
    await this.#fileSystem.syncDirectory(this.#directory);
  }

  /** Removes the sink's uncommitted files, which are among the directory's `names`. */
  async removeUncommitted(names: readonly string[], id: string): Promise<void> {
    for (const name of names) {
      if (name.startsWith(hiddenPrefix(id))) await this.#fileSystem.remove(this.path(name));
    }
    await this.#fileSystem.syncDirectory(this.#directory);
  }

  /** Returns the name of a committed file, unless it is known to belong to another sink. */
  anyCommitted(names: readonly string[], id: string): string | undefined {
    const tag = sinkTag(id);
    return names.find((name) => {
      const file = this.#parse(name);
      return file && (file.origin?.sink ?? tag) === tag;
    });
  }

  /** Returns the name of a committed file that a writer of `files` started after all of them. */
  committedAfter(names: readonly string[], files: readonly WrittenFile[]): string | undefined {
    const last = new Map<string, number>();
    for (const { writer, number } of files.flatMap(({ name }) => this.#parse(name) ?? [])) {
      last.set(writer, Math.max(number, last.get(writer) ?? 0));
    }
    return names.find((name) => {
      const file = this.#parse(name);
      return file && file.number > (last.get(file.writer) ?? Infinity);
    });
  }

  /**
   * Returns the name of a file that the sink's latest run committed after a checkpoint. Earlier
   * runs do not count, because checkpoint IDs start again after a fresh start.
   */
  committedAfterCheckpoint(
    names: readonly string[],
    id: string,
    checkpointId: number,
  ): string | undefined {
    const tag = sinkTag(id);
    const own = names.flatMap((name) => {
      const origin = this.#parse(name)?.origin;
      return origin?.sink === tag ? { name, ...origin } : [];
    });
    const latestMs = own.reduce((ms, { startedAtMs }) => Math.max(ms, startedAtMs), 0);
    return own.find((file) => file.startedAtMs === latestMs && file.checkpointId > checkpointId)
      ?.name;
  }

  #parse(name: string): OutputName | undefined {
    if (name.startsWith(".") || !name.endsWith(this.#suffix)) return undefined;
    return parseOutputName(name.slice(0, name.length - this.#suffix.length));
  }

  async #size(name: string): Promise<number | undefined> {
    await using file = await ifExists(openFile(this.#fileSystem, this.path(name)));
    return await file?.size();
  }

  #lost({ hidden, bytes }: WrittenFile, size: number | undefined): StreamError {
    const found = size === undefined ? "is missing" : `has ${size} bytes`;
    const text = `cannot commit ${this.path(hidden)}: the checkpoint expects ${bytes} bytes, but the file ${found}`;
    return new StreamError("transaction-lost", text);
  }
}

/** Whether a file name is the hidden name of some sink's uncommitted file. */
export function isUncommitted(name: string): boolean {
  return /^\.[^~]+~.*-[0-9a-f]{8,}-\d+-\d+/.test(name);
}

function hiddenPrefix(id: string): string {
  const prefix = `.${encodeURIComponent(id)}~`;
  return process.platform === "win32" ? prefix.replaceAll("*", "%2A") : prefix;
}
