/** Compresses a journal record that exceeds its log's limit, such as the plan for very many files. */
import { deflateSync, inflateSync } from "node:zlib";

/** Never the start of JSON. The rest is base64, because a replicated journal stores text. */
const PREFIX = Buffer.from("deflate:");

export function packed(record: Uint8Array): Uint8Array {
  return Buffer.concat([PREFIX, Buffer.from(deflateSync(record).toString("base64"))]);
}

/** Reverses `packed`. A record that was stored without compression is returned unchanged. */
export function unpacked(stored: Uint8Array): Uint8Array {
  if (!PREFIX.equals(stored.subarray(0, PREFIX.length))) return stored;
  const base64 = new TextDecoder().decode(stored.subarray(PREFIX.length));
  return inflateSync(Buffer.from(base64, "base64"));
}
