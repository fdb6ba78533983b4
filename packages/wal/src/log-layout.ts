import type { BatchHeader } from "./batch-header.ts";

/** Distance between seek points, and therefore about the most that a read has to skip. */
const SEEK_POINT_INTERVAL_BYTES = 2 ** 20;

/** An entry of the sparse index: the first record index of a batch, and its offset in the segment. */
interface SeekPoint {
  readonly index: number;
  readonly offset: number;
}

/** Consecutive batches in one segment, whose records `firstIndex` to `lastIndex` are not truncated. */
export interface Run {
  readonly segment: number;
  readonly firstIndex: number;
  readonly lastIndex: number;
  readonly seekPoints: readonly SeekPoint[];
}

interface MutableRun extends Run {
  lastIndex: number;
  readonly seekPoints: SeekPoint[];
}

/**
 * Maps record indices to file locations, taking truncations into account. Recovery and the writer
 * both pass it the header of each durable batch, in log order.
 */
export class LogLayout {
  #runs: MutableRun[] = [];
  #retainFrom: number;
  #nextIndex: number;
  /** Whether truncated batches follow the last run, so that the next batch must start a new one. */
  #wasTruncated = false;

  constructor(retainFrom: number, nextIndex: number) {
    this.#retainFrom = retainFrom;
    this.#nextIndex = nextIndex;
  }

  get firstIndex(): number {
    return this.#retainFrom;
  }

  get lastIndex(): number {
    return this.#nextIndex - 1;
  }

  /** The oldest segment with a live record, if there is one. */
  get oldestSegment(): number | undefined {
    return this.#runs[0]?.segment;
  }

  /** Whether every record from `firstIndex` to `lastIndex` has a known location. */
  get isComplete(): boolean {
    const first = this.#runs[0];
    return first ? first.firstIndex <= this.#retainFrom : this.#nextIndex === this.#retainFrom;
  }

  /** Applies the next batch of the log, which is stored at `offset` in `segment`. */
  add(
    segment: number,
    offset: number,
    header: Pick<BatchHeader, "firstIndex" | "recordCount" | "retainFrom">,
  ): void {
    const { firstIndex, recordCount } = header;
    if (firstIndex < this.#nextIndex) this.#truncate(firstIndex);
    if (recordCount > 0)
      this.#addRecords(segment, offset, firstIndex, firstIndex + recordCount - 1);
    this.#nextIndex = firstIndex + recordCount;
    this.#retainFrom = header.retainFrom;
    while (this.#runs[0] && this.#runs[0].lastIndex < this.#retainFrom) this.#runs.shift();
  }

  /** Returns a snapshot of the runs that hold the records `from` to `to`. */
  runsBetween(from: number, to: number): Run[] {
    return this.#runs
      .filter((run) => run.lastIndex >= from && run.firstIndex <= to)
      .map((run) => ({ ...run, lastIndex: Math.min(run.lastIndex, to) }));
  }

  #truncate(fromIndex: number): void {
    this.#wasTruncated = true;
    while (this.#runs.length > 0 && this.#runs.at(-1)!.firstIndex >= fromIndex) this.#runs.pop();
    const last = this.#runs.at(-1);
    if (last) last.lastIndex = Math.min(last.lastIndex, fromIndex - 1);
  }

  #addRecords(segment: number, offset: number, firstIndex: number, lastIndex: number): void {
    const seekPoint = { index: firstIndex, offset };
    const run = this.#runs.at(-1);
    if (!run || this.#wasTruncated || run.segment !== segment || run.lastIndex !== firstIndex - 1) {
      this.#runs.push({ segment, firstIndex, lastIndex, seekPoints: [seekPoint] });
      this.#wasTruncated = false;
      return;
    }
    run.lastIndex = lastIndex;
    if (offset - run.seekPoints.at(-1)!.offset >= SEEK_POINT_INTERVAL_BYTES)
      run.seekPoints.push(seekPoint);
  }
}

/** Finds the last seek point of `run` at or before record `index`, by binary search. */
export function seekPointFor(run: Run, index: number): SeekPoint {
  let low = 0;
  let high = run.seekPoints.length - 1;
  while (low < high) {
    const middle = Math.ceil((low + high) / 2);
    if (run.seekPoints[middle]!.index <= index) low = middle;
    else high = middle - 1;
  }
  return run.seekPoints[low]!;
}
