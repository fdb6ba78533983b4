import { type Aborted, type PartitionKey, partitionOf, stableOf } from "./core/state.ts";
import { QueueError } from "./queue-error.ts";
import { abortedWithin, recordsOf } from "./records.ts";
import type { QueueMachine } from "./storage/queue-machine.ts";
import { type Batch, type Extent, joined } from "./storage/segments.ts";

export interface Wanted {
  readonly key: PartitionKey;
  readonly offset: number;
  /** The first batch comes however large it is, unless this is 0. */
  readonly maxBytes: number;
  /** Whether it reads on into transactions that are open. */
  readonly isUncommitted?: boolean;
}

export interface Fetched {
  /** Of the partition. */
  readonly start: number;
  readonly stable: number;
  readonly end: number;
  /** Whole batches: the first may begin before the offset. None where the offset is not kept. */
  readonly records: Buffer;
  readonly aborted: readonly Aborted[];
  /** The offset behind them. */
  readonly next: number;
}

/** What this node has applied, and so what can never be taken back. */
export async function fetchFrom(
  machine: QueueMachine,
  { key, offset, maxBytes, isUncommitted }: Wanted,
): Promise<Fetched> {
  const partition = partitionOf(machine.state, key);
  const [stable, { end }] = [stableOf(partition), partition];
  const to = offset < partition.start || maxBytes <= 0 ? offset : isUncommitted ? end : stable;
  const found = await filled(machine.logOf(key).read(offset, to), maxBytes);
  // It may have been given up while it was read: then something is missing in between.
  const { start } = partition;
  const batches = offset < start ? [] : found;
  const next = batches.at(-1)?.end ?? Math.max(offset, to);
  const aborted = abortedWithin(partition.aborted, offset, next);
  return { start, stable, end, records: joined(batches), aborted, next };
}

async function filled(source: AsyncIterable<readonly Batch[]>, maxBytes: number): Promise<Batch[]> {
  const taken: Batch[] = [];
  let length = 0;
  for await (const batches of source) {
    for (const batch of batches) {
      if ((length += batch.bytes.length) > maxBytes && taken.length > 0) return taken;
      taken.push(batch);
    }
  }
  return taken;
}

/** Where a message is, and of when. */
export interface Timed {
  readonly offset: number;
  readonly timestampMs: number;
}

/** The first message whose timestamp is this one or later. */
export async function findTime(
  machine: QueueMachine,
  key: PartitionKey,
  timeMs: number | "newest",
): Promise<Timed | undefined> {
  const { start, end } = partitionOf(machine.state, key);
  const log = machine.logOf(key);
  const fromMs =
    timeMs === "newest"
      ? [...log.segments, ...log.tail].reduce(
          (most, each) => (each.end > start ? Math.max(most, each.maxTimestampMs) : most),
          0,
        )
      : timeMs;
  const reaches = ({ maxTimestampMs }: Extent): boolean => maxTimestampMs >= fromMs;
  for await (const batches of log.read(start, end, reaches)) {
    for (const batch of batches.filter(reaches)) {
      for (const { offset, timestampMs } of recordsOf(joined([batch]))) {
        if (offset >= start && timestampMs >= fromMs) return { offset, timestampMs };
      }
    }
  }
  return undefined;
}

export function outOfRange(
  offset: number,
  { start, end }: Pick<Fetched, "start" | "end">,
): QueueError {
  return new QueueError(
    "out-of-range",
    `the partition begins at ${start} and ends at ${end}: it has no offset ${offset}`,
  );
}
