/**
 * The writes of one call, as the log stores them: operations, followed by `OP.end`.
 *
 * Each operation starts with the name of the object that it changes. Objects have no stored
 * identity, so a name consists of the keys that led to the object before the call. It starts with
 * the number of an object that is already named, and each further key numbers one more object. The
 * root has the number 0.
 *
 * A value is encoded as in a state, or with one of the tags below. The contents of new objects
 * follow the operation's values, last object first, each preceded by its number of entries.
 */
import type { ByteReader } from "../../core/byte-reader.ts";
import type { ByteWriter } from "../../core/byte-writer.ts";

export const OP = {
  end: 0,
  /** A key. */
  delete: 1,
  /** A key, and a value unless the object is a Set. */
  set: 2,
  /** The start, the number of elements to remove, the number to insert, and those values. */
  splice: 3,
  /** The time of a Date. */
  time: 4,
  /** An offset in a byte array, and the bytes from there. */
  bytes: 5,
  /** A key, and the text to add to the string that it had before the call. */
  append: 6,
} as const;

export const WRITE_TAG = {
  /** A name. */
  existing: 18,
  count: 19,
  /** UTF-8 with a length of one byte. */
  shortText: 20,
  /** In a new array, elements that another had before the call: its name, a start and a count. */
  range: 21,
} as const;

/** The largest integer that `writeCount` encodes. */
export const MAX_COUNT = 0x3fffffff;

/** Writes seven bits in each byte, lowest first. The high bit announces a further byte. */
export function writeCount(writer: ByteWriter, count: number): void {
  for (; count >= 0x80; count >>>= 7) writer.byte((count & 0x7f) | 0x80);
  writer.byte(count);
}

export function readCount(reader: ByteReader): number {
  for (let count = 0, shift = 0; ; shift += 7) {
    const byte = reader.byte();
    count |= (byte & 0x7f) << shift;
    if (byte < 0x80) return count;
  }
}
