import { FileSystemError } from "@quorate/runtime";
import { firstWhere, type Retention } from "../core/state.ts";
import { type Batch, type Extent, lengthOf, type Segment, type SegmentFiles } from "./segments.ts";

/** How far this node has compacted a partition. */
export interface Compacted {
  readonly upTo: number;
  /** Of all segments afterwards. */
  readonly length: number;
  /** The tombstones before an offset have been all that is left of their keys since then. */
  readonly tombstones?: { readonly upTo: number; readonly sinceMs: number } | undefined;
}

/** What a checkpoint has of a partition. */
export interface StoredLog {
  readonly segments: readonly Segment[];
  readonly compacted: Compacted;
}

/** Batches that are taken from memory at once. */
const TAIL_BATCHES = 256;

/** The batches of a partition on this node: the older ones in segments, those since the last checkpoint in memory. */
export class PartitionLog implements StoredLog {
  readonly files: SegmentFiles;
  /** Replaced at each change. */
  segments: readonly Segment[];
  compacted: Compacted;
  tail: Batch[] = [];
  /**
   * Only messages before this offset can have caused the compaction of others. Unlike
   * `compacted.upTo`, it covers interrupted passes and those of the node that sent a snapshot.
   */
  compactedUpTo = 0;
  /** Compaction passes started since the node started. */
  passes = 0;

  constructor(files: SegmentFiles, stored?: StoredLog) {
    this.files = files;
    this.segments = stored?.segments ?? [];
    this.compacted = stored?.compacted ?? { upTo: 0, length: 0 };
  }

  /** Bytes in its segments. */
  get length(): number {
    return this.segments.reduce((sum, { length }) => sum + length, 0);
  }

  /**
   * The batches that have offsets from `from` and before `to`, some at a time.
   *
   * @param isWanted lets it pass over segments and blocks without reading them
   */
  async *read(
    from: number,
    to: number,
    isWanted: (extent: Extent) => boolean = () => true,
  ): AsyncGenerator<readonly Batch[]> {
    for (let next = from; next < to;) {
      const { batches, end } = await this.#next(next, isWanted);
      const within = batches.filter((batch) => batch.end > next && batch.offset < to);
      if (within.length > 0) yield within;
      next = end;
    }
  }

  /** Looks anew each time: batches move from memory to the disk, and from file to file. */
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
   * Adds blocks to the last segment, or to a new one if that is full, or has begun to be given up.
   *
   * @param start the first offset that is kept
   */
  async write(
    blocks: readonly (readonly Batch[])[],
    start: number,
    segmentBytes: number,
  ): Promise<void> {
    const kept = this.segments.filter(({ end }) => end > start);
    if (blocks.length > 0) {
      const last = kept.at(-1);
      const hasRoom =
        last && last.offset >= start && last.length + lengthOf(blocks[0]!) <= segmentBytes;
      kept.push(await this.files.append(hasRoom ? kept.pop() : undefined, blocks));
    }
    const written = kept.at(-1)?.end ?? start;
    this.segments = kept;
    this.tail = this.tail.slice(firstWhere(this.tail, ({ end }) => end > written));
  }

  /** The offset before which whole blocks are too old or too many. */
  async expiredBefore(
    { ageMs = Infinity, bytes = Infinity }: Retention,
    nowMs: number,
  ): Promise<number> {
    let left = this.length;
    let before = 0;
    const drops = ({ storedAtMs, length, end }: Extent & { readonly length: number }): boolean => {
      if (nowMs - storedAtMs < ageMs && left - length < bytes) return false;
      left -= length;
      before = end;
      return true;
    };
    const first = this.segments.find((segment) => !drops(segment));
    for (const block of first ? await this.files.blocksOf(first) : []) if (!drops(block)) break;
    return before;
  }
}
