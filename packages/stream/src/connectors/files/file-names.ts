import { isUtf8 } from "node:buffer";

/** A byte that `decodeName` has escaped. */
const ESCAPED_BYTE = /\ufffdx([89A-F][0-9A-F])/;

/**
 * Decodes a file name. If it is not UTF-8, each byte above 127 becomes U+FFFD, `x` and two
 * hexadecimal digits. Node's own decoding would drop these bytes, so the file could not be opened.
 */
export function decodeName(name: Buffer): string {
  if (isUtf8(name)) return name.toString();
  return name
    .toString("latin1")
    .replaceAll(
      /[\x80-\xff]/g,
      (byte) => `\ufffdx${byte.charCodeAt(0).toString(16).toUpperCase()}`,
    );
}

/** Restores the bytes of a path that contains names from `decodeName`. */
export function encodePath(path: string): string | Buffer {
  const parts = path.split(ESCAPED_BYTE);
  if (parts.length === 1) return path;
  return Buffer.concat(parts.map((part, at) => Buffer.from(part, at % 2 === 0 ? "utf8" : "hex")));
}
