import {
  type ByteSource,
  chunkSource,
  type Compression,
  type RandomAccess,
} from "@quorate/records";
import { type DfsBlock, dfsDisk, inDfs } from "../disk/dfs-disk.ts";
import type { Disk, DiskReader } from "../disk/disk.ts";
import { systemDisk } from "../disk/system-disk.ts";
import { MapReduceError } from "../mapreduce-error.ts";
import { invalidInput } from "./input-error.ts";
import { inputFiles, STANDARD_INPUT } from "./input-files.ts";
import type { CsvLines, Input, ReadOptions, RecordBatch, Split, SplitOptions } from "./input.ts";
import { standardInput } from "./standard-input.ts";

export interface FileOptions {
  /**
   * What the files are packed with. `"auto"`: what the name says (`.gz`, `.zst`), or a text's first
   * bytes. A packed file is one split, whatever its size. Before Node 22.15, checksums of zstd are not
   * looked at: a damaged file may give wrong records, though not one that is cut off.
   *
   * @default "auto"
   */
  readonly compression?: "auto" | Compression;
}

/** What an input needs from outside; each has a default. */
export interface FileInputDependencies {
  /** @default systemDisk */
  readonly disk?: Disk;
}

/** How the bytes of a file are records. */
export interface FileFormat {
  /** Splits begin at multiples of it. */
  readonly alignment: number;
  readonly csv?: CsvLines | undefined;
  readonly ofRecords?: Input["ofRecords"];
  /** Whether a file can be read from any place, by its name and its first bytes. */
  canSplit(path: string, head: Uint8Array): boolean;
  /** How a file is written, for people. */
  describe?(file: OpenedFile, path: string): Promise<readonly string[]>;
  /** The records that begin in a split of a file. */
  read(file: OpenedFile, split: Split, options: ReadOptions): AsyncIterable<RecordBatch>;
}

/** A file that is open as long as it is read. */
export interface OpenedFile extends RandomAccess {
  /** The bytes from `start` to before `end`, or to the end of the file. */
  from(start: number, end?: number): ByteSource;
}

/** A file's rest is not cut off as a split of its own when it is smaller than this share of one. */
const SMALLEST_REST = 0.1;
const HEAD_BYTES = 16;

/** Files, folders, globs and standard input (`-`) in one format. */
export class FileInput implements Input {
  readonly #paths: readonly string[];
  readonly #format: FileFormat;
  readonly #disk: Disk;

  constructor(
    paths: string | readonly string[],
    format: FileFormat,
    { disk = systemDisk }: FileInputDependencies,
  ) {
    this.#paths = typeof paths === "string" ? [paths] : paths;
    if (this.#paths.length === 0) throw new MapReduceError("invalid-job", "an input has no paths");
    this.#format = format;
    this.#disk = disk;
  }

  /** How its lines are CSV, if they are. */
  get csv(): CsvLines | undefined {
    return this.#format.csv;
  }

  get ofRecords(): Input["ofRecords"] {
    return this.#format.ofRecords;
  }

  at(paths: readonly string[]): FileInput {
    return new FileInput(paths, this.#format, { disk: this.#disk });
  }

  /** Of its first file; standard input cannot be looked at before it is read. */
  async describe({ file }: Split): Promise<readonly string[]> {
    if (file === STANDARD_INPUT || !this.#format.describe) return [];
    const reader = this.#open(file);
    try {
      return await this.#format.describe(openedFile(reader), file);
    } finally {
      reader.close();
    }
  }

  async splits({ splitBytes }: SplitOptions): Promise<readonly Split[]> {
    return inputFiles(this.#disk, this.#paths).flatMap((file) => {
      if (file === STANDARD_INPUT) return [{ file, start: 0, end: null, once: true }];
      const { size, canSplit, blocks } = this.#lookAt(file);
      if (!canSplit) return located([{ file, start: 0, end: null, bytes: size }], blocks);
      const blockBytes = blocks.reduce((most, { length }) => Math.max(most, length), 0) || Infinity;
      return located(this.#cut(file, size, Math.min(splitBytes, blockBytes)), blocks);
    });
  }

  async *read(split: Split, options: ReadOptions): AsyncIterable<RecordBatch> {
    yield* this.#readOne(split, options);
    const { onTooLarge } = options;
    for (const next of split.more ?? []) {
      const { file } = next;
      const own = onTooLarge && {
        onTooLarge: (offset: number, bytes: number) => onTooLarge(offset, bytes, file),
      };
      for await (const batch of this.#readOne(next, { ...options, ...own })) {
        yield { ...batch, file };
      }
    }
  }

  async *#readOne(split: Split, options: ReadOptions): AsyncIterable<RecordBatch> {
    const { file, start } = split;
    try {
      if (file === STANDARD_INPUT) {
        yield* this.#format.read(STANDARD_INPUT_FILE, split, options);
        return;
      }
      const reader = this.#open(file);
      try {
        if (reader.size < (split.end ?? 0)) throw cutOff(reader.size);
        yield* this.#format.read(openedFile(reader), split, options);
      } finally {
        reader.close();
      }
    } catch (error) {
      throw invalidInput(file, error, { file, offset: start });
    }
  }

  #open(file: string): DiskReader {
    const within = inDfs(file);
    return within === undefined ? this.#disk.open(file) : dfsDisk.open(within);
  }

  #cut(file: string, size: number, splitBytes: number): Split[] {
    const { alignment } = this.#format;
    const step = Math.max(1, Math.round(splitBytes / alignment)) * alignment;
    const splits: Split[] = [];
    for (let start = 0; start < size;) {
      const end = size - start <= step * (1 + SMALLEST_REST) ? size : start + step;
      splits.push({ file, start, end, bytes: end - start });
      start = end;
    }
    return splits;
  }

  #lookAt(file: string): {
    readonly size: number;
    readonly canSplit: boolean;
    readonly blocks: readonly DfsBlock[];
  } {
    try {
      const reader = this.#open(file);
      try {
        const head = new Uint8Array(HEAD_BYTES);
        const length = reader.read(head, 0);
        const canSplit = this.#format.canSplit(file, head.subarray(0, length));
        const within = inDfs(file);
        return {
          size: reader.size,
          canSplit,
          blocks: within === undefined ? [] : dfsDisk.blocks(within),
        };
      } finally {
        reader.close();
      }
    } catch (error) {
      throw invalidInput(file, error);
    }
  }
}

/** Each with the hosts of the block in its middle. */
function located(splits: readonly Split[], blocks: readonly DfsBlock[]): Split[] {
  let at = 0;
  return splits.map((split) => {
    while ((blocks[at + 1]?.offset ?? Infinity) <= split.start + split.bytes! / 2) at++;
    const hosts = blocks[at]?.hosts;
    return hosts ? { ...split, hosts } : split;
  });
}

const STANDARD_INPUT_FILE: OpenedFile = {
  size: 0,
  read: () => 0,
  from: () => chunkSource(standardInput()),
};

function openedFile(reader: DiskReader): OpenedFile {
  return {
    size: reader.size,
    read: (into, position) => reader.read(into, position),
    from(start, end = reader.size) {
      let at = start;
      return {
        read(into) {
          const count = reader.read(into.subarray(0, end - at), at);
          if (count === 0 && at < end) throw cutOff(at);
          at += count;
          return count;
        },
        close: () => undefined,
      };
    },
  };
}

function cutOff(size: number): Error {
  return new Error(`the file was cut off while it was read: it has only ${size} bytes`);
}
