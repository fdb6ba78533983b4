import { is } from "@quorate/runtime/options/internal";
import { validate } from "../mapreduce-error.ts";
import { ByteSink } from "./bytes.ts";
import { type Codec, CODEC, ORDERED_CODEC, type OrderedCodec, refuse } from "./codec.ts";
import { tupleCopy, withCopy } from "./value-copy.ts";

/**
 * Encodes an array with one codec per element. If all the codecs are ordered, so is the tuple: by
 * its first element, then its second, and so on.
 */
export function tuple<T extends readonly unknown[]>(
  ...parts: { readonly [I in keyof T]: OrderedCodec<T[I]> }
): OrderedCodec<T>;
export function tuple<T extends readonly unknown[]>(
  ...parts: { readonly [I in keyof T]: Codec<T[I]> }
): Codec<T>;
export function tuple(...parts: readonly Codec<unknown>[]): Codec<readonly unknown[]> {
  validate.argument("the arguments of tuple", parts, is.arrayOf(CODEC));
  const last = parts.length - 1;
  // Each element needs its own buffer, because its decoded value may be a view of that buffer.
  const scratches = parts.map(() => new ByteSink());
  const fixedBytes = sum(parts.map((part) => part.fixedBytes ?? Number.NaN));
  const codec: Codec<readonly unknown[]> = {
    name: `tuple(${parts.map((part) => part.name).join(", ")})`,
    ...(parts.every((part) => "isOrdered" in part) && { isOrdered: true }),
    ...(!Number.isNaN(fixedBytes) && { fixedBytes }),
    write(values: readonly unknown[], into: ByteSink): void {
      if (typeof values !== "object" || values?.length !== parts.length) {
        refuse(`this tuple takes arrays of ${parts.length} elements`, values);
      }
      for (let index = 0; index <= last; index++) {
        const part = parts[index]!;
        const start = into.length;
        part.write(values[index], into);
        if (index < last && part.fixedBytes === undefined) escapeFrom(start, into);
      }
    },
    read(bytes: Uint8Array, start: number, end: number): readonly unknown[] {
      const values: unknown[] = [];
      let at = start;
      for (let index = 0; index <= last; index++) {
        const part = parts[index]!;
        const partEnd = index === last ? end : endOf(part, bytes, at, end);
        const isPlain = index === last || part.fixedBytes !== undefined;
        values.push(
          isPlain
            ? part.read(bytes, at, partEnd)
            : readEscaped(part, bytes, at, partEnd, scratches[index]!),
        );
        at = partEnd;
      }
      return values;
    },
  };
  return withCopy(codec, tupleCopy(parts));
}

function endOf(part: Codec<unknown>, bytes: Uint8Array, at: number, end: number): number {
  return part.fixedBytes === undefined ? endOfEscaped(bytes, at, end) : at + part.fixedBytes;
}

/** Decodes an escaped value. Uses `scratch` if the bytes contain escape sequences. */
export function readEscaped<T>(
  codec: Codec<T>,
  bytes: Uint8Array,
  start: number,
  end: number,
  scratch: ByteSink,
): T {
  if (isUnchanged(bytes, start, end)) return codec.read(bytes, start, end - END_BYTES);
  scratch.length = 0;
  unescape(bytes, start, end, scratch);
  return codec.read(scratch.bytes, 0, scratch.length);
}

function sum(numbers: readonly number[]): number {
  return numbers.reduce((total, next) => total + next, 0);
}

/** Reverses the order of a codec, so that the largest value sorts first. */
export function descending<T>(codec: OrderedCodec<T>): OrderedCodec<T> {
  validate.argument("the argument of descending", codec, ORDERED_CODEC);
  const { fixedBytes } = codec;
  const flipped = new ByteSink();
  const scratch = new ByteSink();
  return {
    name: `descending(${codec.name})`,
    isOrdered: true,
    ...(fixedBytes !== undefined && { fixedBytes }),
    ...(codec.isNumeric && { isNumeric: true }),
    ...(codec.range && { range: codec.range }),
    write(value: T, into: ByteSink): void {
      const start = into.length;
      codec.write(value, into);
      // Without a terminator, "a" would sort before "ab" in both directions.
      if (fixedBytes === undefined) escapeFrom(start, into);
      for (let at = start; at < into.length; at++) into.bytes[at] = ~into.bytes[at]!;
    },
    read(bytes: Uint8Array, start: number, end: number): T {
      flipped.length = 0;
      flipped.reserve(end - start);
      for (let at = start; at < end; at++) flipped.bytes[flipped.length++] = ~bytes[at]!;
      return fixedBytes === undefined
        ? readEscaped(codec, flipped.bytes, 0, flipped.length, scratch)
        : codec.read(flipped.bytes, 0, flipped.length);
    },
  };
}

/**
 * Order-preserving escaping, which lets other bytes follow a variable-length value. A 0 byte is
 * written as 0 255, and the terminator is 0 1. A prefix sorts first, because 0 1 is less than any
 * continuation. FoundationDB's tuples and Bigtable's ordered keys use the same technique.
 */
const ZERO = 0xff;
const END = 0x01;
/** Length of the terminator. */
const END_BYTES = 2;

/** Escapes the sink's bytes from `start` in place, and appends the terminator. */
export function escapeFrom(start: number, sink: ByteSink): void {
  let zeros = 0;
  for (let at = start; at < sink.length; at++) if (sink.bytes[at] === 0) zeros++;
  sink.reserve(zeros + END_BYTES);
  const { bytes } = sink;
  let to = sink.length + zeros;
  sink.length = to + END_BYTES;
  bytes[to] = 0;
  bytes[to + 1] = END;
  // Moves the bytes up, starting with the last. Those before the first 0 are already in place.
  for (let from = to - zeros - 1; to > from + 1; from--) {
    if (bytes[from] === 0) bytes[--to] = ZERO;
    bytes[--to] = bytes[from]!;
  }
}

/** Returns the position after the terminator of the value at `start`, or `end` if it has none. */
export function endOfEscaped(bytes: Uint8Array, start: number, end: number): number {
  for (let at = start; at < end - 1; at++) {
    if (bytes[at] !== 0) continue;
    if (bytes[at + 1] === END) return at + END_BYTES;
    at++;
  }
  return end;
}

/** Appends the original bytes of an escaped range, which includes the terminator. */
function unescape(bytes: Uint8Array, start: number, end: number, into: ByteSink): void {
  into.reserve(end - start);
  for (let at = start; at < end - END_BYTES; at++) {
    const byte = bytes[at]!;
    into.bytes[into.length++] = byte;
    if (byte === 0) at++;
  }
}

/** Whether an escaped range contains no escape sequences. */
function isUnchanged(bytes: Uint8Array, start: number, end: number): boolean {
  for (let at = start; at < end - END_BYTES; at++) if (bytes[at] === 0) return false;
  return true;
}
