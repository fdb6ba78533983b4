import { join } from "node:path";
import type { File, FileSystem } from "@quorate/runtime";
import { MAX_RECORD_BYTES } from "./options.ts";
import { offsetAt, segmentAt } from "./place.ts";
import { RECORD_HEADER_BYTES, recordLength } from "./record.ts";
import { segmentName } from "./segment-name.ts";
import { damaged, WalError } from "./wal-error.ts";

/** Size of the first read: enough for most records, and no more than a page. */
const FIRST_READ_BYTES = 4_096 - RECORD_HEADER_BYTES;
/** Limit on cached file handles. Beyond it, the one opened first is evicted. */
const MAX_CACHED_FILES = 256;

interface CachedFile {
  readonly file: Promise<File>;
  /** Reads in flight. The file must stay open until they settle. */
  readonly reads: Set<Promise<unknown>>;
}

/** Reads single records by place (segment number and offset), and caches the file handles. */
export class PlaceReader {
  readonly #fileSystem: FileSystem;
  readonly #directory: string;
  readonly #cache = new Map<number, CachedFile>();
  /** Evicted files that are not closed yet. */
  readonly #closing = new Set<Promise<void>>();
  /** Segments before this one are deleted, or about to be. */
  #oldestSegment = 0;

  constructor(fileSystem: FileSystem, directory: string) {
    this.#fileSystem = fileSystem;
    this.#directory = directory;
  }

  async read(place: number): Promise<Uint8Array> {
    const segment = segmentAt(place);
    if (segment < this.#oldestSegment) {
      throw new WalError("out-of-range", `the record at place ${place} was dropped`);
    }
    const { file, reads } = this.#cache.get(segment) ?? this.#open(segment);
    const reading = readRecord(file, place);
    reads.add(reading);
    try {
      return await reading;
    } finally {
      reads.delete(reading);
    }
  }

  /** Rejects new reads of the segments before `oldest`, awaits those in flight, closes the files. */
  async closeBefore(oldest: number): Promise<void> {
    this.#oldestSegment = Math.max(this.#oldestSegment, oldest);
    for (const [segment, cached] of this.#cache) if (segment < oldest) this.#evict(segment, cached);
    if (this.#closing.size > 0) await Promise.all(this.#closing);
  }

  #open(segment: number): CachedFile {
    const file = this.#fileSystem.open(join(this.#directory, segmentName(segment)));
    const cached: CachedFile = { file, reads: new Set() };
    this.#cache.set(segment, cached);
    file.catch(() => {
      if (this.#cache.get(segment) === cached) this.#cache.delete(segment);
    });
    const [first] = this.#cache;
    if (first && this.#cache.size > MAX_CACHED_FILES) this.#evict(...first);
    return cached;
  }

  #evict(segment: number, { file, reads }: CachedFile): void {
    this.#cache.delete(segment);
    const closing = Promise.allSettled(reads)
      .then(async () => (await file).close())
      // The reader was notified if the open failed, and nothing was written through this handle.
      .catch(() => {})
      .finally(() => this.#closing.delete(closing));
    this.#closing.add(closing);
  }
}

async function readRecord(opening: Promise<File>, place: number): Promise<Uint8Array> {
  const file = await opening;
  const offset = offsetAt(place);
  const noRecord = (): WalError =>
    damaged({ segment: segmentName(segmentAt(place)), offset }, "no valid record starts here");
  const first = new Uint8Array(FIRST_READ_BYTES);
  const bytesRead = await file.read(first, offset);
  if (bytesRead < RECORD_HEADER_BYTES) throw noRecord();
  const length = recordLength(first);
  // Not the configured limit: the log may have been written with a higher one.
  if (length > MAX_RECORD_BYTES) throw noRecord();
  const end = RECORD_HEADER_BYTES + length;
  if (end <= bytesRead) return first.slice(RECORD_HEADER_BYTES, end);
  const record = new Uint8Array(length);
  if ((await file.read(record, offset + RECORD_HEADER_BYTES)) < length) throw noRecord();
  return record;
}
