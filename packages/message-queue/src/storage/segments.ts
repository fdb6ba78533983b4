import { type File, type FileSystem, FileSystemError } from "@quorate/runtime";
import { crc32 } from "node:zlib";
import { batchesIn, headerOf, placeBatch } from "../core/record-batch.ts";
import { QueueError } from "../queue-error.ts";

/** Metadata of a batch, a block of batches or a segment of blocks. */
export interface Extent {
  /** The offset after the last message. */
  readonly end: number;
  readonly maxTimestampMs: number;
  /** Time at which the newest batch was stored, by the leader's clock. */
  readonly storedAtMs: number;
}

export interface Batch extends Extent {
  readonly offset: number;
  /** May share the log's memory, where the offset field is not set. `joined` sets it. */
  readonly bytes: Buffer;
}

/** A file of blocks. Bytes after `length` are left from an unfinished write, and are ignored. */
export interface Segment extends Extent {
  readonly file: number;
  readonly offset: number;
  readonly length: number;
}

export interface Block extends Extent {
  readonly position: number;
  /** Includes the header. */
  readonly length: number;
}

/** A block header holds its own CRC-32, that of the batches, the length and the extent. */
const HEADER_BYTES = 36;
/** A block is the unit of reads and checksums. Its last batch may exceed this size. */
const BLOCK_BYTES = 256 * 1_024;
const SCAN_BYTES = 16 * 1_024;
/** Maximum number of segments whose block index is cached. */
const MAX_INDEXES = 10_000;
const MAX_RECENT_BLOCKS = 4;

export function batchAt(offset: number, bytes: Buffer, storedAtMs: number): Batch {
  const { span, maxTimestampMs } = headerOf(bytes);
  return { offset, bytes, end: offset + span, maxTimestampMs, storedAtMs };
}

export function lengthOf(batches: readonly Batch[]): number {
  return batches.reduce((sum, { bytes }) => sum + bytes.length, 0);
}

/** Concatenates batches and sets their offsets. The first `room` bytes are left uninitialized. */
export function joined(batches: readonly Batch[], room: number = 0): Buffer {
  const all = Buffer.allocUnsafe(room + lengthOf(batches));
  let at = room;
  for (const { bytes, offset } of batches) {
    all.set(bytes, at);
    placeBatch(all, at, offset);
    at += bytes.length;
  }
  return all;
}

/** Splits batches into consecutive runs that each fill a block. */
export function* inBlocks(batches: readonly Batch[]): Generator<readonly Batch[]> {
  for (let from = 0, to = 0; from < batches.length; from = to) {
    for (let length = 0; to < batches.length && length < BLOCK_BYTES;)
      length += batches[to++]!.bytes.length;
    yield batches.slice(from, to);
  }
}

function extentOf(parts: readonly Extent[]): Extent {
  return {
    end: parts.at(-1)!.end,
    maxTimestampMs: parts.reduce((most, each) => Math.max(most, each.maxTimestampMs), -1),
    storedAtMs: parts.reduce((most, each) => Math.max(most, each.storedAtMs), 0),
  };
}

/** The numbered segment files of all partitions. None stays open, as there may be thousands. */
export class SegmentFiles {
  readonly #fileSystem: FileSystem;
  readonly #directory: string;
  /** The blocks of each file that have been scanned so far, least recently used file first. */
  readonly #indexes = new Map<number, Block[]>();
  /** Recently read blocks. A fetch usually starts in the block where the last one ended. */
  readonly #recentBlocks = new Map<Block, Buffer>();
  /** The highest file number so far. `keepOnly` finds it, and so must precede the first write. */
  #lastFile = 0;

  constructor(fileSystem: FileSystem, directory: string) {
    this.#fileSystem = fileSystem;
    this.#directory = directory;
  }

  /**
   * Removes all other segment files. Call it before the first write, and never during one.
   *
   * @throws {QueueError} `damaged` if one of `segments` is missing.
   */
  async keepOnly(segments: readonly Segment[]): Promise<void> {
    const missing = new Set(segments.map(({ file }) => file));
    for (const name of await this.#fileSystem.list(this.#directory)) {
      if (!/^\d+\.segment$/.test(name)) continue;
      const file = Number.parseInt(name);
      this.#lastFile = Math.max(this.#lastFile, file);
      if (missing.delete(file)) continue;
      this.#indexes.delete(file);
      await this.#fileSystem.remove(this.#pathOf(file));
    }
    for (const file of missing) throw new QueueError("damaged", `${this.#pathOf(file)} is missing`);
  }

  /**
   * Appends blocks to the segment `before`, or to a new one, and syncs the file. The caller syncs
   * the directory. After a `no-space` error the call can be repeated.
   */
  async append(
    before: Segment | undefined,
    blocks: readonly (readonly Batch[])[],
  ): Promise<Segment> {
    const { file, offset } = before ?? { file: ++this.#lastFile, offset: blocks[0]![0]!.offset };
    const extents: Extent[] = before ? [before] : [];
    let length = before?.length ?? 0;
    const write = async (open: File): Promise<void> => {
      for (const batches of blocks) {
        const extent = extentOf(batches);
        const bytes = joined(batches, HEADER_BYTES);
        bytes.writeUInt32BE(crc32(bytes.subarray(HEADER_BYTES)), 4);
        bytes.writeUInt32BE(bytes.length, 8);
        bytes.writeDoubleBE(extent.end, 12);
        bytes.writeDoubleBE(extent.maxTimestampMs, 20);
        bytes.writeDoubleBE(extent.storedAtMs, 28);
        bytes.writeUInt32BE(crc32(bytes.subarray(4, HEADER_BYTES)), 0);
        await open.write(bytes, length);
        length += bytes.length;
        extents.push(extent);
      }
      await open.sync();
    };
    try {
      await this.#with(file, before ? "existing" : "new", write);
    } catch (error) {
      if (isNoSpace(error)) await this.#discardWrite(file, before).catch(() => {});
      throw error;
    }
    return { file, offset, length, ...extentOf(extents) };
  }

  /** Frees the space of a failed append. No checkpoint refers to these bytes. */
  #discardWrite(file: number, before: Segment | undefined): Promise<void> {
    if (!before) return this.#fileSystem.remove(this.#pathOf(file));
    return this.#with(file, "existing", (open) => open.truncate(before.length));
  }

  /** Returns the segment's blocks, and any appended since. @throws {QueueError} `damaged`. */
  async blocksOf({ file, length }: Segment): Promise<readonly Block[]> {
    const blocks = this.#indexes.get(file) ?? [];
    this.#indexes.delete(file);
    this.#indexes.set(file, blocks);
    if (this.#indexes.size > MAX_INDEXES) this.#indexes.delete(this.#indexes.keys().next().value!);
    const known = (): number => (blocks.at(-1)?.position ?? 0) + (blocks.at(-1)?.length ?? 0);
    if (known() >= length) return blocks;
    await this.#with(file, "existing", async (open) => {
      const window = Buffer.allocUnsafe(SCAN_BYTES);
      for (let from = known(); from < length; from = known()) {
        const to = from + (await open.read(window, from));
        if (to < from + HEADER_BYTES) throw this.#corruptBlock(file, from);
        // A concurrent reader may have extended the index.
        for (let at = known(); at < length && at + HEADER_BYTES <= to; at = known()) {
          blocks.push(this.#blockAt(file, at, window.subarray(at - from)));
        }
      }
    });
    return blocks;
  }

  /** @throws {QueueError} `damaged`. */
  async read({ file }: Segment, block: Block): Promise<Batch[]> {
    const { position, length, storedAtMs } = block;
    const body = this.#recentBlocks.get(block) ?? (await this.#readBody(file, position, length));
    this.#recentBlocks.set(block, body);
    for (const oldest of this.#recentBlocks.keys()) {
      if (this.#recentBlocks.size <= MAX_RECENT_BLOCKS) break;
      this.#recentBlocks.delete(oldest);
    }
    return [...batchesIn(body)].map((batch) => batchAt(headerOf(batch).offset, batch, storedAtMs));
  }

  async #readBody(file: number, position: number, length: number): Promise<Buffer> {
    const bytes = Buffer.allocUnsafe(length);
    const found = await this.#with(file, "existing", (open) => open.read(bytes, position));
    const body = bytes.subarray(HEADER_BYTES);
    if (found < length || bytes.readUInt32BE(4) !== crc32(body))
      throw this.#corruptBlock(file, position);
    return body;
  }

  #blockAt(file: number, position: number, bytes: Buffer): Block {
    if (bytes.readUInt32BE() !== crc32(bytes.subarray(4, HEADER_BYTES)))
      throw this.#corruptBlock(file, position);
    return {
      position,
      length: bytes.readUInt32BE(8),
      end: bytes.readDoubleBE(12),
      maxTimestampMs: bytes.readDoubleBE(20),
      storedAtMs: bytes.readDoubleBE(28),
    };
  }

  #with<T>(file: number, create: "new" | "existing", use: (open: File) => Promise<T>): Promise<T> {
    return withFile(this.#fileSystem.open(this.#pathOf(file), { create }), use);
  }

  #pathOf(file: number): string {
    return `${this.#directory}/${file}.segment`;
  }

  #corruptBlock(file: number, position: number): QueueError {
    return new QueueError(
      "damaged",
      `${this.#pathOf(file)} is damaged in the block at byte ${position}`,
    );
  }
}

export function isNoSpace(error: unknown): boolean {
  return error instanceof FileSystemError && error.code === "no-space";
}

/** Calls `use` with the opened file, and always closes it. */
export async function withFile<T>(
  opening: Promise<File>,
  use: (open: File) => Promise<T>,
): Promise<T> {
  const open = await opening;
  try {
    return await use(open);
  } finally {
    await open.close();
  }
}
