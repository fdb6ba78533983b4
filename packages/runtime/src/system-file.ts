import {
  type BigIntStats,
  close,
  constants,
  fdatasync,
  fstat,
  ftruncate,
  open,
  read,
  write,
} from "node:fs";
import { checkOpenOptions, checkSize, checkTransfer } from "./file-arguments.ts";
import type { File, OpenOptions } from "./file-system.ts";
import { FileSystemError } from "./file-system-error.ts";
import { fileSystemError } from "./system-error.ts";

/**
 * On Linux, a write through an O_DSYNC descriptor is as strong as fdatasync and takes one system
 * call. On macOS it leaves the data in the drive's cache, which libuv's fdatasync flushes.
 */
const HAS_STRONG_DSYNC = process.platform === "linux";

/** Uses callbacks, because a `FileHandle` from `fs/promises` adds about 20 µs to each call. */
export async function openSystemFile(path: string, options?: OpenOptions): Promise<File> {
  const { O_RDONLY, O_RDWR, O_CREAT, O_EXCL } = constants;
  const { create, mode, readOnly } = checkOpenOptions(path, options);
  const flags = create === "new" ? O_RDWR | O_CREAT | O_EXCL : readOnly ? O_RDONLY : O_RDWR;
  return new SystemFile(path, await openDescriptor(path, flags, mode));
}

class SystemFile implements File {
  readonly #path: string;
  readonly #descriptor: number;
  /** Opened by the first durable write. Resolves to `undefined` if O_DSYNC is not available. */
  #dsyncDescriptor: Promise<number | undefined> | undefined;
  /** The same descriptor once it is open, so that later writes need not await it. */
  #openedDsync: number | undefined;
  #callsInFlight = 0;
  #onIdle: (() => void) | undefined;
  #closing: Promise<void> | undefined;

  constructor(path: string, descriptor: number) {
    this.#path = path;
    this.#descriptor = descriptor;
  }

  async read(into: Uint8Array, position: number): Promise<number> {
    checkTransfer(this.#path, into, position);
    this.#checkOpen("read");
    let filled = 0;
    while (filled < into.length) {
      const count = await this.#call<number>("read", (done) =>
        read(this.#descriptor, into, filled, into.length - filled, position + filled, done),
      );
      if (count === 0) break;
      filled += count;
    }
    return filled;
  }

  write(bytes: Uint8Array, position: number): Promise<void> {
    return this.#writeAll(this.#descriptor, bytes, position);
  }

  writeDurably(bytes: Uint8Array, position: number): Promise<void> {
    return this.#openedDsync === undefined
      ? this.#openAndWriteDurably(bytes, position)
      : this.#writeAll(this.#openedDsync, bytes, position);
  }

  sync(): Promise<void> {
    return this.#call("sync", (done) => fdatasync(this.#descriptor, done));
  }

  async truncate(size: number): Promise<void> {
    checkSize(this.#path, size);
    await this.#call("truncate", (done) => ftruncate(this.#descriptor, size, done));
  }

  async size(): Promise<number> {
    const stats = await this.#call<{ size: number }>("stat", (done) =>
      fstat(this.#descriptor, done),
    );
    return stats.size;
  }

  close(): Promise<void> {
    if (this.#closing) return this.#closing.catch(() => {});
    return (this.#closing = this.#close());
  }

  async #close(): Promise<void> {
    // The system reuses descriptor numbers, so a call still queued could reach another file.
    if (this.#callsInFlight > 0) await new Promise<void>((resolve) => (this.#onIdle = resolve));
    const dsyncDescriptor = await this.#dsyncDescriptor;
    try {
      await closeDescriptor(this.#path, this.#descriptor);
    } finally {
      if (dsyncDescriptor !== undefined) await closeDescriptor(this.#path, dsyncDescriptor);
    }
  }

  async #openAndWriteDurably(bytes: Uint8Array, position: number): Promise<void> {
    this.#checkOpen("write");
    this.#openedDsync = await (this.#dsyncDescriptor ??= this.#openDsync());
    if (this.#openedDsync !== undefined) return this.#writeAll(this.#openedDsync, bytes, position);
    await this.write(bytes, position);
    await this.sync();
  }

  async #writeAll(descriptor: number, bytes: Uint8Array, position: number): Promise<void> {
    checkTransfer(this.#path, bytes, position);
    this.#checkOpen("write");
    let written = 0;
    while (written < bytes.length) {
      written += await this.#call<number>("write", (done) =>
        write(descriptor, bytes, written, bytes.length - written, position + written, done),
      );
    }
  }

  /** Never rejects: without this descriptor, a durable write falls back to a write and a sync. */
  async #openDsync(): Promise<number | undefined> {
    if (!HAS_STRONG_DSYNC) return undefined;
    const path = this.#path;
    const flags = constants.O_RDWR | constants.O_DSYNC;
    const descriptor = await openDescriptor(path, flags).catch(() => undefined);
    if (descriptor === undefined) return undefined;
    // After a rename or removal, the path may belong to a different file.
    if (await isSameFile(path, descriptor, this.#descriptor).catch(() => false)) return descriptor;
    await closeDescriptor(path, descriptor).catch(() => {});
    return undefined;
  }

  #call<T = void>(name: string, run: (done: Done<T>) => void): Promise<T> {
    return new Promise((resolve, reject) => {
      this.#checkOpen(name);
      this.#callsInFlight++;
      const done = (error: unknown, result?: T): void => {
        if (--this.#callsInFlight === 0) this.#onIdle?.();
        if (error) reject(fileSystemError(name, this.#path, error));
        else resolve(result as T);
      };
      try {
        run(done);
      } catch (error) {
        done(error);
      }
    });
  }

  #checkOpen(name: string): void {
    if (!this.#closing) return;
    const message = `cannot ${name} ${this.#path}: the file is closed`;
    throw new FileSystemError("closed", this.#path, message);
  }
}

type Done<T> = (error: NodeJS.ErrnoException | null, result?: T) => void;

function callback<T>(name: string, path: string, run: (done: Done<T>) => void): Promise<T> {
  return new Promise((resolve, reject) => {
    const fail = (error: unknown): void => reject(fileSystemError(name, path, error));
    try {
      run((error, result) => (error ? fail(error) : resolve(result as T)));
    } catch (error) {
      fail(error);
    }
  });
}

function openDescriptor(path: string, flags: number, mode = 0o600): Promise<number> {
  return callback("open", path, (done) => open(path, flags, mode, done));
}

function closeDescriptor(path: string, descriptor: number): Promise<void> {
  return callback("close", path, (done) => close(descriptor, done));
}

async function isSameFile(path: string, first: number, second: number): Promise<boolean> {
  const stat = (descriptor: number): Promise<BigIntStats> =>
    callback("stat", path, (done) => fstat(descriptor, { bigint: true }, done));
  const [a, b] = await Promise.all([stat(first), stat(second)]);
  return a.dev === b.dev && a.ino === b.ino;
}
