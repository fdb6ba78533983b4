import type { WatermarkStrategy } from "../../core/time/watermarks.ts";
import type { FileReading } from "./file-reading.ts";

/** Size of the reads that check a file's order. */
export const CHECK_READ_BYTES: number = 2 ** 16;
/** The order of at least this much text is checked, or of one `readBytes` if that is more. */
const MIN_CHECKED_BYTES = 2 ** 18;
/**
 * The check continues to the file's end while more than this share of the records is late, that is,
 * behind the watermark of the file's earlier records.
 */
const UNSORTED_SHARE = 1 / 4;
/**
 * The only file of a directory counts as unsorted only above this share of late records, as when it
 * is sorted newest first.
 */
const LONE_UNSORTED_SHARE = 1 / 2;
/** A longer file is read as if it were sorted, because all its records would stay in memory. */
const MAX_UNSORTED_BYTES = 2 ** 26;
/**
 * In a mostly sorted file, a record that is this much older than the first one may be late. A wrong
 * timestamp in each file would otherwise keep the whole backlog in memory.
 */
const MAX_STRAGGLER_MS = 7 * 86_400_000;

/** The order of a file's unread records. */
export interface FileOrder<T> {
  /** The oldest record if the file is unsorted, or else the next one. Empty if there is none. */
  readonly first: readonly T[];
  /** The offset of the file's end, if it was checked that far and breaks the watermark's bound. */
  readonly unsortedUntil?: number;
}

/** Reads ahead to find the record at which a waiting file must hold the watermark. */
export async function checkOrder<T>(
  reading: FileReading<T>,
  strategy: WatermarkStrategy<T>,
  readBytes: number,
  isAlone: boolean,
): Promise<FileOrder<T>> {
  const startAt = reading.resumesAt;
  const isTooLong = reading.sizeAtOpen - startAt > MAX_UNSORTED_BYTES;
  const sampleBytes = Math.max(MIN_CHECKED_BYTES, readBytes);
  const disorder = new Disorder(strategy);
  let first: readonly T[] = [];
  for (;;) {
    const { records, position, hasMore } = await reading.read(Infinity);
    if (first.length === 0) first = records.slice(0, 1);
    for (const record of records) disorder.add(record);
    const isUnsorted =
      disorder.late > (isAlone ? LONE_UNSORTED_SHARE : UNSORTED_SHARE) * disorder.count;
    if (!hasMore) {
      if (disorder.late === 0 || (isAlone && !isUnsorted)) return { first };
      const { records: oldest } = isUnsorted ? disorder.oldest : disorder.oldestRecent;
      return { first: oldest, unsortedUntil: position.at };
    }
    const limitBytes = isTooLong ? 0 : isUnsorted ? MAX_UNSORTED_BYTES : sampleBytes;
    if (first.length > 0 && position.at - startAt > limitBytes) return { first };
  }
}

interface Timed<T> {
  readonly records: readonly T[];
  readonly ms: number;
}

/** Counts the records that are behind the watermark of the records before them. */
class Disorder<T> {
  count = 0;
  late = 0;
  oldest: Timed<T> = { records: [], ms: Infinity };
  /** The oldest record within `MAX_STRAGGLER_MS` of the first. */
  oldestRecent: Timed<T> = this.oldest;
  readonly #strategy: WatermarkStrategy<T>;
  #firstMs: number | undefined;
  #watermarkMs = -Infinity;

  constructor(strategy: WatermarkStrategy<T>) {
    this.#strategy = strategy;
  }

  add(record: T): void {
    const { timestampOf, after } = this.#strategy;
    try {
      const timestampMs = timestampOf(record);
      if (!Number.isFinite(timestampMs)) return;
      const afterMs = after(record, timestampMs);
      this.count++;
      if (timestampMs <= this.#watermarkMs) this.late++;
      if (afterMs > this.#watermarkMs) this.#watermarkMs = afterMs;
      this.#firstMs ??= timestampMs;
      if (timestampMs >= this.oldestRecent.ms) return;
      const timed = { records: [record], ms: timestampMs };
      if (timestampMs < this.oldest.ms) this.oldest = timed;
      if (timestampMs >= this.#firstMs - MAX_STRAGGLER_MS) this.oldestRecent = timed;
    } catch {
      // The error policy applies when the record is read.
    }
  }
}
