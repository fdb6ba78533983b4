/**
 * The values of one page, held outside the JavaScript heap. hyparquet creates an object for every
 * value of a page, and DuckDB writes millions of values into one.
 */
import type { DataReader, DecodedArray, Encoding, SchemaElement } from "hyparquet";
import { alpDecode } from "hyparquet/src/alp.js";
import { deltaBinaryUnpack } from "hyparquet/src/delta.js";
import { readRleBitPackedHybrid } from "hyparquet/src/encoding.js";
import { readPlain } from "hyparquet/src/plain.js";
import { formatInt96 } from "./timestamps.ts";

/** The values of a page, without its nulls. */
export interface PageValues {
  /** Creates the values from `start` up to, but not including, `end`. */
  slice(start: number, end: number): DecodedArray;
  /** Creates the values at the given positions. */
  pick(indexes: Uint32Array): DecodedArray;
  /** The length of each value, if they are byte arrays. */
  readonly lengths?: Int32Array;
}

export type Numbers = Int32Array | BigInt64Array | Float32Array | Float64Array;

const LENGTH_BYTES = 4;
const INT96_BYTES = 12;

export function readerOf(bytes: Uint8Array): DataReader {
  return { view: new DataView(bytes.buffer, bytes.byteOffset, bytes.length), offset: 0 };
}

/** Decodes `count` values in any encoding that has no dictionary. INT96 values become strings. */
export function pageValues(
  bytes: Uint8Array,
  count: number,
  encoding: Encoding,
  element: SchemaElement,
): PageValues {
  if (count === 0) return onDemand(() => undefined);
  const reader = readerOf(bytes);
  switch (encoding) {
    case "PLAIN":
      return plainValues(bytes, count, element);
    case "BYTE_STREAM_SPLIT":
      return plainValues(interleaved(bytes, count, widthOf(element)), count, element);
    case "RLE": {
      const bits = new Uint8Array(count);
      readRleBitPackedHybrid(reader, 1, bits);
      return onDemand((index) => bits[index] === 1);
    }
    case "ALP":
      return numbers(alpDecode(reader, count, element.type!) as Numbers);
    case "DELTA_BINARY_PACKED": {
      const values = element.type === "INT32" ? new Int32Array(count) : new BigInt64Array(count);
      deltaBinaryUnpack(reader, count, values);
      return numbers(values);
    }
    case "DELTA_LENGTH_BYTE_ARRAY": {
      const lengths = readLengths(reader, count);
      return byteArrays(bytes.subarray(reader.offset), lengths);
    }
    case "DELTA_BYTE_ARRAY":
      return prefixedByteArrays(bytes, count);
    default:
      throw new Error(`the encoding ${encoding} is not supported`);
  }
}

function plainValues(bytes: Uint8Array, count: number, element: SchemaElement): PageValues {
  const reader = readerOf(bytes);
  const { view } = reader;
  const type = element.type!;
  if (type === "BOOLEAN") {
    return onDemand((index) => (view.getUint8(index >>> 3) & (1 << (index & 7))) !== 0);
  }
  if (type === "BYTE_ARRAY") {
    const lengths = new Int32Array(count);
    for (let index = 0, at = 0; index < count; at += LENGTH_BYTES + lengths[index++]!) {
      lengths[index] = view.getInt32(at, true);
    }
    return byteArrays(bytes, lengths, LENGTH_BYTES);
  }
  const width = widthOf(element);
  checkEnd(bytes, count * width);
  if (type === "FIXED_LEN_BYTE_ARRAY") return byteArrays(bytes, new Int32Array(count).fill(width));
  if (type !== "INT96") return numbers(readPlain(reader, type, count, undefined) as Numbers);
  return onDemand((index) => formatInt96(view, index * width));
}

function widthOf({ type, type_length: length }: SchemaElement): number {
  if (type === "INT32" || type === "FLOAT") return 4;
  if (type === "INT64" || type === "DOUBLE") return 8;
  if (type === "INT96") return INT96_BYTES;
  if (!length) throw new Error(`the type ${type} has no fixed length`);
  return length;
}

export function numbers(values: Numbers): PageValues {
  const SameType = values.constructor as new (length: number) => Numbers;
  return {
    slice: (start, end) => values.subarray(start, end),
    pick(indexes) {
      const picked = new SameType(indexes.length);
      pickWords(wordsOf(values), indexes, values.BYTES_PER_ELEMENT === 8, wordsOf(picked));
      return picked;
    },
  };
}

function wordsOf({ buffer, byteOffset, byteLength }: Numbers): Int32Array {
  return new Int32Array(buffer, byteOffset, byteLength / 4);
}

/** Copying words keeps this loop monomorphic, and creates no bigint. */
function pickWords(
  from: Int32Array,
  indexes: Uint32Array,
  isWide: boolean,
  into: Int32Array,
): void {
  for (let at = 0; at < indexes.length; at++) {
    if (isWide) into[2 * at + 1] = from[2 * indexes[at]! + 1]!;
    into[isWide ? 2 * at : at] = from[isWide ? 2 * indexes[at]! : indexes[at]!]!;
  }
}

function onDemand(valueAt: (index: number) => unknown): PageValues {
  return {
    slice(start, end) {
      const values: unknown[] = [];
      for (let index = start; index < end; index++) values.push(valueAt(index));
      return values;
    },
    pick: (indexes) => Array.from(indexes, valueAt),
  };
}

/** Consecutive byte arrays, each of which follows `gap` other bytes. */
function byteArrays(bytes: Uint8Array, lengths: Int32Array, gap = 0): PageValues {
  const { buffer, byteOffset } = bytes;
  const starts = new Uint32Array(lengths.length);
  let end = 0;
  for (let index = 0; index < lengths.length; index++) {
    starts[index] = byteOffset + end + gap;
    end += gap + lengths[index]!;
  }
  checkEnd(bytes, end);
  return { ...onDemand((index) => new Uint8Array(buffer, starts[index], lengths[index])), lengths };
}

/** Each value is stored as the length of a prefix of the previous value, and a suffix. */
function prefixedByteArrays(bytes: Uint8Array, count: number): PageValues {
  const reader = readerOf(bytes);
  const prefixes = readLengths(reader, count);
  const suffixes = readLengths(reader, count);
  const lengths = prefixes.map((prefix, index) => prefix + suffixes[index]!);
  const whole = new Uint8Array(lengths.reduce((total, length) => total + length, 0));
  let from = reader.offset;
  for (let index = 0, previous = 0, to = 0; index < count; to += lengths[index++]!) {
    whole.copyWithin(to, previous, previous + prefixes[index]!);
    whole.set(bytes.subarray(from, from + suffixes[index]!), to + prefixes[index]!);
    from += suffixes[index]!;
    previous = to;
  }
  checkEnd(bytes, from);
  return byteArrays(whole, lengths);
}

function readLengths(reader: DataReader, count: number): Int32Array {
  const lengths = new Int32Array(count);
  deltaBinaryUnpack(reader, count, lengths);
  return lengths;
}

/** Restores values that are stored as all their first bytes, then all second bytes, and so on. */
function interleaved(streams: Uint8Array, count: number, width: number): Uint8Array {
  checkEnd(streams, count * width);
  const bytes = new Uint8Array(count * width);
  for (let byte = 0, from = 0; byte < width; byte++) {
    for (let to = byte; to < bytes.length; to += width) bytes[to] = streams[from++]!;
  }
  return bytes;
}

function checkEnd(bytes: Uint8Array, end: number): void {
  if (end > bytes.length) throw new Error("a page is shorter than its values");
}
