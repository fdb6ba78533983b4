import { isUtf8 } from "node:buffer";
import type { ByteSink } from "./bytes.ts";
import { type Codec, type OrderedCodec, refuse } from "./codec.ts";
import { readIdList, wroteIdList } from "./id-lists.ts";
import { jsonText } from "./json-text.ts";
import { copyJson, copyString, NOT_COPIED, withCopy } from "./value-copy.ts";

/** Buffer's internal decoders, which accept any Uint8Array and need no view per call. */
interface Slices {
  latin1Slice(this: Uint8Array, start: number, end: number): string;
  utf8Slice(this: Uint8Array, start: number, end: number): string;
}
const slices = Buffer.prototype as unknown as Slices;

/** Up to this length it pays to check for ASCII, which decodes several times faster. */
const SHORT_BYTES = 64;

/** Decodes a range of bytes as UTF-8. Invalid sequences become U+FFFD. */
export function utf8Text(bytes: Uint8Array, start: number, end: number): string {
  if (end - start <= SHORT_BYTES && isAscii(bytes, start, end)) return asciiText(bytes, start, end);
  return slices.utf8Slice.call(bytes, start, end);
}

/** Up to this length, `String.fromCharCode` is faster than the native decoder. */
const TINY_BYTES = 16;
/** A reusable argument list for each length. */
const CODES = Array.from({ length: TINY_BYTES + 1 }, (_, length) =>
  Array.from({ length }, () => 0),
);

function asciiText(bytes: Uint8Array, start: number, end: number): string {
  if (end - start > TINY_BYTES) return slices.latin1Slice.call(bytes, start, end);
  const codes = CODES[end - start] ?? [];
  for (let index = 0; index < codes.length; index++) codes[index] = bytes[start + index]!;
  return String.fromCharCode.apply(null, codes);
}

function isAscii(bytes: Uint8Array, start: number, end: number): boolean {
  for (let at = start; at < end; at++) {
    if (bytes[at]! > 0x7f) return false;
  }
  return true;
}

const encoder = new TextEncoder();

/** Up to this length, a loop is faster than a call to the encoder. */
const SHORT_CHARACTERS = 64;

/**
 * Strings, ordered by code point. JavaScript's `<` compares UTF-16 code units, which differs above
 * U+FFFF. A string with half of a surrogate pair is a bad record, because UTF-8 cannot encode it.
 */
export const utf8: OrderedCodec<string> = {
  name: "utf8",
  isOrdered: true,
  write(value: string, into: ByteSink): void {
    if (typeof value !== "string") refuse("utf8 takes strings", value);
    if (value.length <= SHORT_CHARACTERS) {
      into.reserve(3 * value.length);
      if (wroteAscii(value, into)) return;
    } else {
      into.reserve(Buffer.byteLength(value));
    }
    // The encoder would write U+FFFD, which can merge different keys.
    if (!value.isWellFormed()) refuse(WHOLE_CHARACTERS, value);
    into.length += encoder.encodeInto(value, into.bytes.subarray(into.length)).written;
  },
  read(bytes, start, end) {
    const text = utf8Text(bytes, start, end);
    if (text.includes(REPLACEMENT_CHARACTER) && !isUtf8(bytes.subarray(start, end))) {
      refuse("set the input's encoding option: a utf8 key or value must be valid UTF-8", text);
    }
    return text;
  },
};

withCopy(utf8, (value, report) => {
  const isExact = typeof value === "string" && value.isWellFormed();
  return isExact ? copyString(value, report) : NOT_COPIED;
});

const WHOLE_CHARACTERS =
  "cut strings by code point, as in [...text][0], or call toWellFormed(): " +
  "utf8 takes strings without half of a surrogate pair";

const REPLACEMENT_CHARACTER = "\ufffd";

/** Returns false, and leaves the sink's length unchanged, if the string is not ASCII. */
function wroteAscii(value: string, into: ByteSink): boolean {
  const { bytes, length } = into;
  const count = value.length;
  for (let index = 0; index < count; index++) {
    const code = value.charCodeAt(index);
    if (code > 0x7f) return false;
    bytes[length + index] = code;
  }
  into.length = length + count;
  return true;
}

/**
 * Any value that `JSON.stringify` accepts. The decoded value is not checked against `T`. This codec
 * is not ordered, so keys need another one, such as `utf8`, `int`, `float64` or `tuple`. A
 * value that loses data in JSON, such as a `Set` or `NaN`, is a bad record.
 */
export function json<T>(): Codec<T> {
  const codec: Codec<T> = {
    name: "json",
    write(value: T, into: ByteSink): void {
      if (wroteIdList(value, into)) return;
      const text = jsonText(value, "bad-record");
      if (text === undefined)
        throw new TypeError(`JSON cannot represent a value of type ${typeof value}`);
      utf8.write(text, into);
    },
    read: (bytes, start, end) =>
      (readIdList(bytes, start, end) ?? JSON.parse(utf8.read(bytes, start, end))) as T,
  };
  return withCopy(codec, copyJson);
}
