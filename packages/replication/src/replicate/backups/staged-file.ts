import { join } from "node:path";
import type { FileSystem } from "@quorate/runtime";
import {
  ENCRYPTED_HEAD_BYTES,
  encrypts,
  ifExists,
  isEncryptedHead,
  openFile,
  readChunks,
  replaceFile,
} from "@quorate/runtime/internal";
import { ReplicationError } from "../../replication-error.ts";
import { corruptBackup } from "./backup-file.ts";

const STAGED = /^\.?(upload|download|operator)(-\w+)?\.staged(\.|$)/;

/**
 * A backup in the node's directory, on its way to or from another machine. It leaves as it is on
 * the disk, so the backups of an encrypted node stay encrypted.
 */
export class StagedFile {
  readonly #fileSystem: FileSystem;
  readonly #disk: FileSystem;
  readonly #path: string;

  /** @param purpose Names the file. No two that are in use may have the same. */
  constructor(
    fileSystem: FileSystem,
    directory: string,
    purpose: "operator" | `${"upload" | "download"}-${string}`,
  ) {
    this.#fileSystem = fileSystem;
    this.#disk = belowEncryption(fileSystem);
    this.#path = join(directory, `${purpose}.staged`);
  }

  /** Lets `create` write the file, and passes its bytes to `send`. */
  async send(
    create: (path: string) => Promise<void>,
    send: (chunks: AsyncIterable<Uint8Array>, bytes: number) => Promise<void>,
  ): Promise<void> {
    await ifExists(this.#fileSystem.remove(this.#path));
    try {
      await create(this.#path);
      await using file = await openFile(this.#disk, this.#path, { readOnly: true });
      await send(readChunks(file), await file.size());
    } finally {
      await ifExists(this.#fileSystem.remove(this.#path));
    }
  }

  /** Stores the bytes, and lets `read` use the file. `source` names them in an error. */
  async receive<Result>(
    source: string,
    chunks: AsyncIterable<Uint8Array>,
    read: (path: string) => Promise<Result>,
  ): Promise<Result> {
    try {
      const [head, all] = await peek(chunks, ENCRYPTED_HEAD_BYTES);
      await replaceFile(isEncryptedHead(head) ? this.#disk : this.#fileSystem, this.#path, all);
      return await read(this.#path);
    } catch (error) {
      const isCorrupt = error instanceof ReplicationError && error.code === "corrupt";
      throw isCorrupt ? corruptBackup(source, error) : error;
    } finally {
      await ifExists(this.#fileSystem.remove(this.#path));
    }
  }
}

/** Removes the staged files that a crash has left, with their temporary files. Never rejects. */
export async function removeStagedFiles(
  fileSystem: FileSystem,
  directory: string,
  names: readonly string[],
): Promise<void> {
  for (const name of names)
    if (STAGED.test(name)) await fileSystem.remove(join(directory, name)).catch(() => {});
}

export function belowEncryption(fileSystem: FileSystem): FileSystem {
  const { underlying } = fileSystem;
  return underlying && encrypts(fileSystem) ? belowEncryption(underlying) : fileSystem;
}

/** Returns at least the first `bytes` bytes if there are that many, and all chunks again. */
async function peek(
  chunks: AsyncIterable<Uint8Array>,
  bytes: number,
): Promise<[head: Uint8Array, all: AsyncIterable<Uint8Array>]> {
  const iterator = chunks[Symbol.asyncIterator]();
  let head: Uint8Array = new Uint8Array(0);
  while (head.length < bytes) {
    const { done, value } = await iterator.next();
    if (done) break;
    head = Buffer.concat([head, value]);
  }
  async function* all(): AsyncIterable<Uint8Array> {
    yield head;
    yield* { [Symbol.asyncIterator]: () => iterator };
  }
  return [head, all()];
}
