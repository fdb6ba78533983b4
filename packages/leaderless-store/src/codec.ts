import { deflateRawSync, inflateRawSync } from "node:zlib";
import { messageOf } from "@quorate/runtime/options/internal";
import { LeaderlessError } from "./leaderless-error.ts";

/** Flag in the length field: the JSON is deflated. */
const DEFLATED = 2 ** 31;
const MAX_INFLATED_BYTES = 64 * 2 ** 20;

/**
 * Encodes a message or log record: the length of its JSON in four bytes, the JSON, and then the
 * contents of each `Uint8Array`, which the JSON represents as `{ "bytes": length }`.
 *
 * @param deflate Compresses the JSON. Use it only if the receiver requested it.
 */
export function encode(message: object, deflate = false): Uint8Array {
  const values: Uint8Array[] = [];
  const text = JSON.stringify(extractBytes(message, values));
  const json = deflate ? deflateRawSync(text, { level: 1 }) : Buffer.from(text);
  const length = Buffer.allocUnsafe(4);
  length.writeUInt32BE(json.length + (deflate ? DEFLATED : 0));
  return Buffer.concat([length, json, ...values]);
}

/**
 * Reverses `encode`. The byte arrays in the result are views on `encoded`.
 *
 * @throws {LeaderlessError} `invalid-data`.
 */
export function decode(encoded: Uint8Array): unknown {
  const buffer = Buffer.from(encoded.buffer, encoded.byteOffset, encoded.byteLength);
  let offset = 0;
  const read = (length: number): Buffer => {
    if (!Number.isInteger(length) || length < 0 || offset + length > buffer.length) {
      throw new RangeError(`${length} bytes do not fit at offset ${offset}`);
    }
    return buffer.subarray(offset, (offset += length));
  };
  const insertBytes = (value: unknown): unknown => {
    if (typeof value !== "object" || value === null) return value;
    if (Array.isArray(value)) return value.map(insertBytes);
    const fields = value as Record<string, unknown>;
    const { bytes } = fields;
    if (typeof bytes === "number") return read(bytes);
    for (const name in fields) fields[name] = insertBytes(fields[name]);
    return fields;
  };
  try {
    const length = read(4).readUInt32BE();
    const sent = read(length % DEFLATED);
    const json =
      length < DEFLATED ? sent : inflateRawSync(sent, { maxOutputLength: MAX_INFLATED_BYTES });
    return insertBytes(JSON.parse(json.toString()));
  } catch (cause) {
    const message = `cannot decode ${buffer.length} bytes: ${messageOf(cause)}`;
    throw new LeaderlessError("invalid-data", message, { cause });
  }
}

/** Copies `value`, moving its byte arrays to `values`. */
function extractBytes(value: unknown, values: Uint8Array[]): unknown {
  if (typeof value !== "object" || value === null) return value;
  if (Array.isArray(value)) return value.map((item) => extractBytes(item, values));
  if (value instanceof Uint8Array) {
    values.push(value);
    return { bytes: value.length };
  }
  const fields: Record<string, unknown> = { ...value };
  for (const name in fields) fields[name] = extractBytes(fields[name], values);
  return fields;
}
