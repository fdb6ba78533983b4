import { posix, sep } from "node:path";
import { type File, type FileSystem, FileSystemError, type OpenOptions } from "@quorate/runtime";
import { is, type OptionRules } from "@quorate/runtime/options/internal";
import type { Change, DiskFile, Write } from "@quorate/runtime/testing/internal";
import { validate } from "../validation.ts";
import type { Incarnation } from "../world/incarnation.ts";
import type { SimulatedDisk } from "./simulated-disk.ts";

const NEEDS_NORMALIZING = /(?:^|\/)\.\.?(?:\/|$)|\/\/|\/$/;
const OFFSET = is.integer({ min: 0 });
const OPEN_RULES: OptionRules<OpenOptions> = {
  create: is.oneOf("existing", "new"),
  mode: is.integer({ min: 0 }),
  readOnly: is.boolean,
};

/**
 * The `FileSystem` of one incarnation. Each operation takes simulated time and has its effect when
 * it completes. An operation interrupted by a crash never settles, and may or may not take effect.
 * Invalid arguments throw synchronously.
 */
export class MountedFileSystem implements FileSystem {
  readonly #disk: SimulatedDisk;
  readonly #incarnation: Incarnation;

  constructor(disk: SimulatedDisk, incarnation: Incarnation) {
    this.#disk = disk;
    this.#incarnation = incarnation;
  }

  open(givenPath: string, options?: OpenOptions): Promise<File> {
    const path = checkedPath(givenPath);
    const { create } = validate.options("open", options, OPEN_RULES);
    return this.operate(() => {
      this.#disk.failRead(path);
      if (create !== "new") return this.#handle(path, this.#disk.names.file(path));
      this.#disk.requireSpace(path, 0);
      const file = this.#disk.names.create(path);
      this.#disk.trace.record(this.#disk.node, "create", path);
      return this.#handle(path, file);
    });
  }

  rename(fromPath: string, toPath: string): Promise<void> {
    const from = checkedPath(fromPath);
    const to = checkedPath(toPath);
    return this.operate(() => {
      this.#disk.names.rename(from, to);
      this.#disk.trace.record(this.#disk.node, "rename", to);
    });
  }

  list(givenPath: string): Promise<string[]> {
    const directory = checkedPath(givenPath);
    return this.operate(() => this.#disk.names.list(directory));
  }

  remove(givenPath: string): Promise<void> {
    const path = checkedPath(givenPath);
    return this.operate(() => {
      this.#disk.names.remove(path);
      this.#disk.trace.record(this.#disk.node, "remove", path);
    });
  }

  makeDirectory(givenPath: string): Promise<void> {
    const path = checkedPath(givenPath);
    return this.operate(() => this.#disk.names.makeDirectory(path));
  }

  syncDirectory(givenPath: string): Promise<void> {
    const path = checkedPath(givenPath);
    return this.operate(() => {
      this.#disk.names.requireDirectory(path);
      this.#disk.failSync(path, undefined);
      this.#disk.names.sync(path);
    });
  }

  /** False once the process has died. Its later operations never reach the disk. */
  get isAlive(): boolean {
    return this.#incarnation.isAlive;
  }

  /**
   * Runs `operation` after the disk's latency and reports its result, unless the process has died.
   */
  operate<T>(operation: () => T): Promise<T> {
    return new Promise((resolve, reject) => {
      if (!this.#incarnation.isAlive) return;
      this.#disk.scheduler.setTimer(this.#disk.drawLatencyMs(), () => {
        if (!this.#incarnation.isAlive) return;
        try {
          const result = operation();
          this.#incarnation.enter(() => resolve(result));
        } catch (error) {
          this.#incarnation.enter(() => reject(error));
        }
      });
    });
  }

  #handle(path: string, file: DiskFile): File {
    return new OpenFile(this, this.#disk, path, file);
  }
}

class OpenFile implements File {
  readonly #mount: MountedFileSystem;
  readonly #disk: SimulatedDisk;
  readonly #path: string;
  readonly #file: DiskFile;
  #closed = false;

  constructor(mount: MountedFileSystem, disk: SimulatedDisk, path: string, file: DiskFile) {
    this.#mount = mount;
    this.#disk = disk;
    this.#path = path;
    this.#file = file;
  }

  read(into: Uint8Array, position: number): Promise<number> {
    checkBuffer(into, position);
    return this.#operate(() => {
      this.#disk.failRead(this.#path);
      return this.#file.read(into, position);
    });
  }

  write(bytes: Uint8Array, position: number): Promise<void> {
    checkBuffer(bytes, position);
    const change = { kind: "write", position, bytes } as const;
    return this.#change(change, () => {
      this.#requireSpaceFor(change);
      this.#disk.failWrite(this.#path, this.#file, change);
      this.#file.apply(change);
      this.#disk.recordWrite("write", this.#path, change);
    });
  }

  writeDurably(bytes: Uint8Array, position: number): Promise<void> {
    checkBuffer(bytes, position);
    const change = { kind: "write", position, bytes } as const;
    return this.#change(change, () => {
      this.#requireSpaceFor(change);
      this.#disk.failWrite(this.#path, this.#file, change);
      this.#failSync(change);
      const elsewhere = this.#disk.misdirected(change, this.#file, this.#path);
      if (elsewhere === undefined) {
        this.#file.applyDurably(change);
        this.#disk.recordWrite("write durably", this.#path, change);
      } else {
        this.#file.abandon(change);
        this.#file.misdirect(bytes, elsewhere);
      }
    });
  }

  sync(): Promise<void> {
    const { changes } = this.#file;
    return this.#operate(() => {
      this.#disk.failSync(this.#path, this.#file);
      this.#file.sync(changes);
      this.#disk.trace.record(this.#disk.node, "sync", this.#path, changes);
    });
  }

  truncate(size: number): Promise<void> {
    validate.argument("size", size, OFFSET);
    const change = { kind: "truncate", size } as const;
    return this.#change(change, () => {
      if (size > this.#file.size) this.#disk.requireSpace(this.#path, 0);
      this.#file.apply(change);
      this.#disk.trace.record(this.#disk.node, "truncate", this.#path, size);
    });
  }

  size(): Promise<number> {
    return this.#operate(() => this.#file.size);
  }

  close(): Promise<void> {
    this.#closed = true;
    return this.#mount.operate(() => {});
  }

  #change(change: Change, operation: () => void): Promise<void> {
    if (!this.#closed && this.#mount.isAlive) this.#file.begin(change);
    return this.#operate(() => {
      try {
        operation();
      } finally {
        this.#file.abandon(change);
      }
    });
  }

  /** May inject a sync failure, which leaves the bytes readable but never durable. */
  #failSync(change: Change): void {
    try {
      this.#disk.failSync(this.#path, this.#file);
    } catch (error) {
      this.#file.apply(change);
      this.#file.dropPending();
      throw error;
    }
  }

  #requireSpaceFor({ bytes, position }: Write): void {
    const grows = position + bytes.length > this.#file.size;
    this.#disk.requireSpace(this.#path, grows ? bytes.length : 0);
  }

  #operate<T>(operation: () => T): Promise<T> {
    if (this.#closed) {
      const message = `${this.#path} is closed`;
      return Promise.reject(new FileSystemError("closed", this.#path, message));
    }
    return this.#mount.operate(operation);
  }
}

/** Resolves `.`, `..` and extra slashes, so that all spellings of a path name the same entry. */
function checkedPath(given: string): string {
  validate.argument("path", given, is.string);
  const path = sep === "/" ? given : given.replaceAll(sep, "/");
  if (!NEEDS_NORMALIZING.test(path)) return path;
  const normalized = posix.normalize(path).replace(/(?<=.)\/$/, "");
  return normalized === "." ? "" : normalized;
}

function checkBuffer(bytes: Uint8Array, position: number): void {
  validate.argument("the buffer", bytes, is.bytes);
  validate.argument("position", position, OFFSET);
}
