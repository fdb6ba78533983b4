import type { ByteSink } from "../codec/bytes.ts";

/**
 * A field ends at a tab or a line end, so the bytes up to 0x0e, which include tab, LF, CR and NUL,
 * are escaped: each becomes 0x0e followed by the byte plus 0x20. Ordinary text is unchanged.
 *
 * Escaping preserves the byte order of fields, even with the tab that follows them, because 0x0e is
 * greater than a tab and less than every unescaped byte. Hadoop can therefore sort the raw lines.
 */
const ESCAPE = 0x0e;
const SHIFT = 0x20;

/** Appends the escaped form of the bytes from `start` up to `end`. */
export function escapeField(bytes: Uint8Array, start: number, end: number, into: ByteSink): void {
  into.reserve(2 * (end - start));
  const { bytes: to } = into;
  let { length } = into;
  for (let at = start; at < end; at++) {
    const byte = bytes[at]!;
    if (byte > ESCAPE) {
      to[length++] = byte;
    } else {
      to[length++] = ESCAPE;
      to[length++] = byte + SHIFT;
    }
  }
  into.length = length;
}

/** Appends the unescaped form of the field from `start` up to `end`. */
export function unescapeField(bytes: Uint8Array, start: number, end: number, into: ByteSink): void {
  into.reserve(end - start);
  const { bytes: to } = into;
  let { length } = into;
  for (let at = start; at < end; at++) {
    const byte = bytes[at]!;
    // A trailing escape byte can only come from another program, and is kept.
    to[length++] = byte === ESCAPE && at + 1 < end ? bytes[++at]! - SHIFT : byte;
  }
  into.length = length;
}
