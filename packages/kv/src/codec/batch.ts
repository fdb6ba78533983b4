/**
 * A batch is one log entry with several writes of a client. Each write is checked, applied and
 * given a revision by itself. The entry's result is a batch of their results.
 */
import { MAX_RESULT_BYTES } from "../limits.ts";
import { ByteReader } from "./byte-reader.ts";
import { ByteWriter } from "./byte-writer.ts";
import { CODEC_VERSION, KINDS } from "./wire-numbers.ts";

/** See `NEWER_ENTRY`. */
const BATCH_ENTRY = Buffer.from("\xFFQKV\x06\x05batch", "latin1");

/** A batch ends with the write that takes its results past this size. The client resends the rest. */
export const FULL_RESULT_BYTES = 65_536;

/** The leader's replacement for a write with a key that its engine cannot hold. */
export const OVERSIZED_KEY: Uint8Array = new Uint8Array();

const writer = new ByteWriter(2 * MAX_RESULT_BYTES, "result-too-large");

export function isBatch(bytes: Uint8Array): boolean {
  return bytes[0] === 0xff && BATCH_ENTRY.equals(bytes.subarray(0, BATCH_ENTRY.length));
}

/** Whether a batch may contain this command. */
export function isBatchable(command: Uint8Array): boolean {
  const kind = command[0] === CODEC_VERSION && KINDS[command[1]!];
  return kind === "put" || kind === "delete" || kind === "transaction";
}

export function encodeBatch(parts: readonly Uint8Array[]): Uint8Array {
  return writer.message(() => {
    writer.raw(BATCH_ENTRY);
    for (const part of parts) writer.bytes(part);
  });
}

/** Returns views of `batch`. @throws {KvError} `malformed`. */
export function decodeBatch(batch: Uint8Array): Uint8Array[] {
  const reader = new ByteReader(batch.subarray(BATCH_ENTRY.length));
  const parts: Uint8Array[] = [];
  while (reader.remaining > 0) parts.push(reader.bytes());
  return parts;
}
