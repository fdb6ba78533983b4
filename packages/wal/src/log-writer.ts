import assert from "node:assert/strict";
import { join } from "node:path";
import { type File, type FileSystem, integerBetween, type Random } from "@quorate/runtime";
import { replaceFile } from "@quorate/runtime/internal";
import { Batch } from "./batch.ts";
import { BATCH_HEADER_BYTES } from "./batch-header.ts";
import { Chain } from "./chain.ts";
import { writeCloseMarker } from "./close-marker.ts";
import { encodeEndMarker, type SegmentEnd } from "./end-marker.ts";
import type { LogLayout } from "./log-layout.ts";
import type { Settings } from "./options.ts";
import { placeOf } from "./place.ts";
import type { RecoveredLog } from "./recovery.ts";
import { encodeSegmentHeader, SEGMENT_HEADER_BYTES, type SegmentHeader } from "./segment-header.ts";
import { segmentName, temporaryName } from "./segment-name.ts";

const MAX_SEED = 2 ** 32 - 1;
/** A batch up to this size allocates the disk blocks of the following ones. */
const SMALL_BATCH_BYTES = 8 * 1_024;
/** The number of batches of the same size for which it allocates blocks. */
const BATCHES_AHEAD = 64;

/** The segment that is being written, and the position of the next batch in it. */
interface WriteHead extends SegmentEnd {
  readonly file: File;
}

/** Writes batches to the end of the log. A write must settle before the next one starts. */
export class LogWriter {
  readonly #settings: Settings;
  readonly #chain: Chain;
  /** The files on disk are numbered consecutively from this segment to the current one. */
  #firstSegment: number;
  #segment: number;
  #file: File;
  #seed: number;
  #position: number;
  /** The current segment is known to have disk blocks up to this offset. */
  #allocatedTo = 0;
  /**
   * Finished segments that have no end marker yet. `finish` writes these markers, each of which
   * proves to recovery that a later segment existed.
   */
  #unmarked: SegmentEnd[] = [];

  private constructor(settings: Settings, chain: Chain, firstSegment: number, head: WriteHead) {
    this.#settings = settings;
    this.#chain = chain;
    this.#firstSegment = firstSegment;
    this.#segment = head.segment;
    this.#file = head.file;
    this.#seed = head.seed;
    this.#position = head.position;
  }

  /** Creates an empty log. The random seed of its first segment doubles as the log's ID. */
  static async create(settings: Settings): Promise<LogWriter> {
    const { fileSystem, directory, segmentBytes, firstIndex, isPacked, random } = settings;
    const seed = newSeed(random);
    const chain = new Chain({
      isPacked,
      logId: seed,
      retainFrom: firstIndex,
      nextIndex: firstIndex,
      batchNumber: 0,
      previousCrc: 0,
    });
    const header = chain.segmentHeader(1, seed);
    const file = await createSegment(fileSystem, directory, header, segmentBytes);
    const head = { segment: 1, seed, position: SEGMENT_HEADER_BYTES, file };
    return new LogWriter(settings, chain, 1, head);
  }

  /** Resumes writing to a recovered log. */
  static async resume(settings: Settings, recovered: RecoveredLog): Promise<LogWriter> {
    const { scan, firstSegment, file } = recovered;
    const writer = new LogWriter(settings, scan.chain, firstSegment, { ...scan.end, file });
    writer.#unmarked = [...scan.unmarked];
    try {
      // Only ever extends the file: it may hold records beyond the configured size.
      if ((await file.size()) < settings.segmentBytes) {
        await file.truncate(settings.segmentBytes);
        await file.sync();
      }
      await writer.#seal();
    } catch (error) {
      await writer.close();
      throw error;
    }
    return writer;
  }

  /** The locations of the durable records. */
  get layout(): LogLayout {
    return this.#chain.layout;
  }

  get isPacked(): boolean {
    return this.#chain.isPacked;
  }

  get logId(): number {
    return this.#chain.logId;
  }

  get currentSegment(): number {
    return this.#segment;
  }

  /** Durable batches have dropped or truncated every record in the segments before this one. */
  get oldestNeededSegment(): number {
    return this.#chain.layout.oldestSegment ?? this.#segment;
  }

  /** Makes a batch durable. Starts a new segment first if the batch does not fit. */
  async write(batch: Batch): Promise<void> {
    const isFull = this.#position + batch.length > this.#settings.segmentBytes;
    if (isFull && this.#position > SEGMENT_HEADER_BYTES) await this.#startSegment();
    const number = this.#chain.batchNumber + 1;
    const link = { seed: this.#seed, number, previousCrc: this.#chain.previousCrc };
    const { bytes, crc } = batch.encode(link);
    await this.#file.writeDurably(this.#withZeros(bytes), this.#position);
    batch.place = placeOf(this.#segment, this.#position);
    this.#chain.add(this.#segment, this.#position, {
      crc,
      number,
      recordCount: batch.recordCount,
      bodyBytes: bytes.length - BATCH_HEADER_BYTES,
      retainFrom: batch.retainFrom,
      firstIndex: batch.firstIndex,
    });
    this.#position += bytes.length;
  }

  /** Deletes segments, oldest first, to reclaim their space. */
  async removeSegmentsBefore(oldest: number): Promise<void> {
    if (oldest <= this.#firstSegment) return;
    const { fileSystem, directory } = this.#settings;
    assert(oldest <= this.oldestNeededSegment, "a segment with live records must not be deleted");
    this.#unmarked = this.#unmarked.filter(({ segment }) => segment >= oldest);
    while (this.#firstSegment < oldest) {
      await fileSystem.remove(join(directory, segmentName(this.#firstSegment++)));
    }
    await fileSystem.syncDirectory(directory);
  }

  /**
   * Prepares a clean close: writes the evidence that lets recovery detect a corrupt last batch, or a
   * last segment that is truncated or missing.
   */
  async finish(): Promise<void> {
    await this.#seal();
    const { fileSystem, directory } = this.#settings;
    for (const { segment, seed, position } of this.#unmarked) {
      const file = await fileSystem.open(join(directory, segmentName(segment)));
      try {
        await file.writeDurably(encodeEndMarker(seed), position);
      } finally {
        await file.close();
      }
    }
    // The last batch may be the seal, whose loss is harmless.
    const marker = { logId: this.#chain.logId, batchNumber: this.#chain.batchNumber - 1 };
    // The log is complete without the marker, so a full disk does not fail the close.
    if (marker.batchNumber > 0)
      await writeCloseMarker(fileSystem, directory, marker).catch(() => {});
  }

  close(): Promise<void> {
    return this.#file.close();
  }

  /**
   * Appends an empty batch, unless the log already ends with one. It proves that the previous batch
   * was durable, so corruption of that batch is not mistaken for a torn write.
   */
  async #seal(): Promise<void> {
    if (this.#chain.isSealed) return;
    const { firstIndex, lastIndex } = this.#chain.layout;
    await this.write(new Batch(lastIndex + 1, firstIndex, new Uint8Array(BATCH_HEADER_BYTES)));
  }

  /**
   * Extends a small batch with the zeros that follow it in the file anyway. A write to a block that
   * the file system has already allocated is durable without a journal commit.
   */
  #withZeros(bytes: Uint8Array): Uint8Array {
    const { segmentBytes, fileSystem } = this.#settings;
    const isAllocated = this.#position + bytes.length <= this.#allocatedTo;
    // A wrapper, such as the encrypting file system, need not overwrite blocks in place.
    if (isAllocated || bytes.length > SMALL_BATCH_BYTES || fileSystem.underlying) return bytes;
    const length = Math.min(BATCHES_AHEAD * bytes.length, segmentBytes - this.#position);
    const extended = new Uint8Array(Math.max(length, bytes.length));
    extended.set(bytes);
    this.#allocatedTo = this.#position + extended.length;
    return extended;
  }

  async #startSegment(): Promise<void> {
    const { fileSystem, directory, segmentBytes, random } = this.#settings;
    const header = this.#chain.segmentHeader(this.#segment + 1, newSeed(random));
    const previous = this.#file;
    this.#file = await createSegment(fileSystem, directory, header, segmentBytes);
    await previous.close();
    this.#unmarked.push({ segment: this.#segment, seed: this.#seed, position: this.#position });
    this.#segment = header.number;
    this.#seed = header.seed;
    this.#position = SEGMENT_HEADER_BYTES;
    this.#allocatedTo = 0;
  }
}

function newSeed(random: Random): number {
  return integerBetween(random, 0, MAX_SEED);
}

/**
 * Creates and opens a segment of `bytes` bytes. The file is written under a temporary name, synced
 * and renamed, so a file with a segment's name always has a complete header.
 *
 * The file is extended without writing zeros. Appends then do not change its size, which saves a
 * metadata update in each sync.
 */
async function createSegment(
  fileSystem: FileSystem,
  directory: string,
  header: SegmentHeader,
  bytes: number,
): Promise<File> {
  const path = join(directory, segmentName(header.number));
  const temporaryPath = join(directory, temporaryName(header.number));
  const write = async (file: File): Promise<void> => {
    await file.write(encodeSegmentHeader(header), 0);
    await file.truncate(Math.max(bytes, SEGMENT_HEADER_BYTES));
  };
  await replaceFile(fileSystem, path, write, { temporaryPath });
  return fileSystem.open(path);
}
