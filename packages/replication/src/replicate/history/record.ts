import { decodeEntry, OUTCOME, type RanBatch, type Round } from "../entries/entry.ts";
import { LAST } from "../entries/position.ts";
import type { TimerArguments } from "./action-history.ts";

/** What the stored history keeps of a log entry. One without any effect has only its mark. */
export interface HistoryRecord {
  readonly mark: string;
  /** An encoded round or declaration. */
  readonly entry?: Uint8Array | undefined;
  /** By batch. Present if the round has fired a timer. */
  readonly fired?: readonly TimerArguments[] | undefined;
  readonly replacement?: Replacement | undefined;
}

/** A whole state that a transfer has installed. The history has that state in a file of its own. */
export interface Replacement {
  readonly kind: "created" | "migrated" | "restored";
  readonly version: number;
  /** The place that a restore has returned to. */
  readonly to?: string | undefined;
}

/** Consecutive records. `from` is the mark of the state before the first. */
export interface Segment {
  readonly from: string;
  readonly records: readonly HistoryRecord[];
  /** Whether its one record stands for several that have expired, none of which had a change. */
  readonly isSummary?: true;
}

/** Whether a mark lies beyond a reader's cursor. It must hold for all later marks too. */
export type IsBeyond = (mark: string) => boolean;

/** Estimated memory of a record, without its entry. */
const RECORD_BYTES = 200;

export function bytesOfRecord({ entry }: HistoryRecord): number {
  return RECORD_BYTES + (entry?.length ?? 0);
}

/** Returns the first index from which `holds` is true, or the length. */
export function firstWhere<Item>(items: readonly Item[], holds: (item: Item) => boolean): number {
  let first = 0;
  for (let end = items.length; first < end;) {
    const middle = (first + end) >>> 1;
    if (holds(items[middle]!)) end = middle;
    else first = middle + 1;
  }
  return first;
}

/** Returns the records beyond a cursor, up to the one that takes them past `maxBytes`. */
export function sliceOf({ from, records }: Segment, isBeyond: IsBeyond, maxBytes: number): Segment {
  const first = firstWhere(records, ({ mark }) => isBeyond(mark));
  let end = first;
  for (let bytes = 0; end < records.length && bytes < maxBytes; end++)
    bytes += bytesOfRecord(records[end]!);
  return { from: records[first - 1]?.mark ?? from, records: records.slice(first, end) };
}

export function roundIn({ entry }: HistoryRecord): Round | undefined {
  const decoded = entry && decodeEntry(entry);
  return decoded?.kind === "round" ? decoded : undefined;
}

/** The ordinal before a round's first call. Each call that listeners get has the next one. */
export function ordinalBefore(batches: readonly RanBatch[]): number {
  let ordinal = LAST;
  for (const { outcomes } of batches)
    for (const outcome of outcomes) if (outcome & OUTCOME.isListed) ordinal--;
  return ordinal;
}
