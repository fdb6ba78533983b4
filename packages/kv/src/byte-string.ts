import { is, type Rule } from "@quorate/runtime/options/internal";
import { validate } from "./kv-error.ts";

/**
 * Bytes stored as a latin1 string, with one character from U+0000 to U+00FF per byte. `<` compares
 * two of them in byte order, and V8 stores them at one byte per character without a separate
 * buffer.
 */
export type ByteString = string;

/**
 * A key or value as a caller passes it. A string is stored as UTF-8.
 *
 * An unpaired surrogate becomes U+FFFD, as in `Buffer.from`. A client copies bytes when you call
 * it. Builders such as `put` and `value` do not, so leave their buffers unchanged until you have
 * called `transaction`.
 */
export type BytesLike = string | Uint8Array;

export const BYTES_LIKE_RULE: Rule = {
  expected: "a string or a Uint8Array",
  accepts: (value) => typeof value === "string" || is.bytes.accepts(value),
};

/** The range end that selects every key from the start key onward. */
export const FROM_KEY: ByteString = "\0";

/** Encodes a string as UTF-8. Returns a `Uint8Array` without copying it. */
export function toBytes(bytes: BytesLike): Uint8Array {
  return typeof bytes === "string" ? Buffer.from(bytes, "utf8") : bytes;
}

/** Converts a key or value to the store's internal representation. */
export function toByteString(bytes: BytesLike): ByteString {
  return asBuffer(toBytes(bytes)).toString("latin1");
}

export function inByteOrder(a: ByteString, b: ByteString): number {
  return a < b ? -1 : a === b ? 0 : 1;
}

/** Whether `key` is in the range from `first` to `rangeEnd`, as `Range` defines it. */
export function isInRange(key: ByteString, first: ByteString, rangeEnd: ByteString): boolean {
  if (rangeEnd === "") return key === first;
  return key >= first && (rangeEnd === FROM_KEY || key < rangeEnd);
}

/** A `Buffer` over the same memory. */
export function asBuffer(bytes: Uint8Array): Buffer {
  if (Buffer.isBuffer(bytes)) return bytes;
  return Buffer.from(bytes.buffer, bytes.byteOffset, bytes.byteLength);
}

/** Decodes a key or value that was written as a string. */
export function utf8(bytes: Uint8Array): string {
  validate.argument("bytes", bytes, is.bytes);
  return asBuffer(bytes).toString("utf8");
}
