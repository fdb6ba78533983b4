import { gunzipSync } from "node:zlib";
import type { ByteSource } from "./byte-source.ts";
import type { Lookahead } from "./lookahead.ts";

const MAX_TEXT_BYTES = 2 ** 20;

/**
 * Decompresses a gzip input that is completely buffered in one call, which costs a fraction of a
 * stream. Returns undefined if it needs the stream: for a long text, or to locate an error.
 */
export function smallGzip(input: Lookahead): ByteSource | undefined {
  if (!input.isAtEnd) return undefined;
  let text: Buffer;
  try {
    text = gunzipSync(input.head, { maxOutputLength: MAX_TEXT_BYTES });
  } catch {
    return undefined;
  }
  let position = 0;
  return {
    read(into) {
      const count = text.copy(into, 0, position);
      position += count;
      return count;
    },
    close: () => input.close(),
  };
}
