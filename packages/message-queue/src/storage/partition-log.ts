import { FileSystemError } from "@quorate/runtime";
import { firstWhere, type Retention } from "../core/state.ts";
import { QueueError } from "../queue-error.ts";
import { type Batch, type Extent, lengthOf, type Segment, type SegmentFiles } from "./segments.ts";

/** The progress of a partition's compaction on this node. */
export interface Compacted {
  readonly upTo: number;
  /** Size of all segments after the last pass. */
  readonly length: number;
  /** The tombstones before `upTo` have been the only messages of their keys since `sinceMs`. */
  readonly tombstones?: { readonly upTo: number; readonly sinceMs: number } | undefined;
}

/** A partition's entry in the checkpoint file. */
export interface StoredLog {
  readonly segments: readonly Segment[];
  readonly compacted: Compacted;
  /** The segments before this offset were removed by a command that is later than the checkpoint. */
  readonly removedBefore?: number | undefined;
}

interface WriteOptions {
  /** The partition's first offset. Segments that end before it are dropped. */
  readonly start: number;
  readonly segmentBytes: number;
  /** Whether to leave the last segment unchanged even if it has room. */
  readonly isNewFile?: boolean;
}

/** Batches that one read takes from memory. */
const TAIL_BATCHES = 256;
/** A segment grows to the larger of this and half of its partition, up to `segmentBytes`. */
const SMALL_SEGMENT_BYTES = 1_024 * 1_024;

export function withoutSegmentsBefore(log: StoredLog, start: number): StoredLog {
  const segments = log.segments.filter(({ end }) => end > start);
  const removedBefore = log.segments.findLast(({ end }) => end <= start)?.end ?? log.removedBefore;
  return { segments, compacted: log.compacted, removedBefore };
}

/** The batches of a partition on this node: in segments, and in memory since the last checkpoint. */
export class PartitionLog implements StoredLog {
  readonly files: SegmentFiles;
  /** The array is replaced on each change, never mutated. */
  segments: readonly Segment[];
  compacted: Compacted;
  tail: Batch[] = [];
  /**
   * How far compaction has progressed: only messages before this offset can have replaced others.
   * Unlike `compacted.upTo`, it covers interrupted passes and those of the node that sent a
   * snapshot.
   */
  compactedUpTo = 0;
  /** Compaction passes started since the node started. */
  passes = 0;
  readonly #removedBefore: number;

  constructor(files: SegmentFiles, stored?: StoredLog) {
    this.files = files;
    this.segments = stored?.segments ?? [];
    this.compacted = stored?.compacted ?? { upTo: 0, length: 0 };
    this.#removedBefore = stored?.removedBefore ?? 0;
  }

  /** Size of the segments, in bytes. */
  get length(): number {
    return this.segments.reduce((sum, { length }) => sum + length, 0);
  }

  /** Returns the checkpoint's entry for a partition whose first offset is `start`. */
  stored(start: number): StoredLog {
    const removedBefore = this.#removedBefore > start ? this.#removedBefore : undefined;
    return { segments: this.segments, compacted: this.compacted, removedBefore };
  }

  /** Returns a view that later writes do not affect. */
  copy(): PartitionLog {
    const log = new PartitionLog(this.files, this.stored(0));
    log.tail = [...this.tail];
    return log;
  }

  /**
   * Yields the batches that have an offset from `from` to `to` (exclusive), a block at a time.
   *
   * @param isWanted Returns false for segments and blocks that need not be read.
   * @throws {QueueError} `damaged`; `unavailable` if a restarted node has removed the messages but
   * has not yet replayed the command that deleted them.
   */
  async *read(
    from: number,
    to: number,
    isWanted: (extent: Extent) => boolean = () => true,
  ): AsyncGenerator<readonly Batch[]> {
    if (from < this.#removedBefore)
      throw new QueueError("unavailable", "the node is still replaying its log");
    for (let next = from; next < to;) {
      const { batches, end } = await this.#next(next, isWanted);
      const within = batches.filter((batch) => batch.end > next && batch.offset < to);
      if (within.length > 0) yield within;
      next = end;
    }
  }

  /** Locates the offset on each call, because batches move from memory to disk and between files. */
  async #next(
    from: number,
    isWanted: (extent: Extent) => boolean,
  ): Promise<{ readonly batches: readonly Batch[]; readonly end: number }> {
    const reaches = ({ end }: Extent): boolean => end > from;
    const segment = this.segments[firstWhere(this.segments, reaches)];
    if (!segment) {
      const first = firstWhere(this.tail, reaches);
      const batches = this.tail.slice(first, first + TAIL_BATCHES);
      return { batches, end: batches.at(-1)?.end ?? Infinity };
    }
    if (!isWanted(segment)) return { batches: [], end: segment.end };
    try {
      const blocks = await this.files.blocksOf(segment);
      const block = blocks[firstWhere(blocks, reaches)]!;
      return {
        batches: isWanted(block) ? await this.files.read(segment, block) : [],
        end: block.end,
      };
    } catch (error) {
      const wasReplaced = error instanceof FileSystemError && !this.segments.includes(segment);
      if (wasReplaced) return { batches: [], end: from };
      throw error;
    }
  }

  /**
   * Appends blocks to the last segment and to new ones, and removes their batches from the tail.
   * Space is freed by whole segments, so a small partition gets small segments, and a segment with
   * deleted messages is not extended. After a failure, the call can be repeated.
   */
  async write(
    blocks: readonly (readonly Batch[])[],
    { start, segmentBytes, isNewFile = false }: WriteOptions,
  ): Promise<void> {
    this.#setSegments(
      this.segments.filter(({ end }) => end > start),
      start,
    );
    const sizes = blocks.map(lengthOf);
    for (let from = 0, to = 1; from < blocks.length; from = to++) {
      const limit = Math.min(segmentBytes, Math.max(SMALL_SEGMENT_BYTES, this.length / 2));
      const last = this.segments.at(-1);
      let length = sizes[from] ?? 0;
      const canExtend = last && !isNewFile && last.offset >= start && last.length + length <= limit;
      if (canExtend) length += last.length;
      while ((length += sizes[to] ?? Infinity) <= limit) to++;
      const written = await this.files.append(canExtend ? last : undefined, blocks.slice(from, to));
      this.#setSegments([...this.segments.slice(0, canExtend ? -1 : undefined), written], start);
    }
  }

  #setSegments(segments: readonly Segment[], start: number): void {
    const written = segments.at(-1)?.end ?? start;
    this.segments = segments;
    this.tail = this.tail.slice(firstWhere(this.tail, ({ end }) => end > written));
  }

  /**
   * Finds the offset before which whole blocks exceed the age or size limit.
   *
   * @returns The offset, and the time at which the next block exceeds the age limit.
   */
  async findExpired(
    { ageMs = Infinity, bytes = Infinity }: Retention,
    nowMs: number,
  ): Promise<{ readonly offset: number; readonly nextMs: number }> {
    let remainingBytes = this.length + lengthOf(this.tail);
    let offset = 0;
    const expires = ({ storedAtMs, end }: Extent, length: number): boolean => {
      if (nowMs - storedAtMs < ageMs && remainingBytes - length < bytes) return false;
      remainingBytes -= length;
      offset = end;
      return true;
    };
    const segment = this.segments.find((each) => !expires(each, each.length));
    const retained = segment
      ? (await this.files.blocksOf(segment)).find((block) => !expires(block, block.length))
      : this.tail.find((batch) => !expires(batch, batch.bytes.length));
    return { offset, nextMs: ((retained ?? segment)?.storedAtMs ?? Infinity) + ageMs };
  }

  /** Returns when the block that holds or follows `offset` was stored, or Infinity if none does. */
  async storedAtMs(offset: number): Promise<number> {
    const reaches = ({ end }: Extent): boolean => end > offset;
    const segment = this.segments[firstWhere(this.segments, reaches)];
    const extents: readonly Extent[] = segment ? await this.files.blocksOf(segment) : this.tail;
    return extents[firstWhere(extents, reaches)]?.storedAtMs ?? Infinity;
  }
}
