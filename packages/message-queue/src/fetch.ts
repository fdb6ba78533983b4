import { type Aborted, type PartitionKey, partitionOf, stableOf } from "./core/state.ts";
import { QueueError } from "./queue-error.ts";
import { abortedWithin, recordsOf } from "./records.ts";
import type { QueueMachine } from "./storage/queue-machine.ts";
import { type Batch, type Extent, joined } from "./storage/segments.ts";

export interface Wanted {
  readonly key: PartitionKey;
  readonly offset: number;
  /** The first batch is returned even if it is larger, unless this is 0. */
  readonly maxBytes: number;
  /** Whether to read past the last stable offset, into open transactions. */
  readonly isUncommitted?: boolean;
}

export interface Fetched {
  /** The partition's start offset, last stable offset and end offset. */
  readonly start: number;
  readonly stable: number;
  readonly end: number;
  /** Whole batches; the first may start before the offset. Empty if the offset was deleted. */
  readonly records: Buffer;
  readonly aborted: readonly Aborted[];
  /** The offset at which to continue. */
  readonly next: number;
}

/** Reads batches that this node has applied, which are therefore committed. */
export async function fetchFrom(
  machine: QueueMachine,
  { key, offset, maxBytes, isUncommitted }: Wanted,
): Promise<Fetched> {
  const partition = partitionOf(machine.state, key);
  const stable = stableOf(partition);
  const { end } = partition;
  const to = offset < partition.start || maxBytes <= 0 ? offset : isUncommitted ? end : stable;
  const found = await takeBytes(machine.logOf(key).read(offset, to), maxBytes);
  // Retention may have passed the offset during the read, which would leave a gap in the result.
  const { start } = partition;
  const batches = offset < start ? [] : found;
  const next = offset < start ? offset : (batches.at(-1)?.end ?? Math.max(offset, to));
  const aborted = abortedWithin(partition.aborted, offset, next);
  return { start, stable, end, records: joined(batches), aborted, next };
}

async function takeBytes(
  source: AsyncIterable<readonly Batch[]>,
  maxBytes: number,
): Promise<Batch[]> {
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

/** A message's offset and timestamp. */
export interface Timed {
  readonly offset: number;
  readonly timestampMs: number;
}

/** Finds the first message with this timestamp or a later one, or the one with the latest. */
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
  // Earlier versions stored batches whose producer had left the maximum timestamp at -1.
  const reaches = ({ maxTimestampMs }: Extent): boolean =>
    maxTimestampMs >= fromMs || maxTimestampMs < 0;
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
    `offset ${offset} is out of range: the partition starts at ${start} and ends at ${end}`,
  );
}
