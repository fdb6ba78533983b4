import type { Codec } from "./codec.ts";
import { copyJson, copyOf } from "./value-copy.ts";

/** Precedes the bytes of a number. It never occurs in UTF-8, so no JSON text starts with it. */
const MARKER = 0xff;
const FLOAT_BYTES = 8;

const float = new Float64Array(1);
const floatBytes = new Uint8Array(float.buffer);

/**
 * For `json()`, returns a codec that delivers the same values, but does not print and parse the
 * digits of a value such as 12.34 or 1/3. Its bytes are not a stable format, so they must not leave the
 * process's temporary files. Any other codec is returned as it is.
 */
export function withBinaryFractions(codec: Codec<unknown>): Codec<unknown> {
  if (copyOf(codec) !== copyJson) return codec;
  return {
    name: codec.name,
    write(value, into) {
      if (!isFraction(value)) return codec.write(value, into);
      float[0] = value;
      into.reserve(1 + FLOAT_BYTES);
      into.bytes[into.length++] = MARKER;
      into.append(floatBytes, 0, FLOAT_BYTES);
    },
    read(bytes, start, end) {
      if (bytes[start] !== MARKER) return codec.read(bytes, start, end);
      for (let at = 0; at < FLOAT_BYTES; at++) floatBytes[at] = bytes[start + 1 + at]!;
      return float[0];
    },
  };
}

/** False for the numbers that JSON changes, and for integers, whose text is usually shorter. */
function isFraction(value: unknown): value is number {
  return Number.isFinite(value) && !Number.isInteger(value);
}
