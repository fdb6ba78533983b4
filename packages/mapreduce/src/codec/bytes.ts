import { is } from "@quorate/runtime/options/internal";
import { type OrderedCodec, refuse } from "./codec.ts";

/** A growable buffer that codecs append to. The engine reuses it for every pair. */
export class ByteSink {
  /** The buffer, valid up to `length`. `reserve` may replace it with a larger one. */
  bytes: Uint8Array;
  /** Number of bytes written. Code that writes to `bytes` directly must advance it. */
  length = 0;

  constructor(capacity = 256) {
    this.bytes = new Uint8Array(capacity);
  }

  /** Ensures capacity for `count` more bytes after `length`. */
  reserve(count: number): void {
    const needed = this.length + count;
    if (needed <= this.bytes.length) return;
    const larger = new Uint8Array(Math.max(needed, 2 * this.bytes.length));
    larger.set(this.bytes.subarray(0, this.length));
    this.bytes = larger;
  }

  /** Appends a copy of `bytes` from `start` up to `end` (exclusive). */
  append(bytes: Uint8Array, start: number, end: number): void {
    this.reserve(end - start);
    copy(bytes, start, end, this.bytes, this.length);
    this.length += end - start;
  }
}

/**
 * Short ranges are copied in a loop, because a call to `set` costs about as much as looping over 80
 * bytes.
 */
const SHORT_BYTES = 80;

/** Copies `from`, from `start` up to `end` (exclusive), to position `at` of `into`. */
export function copy(
  from: Uint8Array,
  start: number,
  end: number,
  into: Uint8Array,
  at: number,
): void {
  if (end - start > SHORT_BYTES) {
    into.set(from.subarray(start, end), at);
    return;
  }
  for (let index = start, to = at; index < end; index++, to++) into[to] = from[index]!;
}

/**
 * Compares two ranges as unsigned bytes, with a prefix sorting first. The result is negative if the
 * left range sorts first, and 0 if they are equal.
 */
export function compareBytes(
  left: Uint8Array,
  leftStart: number,
  leftEnd: number,
  right: Uint8Array,
  rightStart: number,
  rightEnd: number,
): number {
  const leftLength = leftEnd - leftStart;
  const rightLength = rightEnd - rightStart;
  const shorter = leftLength < rightLength ? leftLength : rightLength;
  for (let index = 0; index < shorter; index++) {
    const difference = left[leftStart + index]! - right[rightStart + index]!;
    if (difference !== 0) return difference;
  }
  return leftLength - rightLength;
}

/** Shared by all empty values, to avoid allocating a view for each. */
const EMPTY = new Uint8Array(0);

/**
 * Raw bytes. `read` returns a view of the engine's buffer, not a copy. The view is valid until the
 * function that received it returns or takes the next value.
 */
export const bytes: OrderedCodec<Uint8Array> = {
  name: "bytes",
  isOrdered: true,
  write(value: Uint8Array, into: ByteSink): void {
    if (!is.bytes.accepts(value)) refuse("bytes takes a Uint8Array", value);
    into.append(value, 0, value.length);
  },
  read(from: Uint8Array, start: number, end: number): Uint8Array {
    return start === end ? EMPTY : from.subarray(start, end);
  },
};
