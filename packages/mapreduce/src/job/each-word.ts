import type { RecordBatch } from "../input/input.ts";
import type { Emitter, MapFunction } from "./define-job.ts";
import type { InputRecord } from "./input-record.ts";

/** Adjacent lines are passed to the emitter together, up to this size. */
const TEXT_BYTES = 16 * 1_024;

/**
 * Returns a map function that emits every word of every record with `value`; see `emitWords`. This
 * is the fastest map function for a job that combines numbers.
 */
export function eachWord<K, V>(value: V): MapFunction<K, V, unknown> {
  const map: MapFunction<K, V, unknown> = (record, pairs) => emitWords(record, pairs, value);
  return Object.assign(map, {
    mapSeveral: (batch: RecordBatch, first: number, pairs: Emitter<K, V>) => {
      if (batch.hasInvalidText) return first;
      const after = lastAdjacent(batch, first) + 1;
      const start = batch.starts[first]!;
      const end = batch.ends[after - 1]!;
      return pairs.emitWords?.(batch.bytes, start, end, value) ? after : first;
    },
  });
}

/** Returns the last record of the run from `first` in which only whitespace separates records. */
function lastAdjacent({ bytes, starts, ends, count }: RecordBatch, first: number): number {
  const limit = starts[first]! + TEXT_BYTES;
  let last = first;
  while (last + 1 < count && ends[last + 1]! <= limit) {
    const end = ends[last]!;
    const next = starts[last + 1]!;
    const isAdjacent = next - end === 1 || next - end === 2;
    if (!isAdjacent || !isSpace(bytes[end]!) || !isSpace(bytes[next - 1]!)) break;
    last++;
  }
  return last;
}

/** Only ASCII whitespace separates words. All other bytes, including non-ASCII, are word bytes. */
function isSpace(byte: number): boolean {
  return byte <= 0x20 && (byte === 0x20 || (byte >= 0x09 && byte <= 0x0d));
}

/**
 * Emits every whitespace-separated word of a record as a key with `value`, without decoding it. If
 * the job combines numbers, this is several times faster than emitting the words one by one.
 */
export function emitWords<K, V>(
  { bytes, start, end }: Pick<InputRecord, "bytes" | "start" | "end">,
  pairs: Emitter<K, V>,
  value: V,
): void {
  if (pairs.emitWords?.(bytes, start, end, value)) return;
  for (let at = start; at < end; at++) {
    if (isSpace(bytes[at]!)) continue;
    const wordStart = at;
    do at++;
    while (at < end && !isSpace(bytes[at]!));
    pairs.emitBytes(bytes, wordStart, at, value);
  }
}
