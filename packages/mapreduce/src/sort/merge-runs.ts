import type { Disk } from "../disk/disk.ts";
import type { Segment } from "./run-format.ts";
import type { TaskMemory } from "./task-memory.ts";
import type { GroupFold } from "./group-fold.ts";
import { GroupedMerge } from "./grouped-merge.ts";
import { Merge } from "./merge.ts";
import { RunWriter } from "./run-writer.ts";

/** Maximum number of segments in one merge, each of which is an open file. */
const MAX_OPEN_RUNS = 256;
/** Keeps the blocks well within the 4 GiB that a WebAssembly memory can have. */
const MAX_BLOCKS_BYTES = 2 ** 31;

export interface MergeOptions {
  readonly disk: Disk;
  /** The directory for intermediate runs. */
  readonly directory: string;
  readonly memory: TaskMemory;
  /** The memory for the blocks of the open segments. Two segments are opened regardless. */
  readonly memoryBytes: number;
  readonly blockBytes: number;
  readonly isCompressed: boolean;
  /** Combines the values of each key in intermediate runs. */
  readonly fold?: GroupFold | undefined;
}

/**
 * Merges all segments. If too many exist to be read together, first merges the smallest adjacent
 * segments into intermediate runs until the rest fit.
 */
export function mergeRuns(segments: readonly Segment[], options: MergeOptions): Merge {
  let remaining = segments;
  for (let run = 0; ; run++) {
    const limit = fanIn(remaining, options.memoryBytes);
    if (remaining.length <= limit) return open(remaining, options);
    // Merging `count` segments into one removes `count - 1`, so this merges no more than needed.
    const count = Math.min(limit, remaining.length - limit + 1);
    const from = smallestAdjacent(remaining, count);
    const chosen = remaining.slice(from, from + count);
    const merged = mergeToRun(chosen, `${options.directory}/merged-${run}`, options);
    remaining = [...remaining.slice(0, from), ...merged, ...remaining.slice(from + count)];
  }
}

/** The number of segments that can be open together, assuming the largest block size. */
function fanIn(segments: readonly Segment[], memoryBytes: number): number {
  const fixedBytes = Merge.memoryBytes([]);
  const largest = segments.reduce((max, segment) => Math.max(max, Merge.memoryBytes([segment])), 0);
  const available = Math.min(memoryBytes, MAX_BLOCKS_BYTES) - fixedBytes;
  return Math.max(2, Math.min(MAX_OPEN_RUNS, Math.floor(available / (largest - fixedBytes))));
}

/**
 * Returns the index of the first of the `count` adjacent segments with the smallest total size.
 * Only adjacent segments are merged, because their order is the order of equal keys.
 */
function smallestAdjacent(segments: readonly Segment[], count: number): number {
  let bytes = 0;
  let smallest = Number.POSITIVE_INFINITY;
  let from = 0;
  for (const [index, segment] of segments.entries()) {
    bytes += segment.bytes - (index < count ? 0 : segments[index - count]!.bytes);
    if (index < count - 1 || bytes >= smallest) continue;
    smallest = bytes;
    from = index - count + 1;
  }
  return from;
}

function open(segments: readonly Segment[], { disk, memory, memoryBytes }: MergeOptions): Merge {
  // Taking the whole share every time lets all merges and map tasks reuse the same memory.
  const bytes = Math.max(memoryBytes, Merge.memoryBytes(segments));
  return new Merge(segments, disk, memory.take(bytes));
}

function mergeToRun(segments: readonly Segment[], file: string, options: MergeOptions): Segment[] {
  const run = new RunWriter({ ...options, file });
  let merge: Merge | undefined;
  try {
    merge = open(segments, options);
    run.begin(segments[0]!.partition);
    if (options.fold) options.fold.write(new GroupedMerge(merge), run);
    else copyAll(merge, run);
    run.end();
  } finally {
    run.close();
    merge?.close();
  }
  for (const segment of segments) {
    if (segment.file.startsWith(`${options.directory}/merged-`)) options.disk.remove(segment.file);
  }
  return run.segments;
}

function copyAll(merge: Merge, run: RunWriter): void {
  while (merge.advance()) {
    const { bytes, keyStart, keyEnd, valueEnd } = merge;
    run.append(bytes, keyStart, keyEnd, bytes, keyEnd, valueEnd);
  }
}
