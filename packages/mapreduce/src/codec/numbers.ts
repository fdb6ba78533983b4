import type { ByteSink } from "./bytes.ts";
import { type OrderedCodec, refuse } from "./codec.ts";
import { numberCopy, withCopy } from "./value-copy.ts";

/** The byte that encodes the integer 0. */
const ZERO = 0x80;
/** Integers from -120 to 119 take one byte. Others start with a tag that encodes sign and size. */
const LOWEST = -120;
const HIGHEST = 119;

/** Safe integers, in 1 to 8 bytes. -0 is written as 0. */
export const int: OrderedCodec<number> = {
  name: "int",
  isOrdered: true,
  isNumeric: true,
  range: { least: -Number.MAX_SAFE_INTEGER, most: Number.MAX_SAFE_INTEGER, isWhole: true },
  write(value: number, into: ByteSink): void {
    if (!Number.isSafeInteger(value)) refuse("int takes integers up to 2^53 - 1", value);
    into.reserve(8);
    if (value >= LOWEST && value <= HIGHEST) {
      into.bytes[into.length++] = ZERO + value;
      return;
    }
    const size = sizeOf(Math.abs(value));
    into.bytes[into.length++] = value > 0 ? ZERO + HIGHEST + size : ZERO + LOWEST - size;
    const start = into.length;
    writeMagnitude(Math.abs(value), size, into);
    if (value > 0) return;
    // A negative number has its bits inverted, so that a larger magnitude sorts first.
    for (let at = start; at < into.length; at++) into.bytes[at] = ~into.bytes[at]!;
  },
  read(bytes: Uint8Array, start: number): number {
    const tag = bytes[start]! - ZERO;
    if (tag >= LOWEST && tag <= HIGHEST) return tag;
    if (tag > 0) return readMagnitude(bytes, start + 1, tag - HIGHEST);
    let value = 0;
    for (let at = start + 1; at <= start + LOWEST - tag; at++) {
      value = value * 0x100 - (0xff - bytes[at]!);
    }
    return value;
  },
};

/** Smaller numbers take one byte. Others start with a tag that encodes their size. */
const ONE_BYTE = 0xf8;

/** Integers from 0 to `Number.MAX_SAFE_INTEGER`, in 1 to 8 bytes. Values below 248 take one. */
export const uint: OrderedCodec<number> = {
  name: "uint",
  isOrdered: true,
  isNumeric: true,
  range: { least: 0, most: Number.MAX_SAFE_INTEGER, isWhole: true },
  write(value: number, into: ByteSink): void {
    if (!(Number.isSafeInteger(value) && value >= 0)) {
      refuse("uint takes integers from 0 to 2^53 - 1", value);
    }
    into.reserve(8);
    if (value < ONE_BYTE) {
      into.bytes[into.length++] = value;
      return;
    }
    const size = sizeOf(value);
    into.bytes[into.length++] = ONE_BYTE - 1 + size;
    writeMagnitude(value, size, into);
  },
  read(bytes: Uint8Array, start: number): number {
    const first = bytes[start]!;
    return first < ONE_BYTE ? first : readMagnitude(bytes, start + 1, first - ONE_BYTE + 1);
  },
};

/** Returns the number of bytes needed for an integer from 1 to 2^53 - 1. */
function sizeOf(value: number): number {
  let size = 1;
  for (let limit = 0x100; value >= limit; limit *= 0x100) size++;
  return size;
}

/** Appends a non-negative integer in big-endian order. */
function writeMagnitude(value: number, size: number, into: ByteSink): void {
  into.reserve(size);
  let rest = value;
  for (let at = into.length + size - 1; at >= into.length; at--) {
    into.bytes[at] = rest; // The array keeps the lowest byte. `%` on a float is a slow call.
    rest = Math.floor(rest / 0x100);
  }
  into.length += size;
}

function readMagnitude(bytes: Uint8Array, start: number, size: number): number {
  let value = 0;
  for (let at = start; at < start + size; at++) value = value * 0x100 + bytes[at]!;
  return value;
}

const float = new Float64Array(1);
const words = new Uint32Array(float.buffer);
const LITTLE_ENDIAN = new Uint8Array(new Uint16Array([1]).buffer)[0] === 1;
const HIGH = LITTLE_ENDIAN ? 1 : 0;

/**
 * Any number except `NaN`, in 8 bytes. The encoding is IEEE 754 with the sign bit flipped, or with
 * all bits flipped for a negative number. -0 is written as 0, so that the two are the same key.
 */
export const float64: OrderedCodec<number> = {
  name: "float64",
  isOrdered: true,
  isNumeric: true,
  fixedBytes: 8,
  range: { least: -Infinity, most: Infinity, isWhole: false },
  write(value: number, into: ByteSink): void {
    if (typeof value !== "number" || Number.isNaN(value)) refuse("float64 takes numbers", value);
    float[0] = value + 0;
    const high = words[HIGH]!;
    const low = words[1 - HIGH]!;
    const isNegative = high >>> 31 === 1;
    into.reserve(8);
    writeWord(into.bytes, into.length, isNegative ? ~high : high | 0x80000000);
    writeWord(into.bytes, into.length + 4, isNegative ? ~low : low);
    into.length += 8;
  },
  read(bytes: Uint8Array, start: number): number {
    const high = readWord(bytes, start);
    const low = readWord(bytes, start + 4);
    const isNegative = high >>> 31 === 0;
    words[HIGH] = isNegative ? ~high : high & 0x7fffffff;
    words[1 - HIGH] = isNegative ? ~low : low;
    return float[0]!;
  },
};

for (const codec of [int, uint, float64]) withCopy(codec, numberCopy(codec));

function writeWord(bytes: Uint8Array, at: number, word: number): void {
  bytes[at] = word >>> 24;
  bytes[at + 1] = word >>> 16;
  bytes[at + 2] = word >>> 8;
  bytes[at + 3] = word;
}

function readWord(bytes: Uint8Array, at: number): number {
  return (bytes[at]! << 24) | (bytes[at + 1]! << 16) | (bytes[at + 2]! << 8) | bytes[at + 3]!;
}
