/** Size of the reusable buffer. It fits any string of up to 21,845 code units. */
const SHARED_BUFFER_BYTES = 65_536;
const MAX_BYTES_PER_UNIT = 3;
const REPLACEMENT = 0xfffd;

const sharedBuffer = new Uint8Array(SHARED_BUFFER_BYTES);

/** The output buffer of `encodeUtf8`. Valid until the next call. */
export let scratchBytes: Uint8Array = sharedBuffer;

/**
 * Encodes `text` as UTF-8 into `scratchBytes` and returns the length in bytes. Like `TextEncoder`,
 * it replaces lone surrogates with U+FFFD. `TextEncoder` is not used because lookups must not
 * allocate, and because it is not part of the language.
 */
export function encodeUtf8(text: string): number {
  const maxBytes = text.length * MAX_BYTES_PER_UNIT;
  // A long key gets a temporary buffer, which the next call releases.
  const bytes = maxBytes <= SHARED_BUFFER_BYTES ? sharedBuffer : new Uint8Array(maxBytes);
  scratchBytes = bytes;
  const units = text.length;
  for (let at = 0; at < units; at++) {
    const unit = text.charCodeAt(at);
    if (unit >= 0x80) return encodeFrom(text, at, bytes);
    bytes[at] = unit;
  }
  return units;
}

/** Encodes the rest of `text`, starting at its first non-ASCII character. */
function encodeFrom(text: string, from: number, bytes: Uint8Array): number {
  let length = from;
  for (let at = from; at < text.length; at++) {
    let point = text.charCodeAt(at);
    if (point >= 0xd800 && point < 0xe000) {
      point = text.codePointAt(at) ?? REPLACEMENT;
      if (point >= 0x10000) at++;
      else point = REPLACEMENT;
    }
    if (point < 0x80) {
      bytes[length++] = point;
      continue;
    }
    if (point < 0x800) {
      bytes[length++] = 0xc0 | (point >>> 6);
    } else {
      if (point < 0x10000) {
        bytes[length++] = 0xe0 | (point >>> 12);
      } else {
        bytes[length++] = 0xf0 | (point >>> 18);
        bytes[length++] = 0x80 | ((point >>> 12) & 0x3f);
      }
      bytes[length++] = 0x80 | ((point >>> 6) & 0x3f);
    }
    bytes[length++] = 0x80 | (point & 0x3f);
  }
  return length;
}
