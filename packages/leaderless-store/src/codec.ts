import { deflateRawSync, inflateRawSync } from "node:zlib";

/** Added to the length of a JSON that is deflated. */
const DEFLATED = 2 ** 31;
/** Of a JSON once it is inflated. */
const MAX_JSON_BYTES = 256 * 1_048_576;

/**
 * JSON, with its bytes behind it: what nodes say to each other and keep. Four bytes for the length of the JSON, it, and
 * then each `Uint8Array` in turn, for which it has the length.
 *
 * @param deflate the JSON, which for many changes repeats names and actors. Only for a node that has asked for it.
 */
export function encode(message: unknown, deflate = false): Uint8Array {
  const values: Uint8Array[] = [];
  const text = JSON.stringify(
    message,
    function (this: Readonly<Record<string, unknown>>, name, value) {
      // As it is there: a Buffer turns itself into text before this is called.
      const own = this[name];
      if (!(own instanceof Uint8Array)) return value as unknown;
      values.push(own);
      return { bytes: own.length };
    },
  );
  const json = deflate ? deflateRawSync(text, { level: 1 }) : Buffer.from(text);
  const length = Buffer.alloc(4);
  length.writeUInt32BE(json.length + (deflate ? DEFLATED : 0));
  return Buffer.concat([length, json, ...values]);
}

/** Bytes in it are views on `encoded`. */
export function decode(encoded: Uint8Array): unknown {
  const buffer = Buffer.from(encoded.buffer, encoded.byteOffset, encoded.byteLength);
  const length = buffer.readUInt32BE(0);
  let at = 4 + (length % DEFLATED);
  const sent = buffer.subarray(4, at);
  const json = length < DEFLATED ? sent : inflateRawSync(sent, { maxOutputLength: MAX_JSON_BYTES });
  const revive = (value: unknown): unknown => {
    if (Array.isArray(value)) return value.map(revive);
    if (typeof value !== "object" || value === null) return value;
    const { bytes } = value as { readonly bytes?: unknown };
    if (typeof bytes === "number") return buffer.subarray(at, (at += bytes));
    return Object.fromEntries(Object.entries(value).map(([name, each]) => [name, revive(each)]));
  };
  return revive(JSON.parse(json.toString()));
}
