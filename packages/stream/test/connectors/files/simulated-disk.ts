import { posix } from "node:path";
import type { Clock } from "@quorate/runtime";
import type { Entry, InputDisk, InputFile } from "../../../src/connectors/files/input-disk.ts";

interface Inode {
  readonly number: number;
  readonly createdAtMs: number;
  modifiedAtMs: number;
  changedAtMs: number;
  bytes: Buffer;
}

/** The directory `/in`, with times, symbolic links, and inode numbers that are reused at once. */
export class SimulatedDisk implements InputDisk {
  /** Number of times that a file was opened. */
  opens = 0;
  /** Called before each operation of the reader. */
  onOperation = (): void => {};
  /** Called while the reader waits for a timer. */
  onWait = (): void => {};
  readonly #files = new Map<string, Inode>();
  readonly #links = new Map<string, string>();
  readonly #directories = new Set(["."]);
  #nowMs = 1e12;

  /** Time passes with each change, and while the reader waits. */
  readonly clock: Clock = {
    now: () => this.#nowMs,
    wallTime: () => this.#nowMs,
    setTimer: (delayMs, callback) => {
      this.#nowMs += delayMs;
      queueMicrotask(() => {
        this.onWait();
        callback();
      });
      return { cancel() {} };
    },
  };

  pass(ms: number): void {
    this.#nowMs += ms;
  }

  has(name: string): boolean {
    return this.#files.has(name);
  }

  bytesOf(name: string): Buffer {
    return this.#files.get(name)!.bytes;
  }

  write(name: string, bytes: string | Buffer): void {
    const file = this.#files.get(name) ?? this.#create(name);
    file.bytes = Buffer.from(bytes);
    file.modifiedAtMs = file.changedAtMs = ++this.#nowMs;
  }

  append(name: string, text: string): void {
    this.write(name, Buffer.concat([this.bytesOf(name), Buffer.from(text)]));
  }

  rename(from: string, to: string): void {
    this.#addDirectories(to);
    this.#files.get(from)!.changedAtMs = ++this.#nowMs;
    this.#files.set(to, this.#files.get(from)!);
    this.#files.delete(from);
  }

  copyTime(from: string, to: string, precisionMs = 1): void {
    const { modifiedAtMs } = this.#files.get(from)!;
    this.#files.get(to)!.modifiedAtMs = modifiedAtMs - (modifiedAtMs % precisionMs);
  }

  remove(name: string): void {
    this.#files.delete(name);
  }

  hardLink(from: string, to: string): void {
    this.#files.set(to, this.#files.get(from)!);
  }

  link(name: string, target: string): void {
    this.#links.set(name, target);
  }

  async list(path: string): Promise<readonly string[] | undefined> {
    this.onOperation();
    const directory = nameOf(path);
    if (!this.#directories.has(directory)) return undefined;
    return [...this.#files.keys(), ...this.#links.keys(), ...this.#directories]
      .filter((name) => name !== "." && posix.dirname(name) === directory)
      .map((name) => posix.basename(name))
      .toSorted();
  }

  async subdirectories(path: string): Promise<readonly string[]> {
    return [...this.#directories]
      .filter((name) => name !== "." && posix.dirname(name) === nameOf(path))
      .map((name) => posix.basename(name));
  }

  async stat(paths: readonly string[]): Promise<readonly (Entry | undefined)[]> {
    return paths.map(nameOf).map((name) => {
      this.onOperation();
      if (this.#directories.has(name)) return { kind: "directory", id: name, version: "" };
      const target = this.#links.get(name);
      const file = this.#files.get(target ?? name);
      if (!file) return undefined;
      const { number, bytes, createdAtMs, modifiedAtMs, changedAtMs } = file;
      const version = `${number}:${bytes.length}:${modifiedAtMs}`;
      const isLinked = [...this.#files.values()].filter((each) => each === file).length > 1;
      const times = {
        createdAtMs: Math.min(createdAtMs, modifiedAtMs),
        bornAtMs: createdAtMs,
        modifiedAtMs,
        changedAtMs,
      };
      return { kind: "file", id: `${number}`, version, ...times, isLinked, target };
    });
  }

  async open(path: string): Promise<InputFile | undefined> {
    this.onOperation();
    this.opens++;
    const file = this.#files.get(this.#links.get(nameOf(path)) ?? nameOf(path));
    return (
      file && {
        read: async (into, at) => (at < file.bytes.length ? file.bytes.copy(into, 0, at) : 0),
        size: async () => file.bytes.length,
        close: async () => {},
      }
    );
  }

  #addDirectories(name: string): void {
    for (let above = posix.dirname(name); above !== "."; above = posix.dirname(above))
      this.#directories.add(above);
  }

  #create(name: string): Inode {
    const used = new Set([...this.#files.values()].map(({ number }) => number));
    let number = 0;
    while (used.has(number)) number++;
    const file = {
      number,
      createdAtMs: ++this.#nowMs,
      modifiedAtMs: 0,
      changedAtMs: 0,
      bytes: Buffer.alloc(0),
    };
    this.#addDirectories(name);
    this.#files.set(name, file);
    return file;
  }
}

function nameOf(path: string): string {
  return path.slice("/in/".length) || ".";
}
