import { describeValue } from "@quorate/runtime/options/internal";
import type { Batch } from "./batch.ts";
import { ALIGNMENT_BYTES } from "./batch-header.ts";
import { WalError } from "./wal-error.ts";

/** Greater than any offset in a segment. */
const SEGMENT_SPAN = 2 ** 32;
/** Offsets are multiples of 8, so a double represents places exactly up to this segment. */
const MAX_SEGMENT = 2 ** 24 - 1;

/** Encodes a disk address as one number: the segment number times 2^32, plus the offset. */
export function placeOf(segment: number, offset: number): number {
  return segment * SEGMENT_SPAN + offset;
}

export function segmentAt(place: number): number {
  return Math.floor(place / SEGMENT_SPAN);
}

export function offsetAt(place: number): number {
  return place % SEGMENT_SPAN;
}

/** Throws `out-of-range` unless `place` is an aligned address in a segment up to `lastSegment`. */
export function requirePlace(place: number, lastSegment: number): void {
  const isAligned = Number.isInteger(place) && place % ALIGNMENT_BYTES === 0;
  if (!isAligned || segmentAt(place) < 1 || segmentAt(place) > lastSegment) {
    throw new WalError(
      "out-of-range",
      `readAt takes a place from appendPlaced or read, not ${describeValue(place)}; ` +
        "to read by index, call read(index)",
    );
  }
  if (segmentAt(place) > MAX_SEGMENT) {
    const message = `readAt cannot address segments after number ${MAX_SEGMENT}; call read instead`;
    throw new WalError("out-of-range", message);
  }
}

/** Collects the places of records whose batches have not been written yet. */
export class PlaceCollector {
  readonly #batches: Batch[] = [];
  readonly #offsets: number[] = [];

  /** Registers the next record, at `offset` in `batch`. */
  add(batch: Batch, offset: number): void {
    this.#batches.push(batch);
    this.#offsets.push(offset);
  }

  /** The place of each record, in order. Valid once all the batches are written. */
  get places(): Float64Array {
    return new Float64Array(this.#batches.map(({ place }, at) => place + this.#offsets[at]!));
  }
}
