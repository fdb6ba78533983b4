import { endianness } from "node:os";
import { serialize } from "node:v8";
import type { StateCodec } from "../core/state/layer.ts";
import { v8Codec } from "../checkpoint/v8-codec.ts";

/**
 * The codec of a changelog, which encodes each row alone. It writes small plain values itself, in
 * version 15 of V8's format, which every later version reads. Each `v8.serialize` creates native
 * objects that cost more than a small row, and live until a garbage collection.
 */
export const rowCodec: StateCodec = {
  ...v8Codec,
  encode: (value) => encodeSmallValue(value) ?? v8Codec.encode(value),
};

const MAX_BYTES = 2_048;
/** Repeated objects are found by a linear scan. */
const MAX_OBJECTS = 24;
/** Room for one tag with a number or length, and for the ends of all open objects. */
const RESERVED_BYTES = 16 + 4 * MAX_OBJECTS;
const VERSION_TAG = 0xff;
const VERSION = 15;
/** Bun has a format of its own, and V8 stores numbers in the byte order of the machine. */
const IS_V8_FORMAT = serialize(0)[0] === VERSION_TAG && endianness() === "LE";

const bytes = Buffer.allocUnsafeSlow(MAX_BYTES + RESERVED_BYTES);
const objects: object[] = [];
let at = 0;

/** Returns `undefined` unless the value is a small tree of JSON's types with only Latin-1 text. */
function encodeSmallValue(value: unknown): Uint8Array | undefined {
  if (!IS_V8_FORMAT) return undefined;
  try {
    bytes[at++] = VERSION_TAG;
    bytes[at++] = VERSION;
    return write(value) ? Buffer.from(bytes.subarray(0, at)) : undefined;
  } finally {
    at = objects.length = 0;
  }
}

function write(value: unknown): boolean {
  if (at > MAX_BYTES) return false;
  if (typeof value === "string") return writeText(value);
  if (typeof value === "object" && value !== null) return writeObject(value);
  if (typeof value === "number") writeNumber(value);
  else if (typeof value === "boolean") writeTag(value ? "T" : "F");
  else if (value === null) writeTag("0");
  else if (value === undefined) writeTag("_");
  else return false;
  return true;
}

function writeObject(value: object): boolean {
  if (objects.includes(value) || objects.push(value) > MAX_OBJECTS) return false;
  const prototype: unknown = Object.getPrototypeOf(value);
  if (prototype === Array.prototype) return Array.isArray(value) && writeArray(value);
  if (prototype !== Object.prototype) return false;
  const names = Object.keys(value);
  writeTag("o");
  for (const name of names) if (!write(name) || !write(value[name as never])) return false;
  writeTag("{");
  writeVarint(names.length);
  return true;
}

function writeArray(array: readonly unknown[]): boolean {
  const { length } = array;
  if (length > MAX_BYTES) return false;
  writeTag("A");
  writeVarint(length);
  for (let index = 0; index < length; index++) {
    if (!(index in array) || !write(array[index])) return false;
  }
  writeTag("$");
  writeVarint(0);
  writeVarint(length);
  // An array may have named properties too, such as the result of a regular expression.
  return Object.keys(array).length === length;
}

function writeText(text: string): boolean {
  const { length } = text;
  if (at + length > MAX_BYTES) return false;
  writeTag('"');
  writeVarint(length);
  for (let index = 0; index < length; index++) {
    const code = text.charCodeAt(index);
    if (code > 0xff) return false;
    bytes[at++] = code;
  }
  return true;
}

function writeNumber(value: number): void {
  if (Object.is(value | 0, value)) {
    writeTag("I");
    writeVarint((value << 1) ^ (value >> 31));
  } else {
    writeTag("N");
    at = bytes.writeDoubleLE(value, at);
  }
}

/** Writes one of V8's one-character serialization tags, such as `o` for the start of an object. */
function writeTag(tag: string): void {
  bytes[at++] = tag.charCodeAt(0);
}

function writeVarint(value: number): void {
  let rest = value >>> 0;
  for (; rest > 0x7f; rest >>>= 7) bytes[at++] = rest | 0x80;
  bytes[at++] = rest;
}
