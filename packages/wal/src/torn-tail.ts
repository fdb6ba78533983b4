import type { File } from "@quorate/runtime";
import {
  ALIGNMENT_BYTES,
  BATCH_HEADER_BYTES,
  BATCH_MAGIC,
  readBatchHeader,
} from "./batch-header.ts";

/** Bytes scanned per read. */
const STEP_BYTES = 2 ** 20;

/** The contents of the last segment after its last valid batch. */
export interface Tail {
  /** Length up to and including the last non-zero byte. */
  readonly usedBytes: number;
  /** Offset of a later batch. If there is one, the tail is corrupt rather than torn. */
  readonly laterBatchAt: number | undefined;
}

/**
 * Scans the file from `start`, where batch `batchNumber` is expected. A batch is written only after
 * the previous one is durable, so a valid header with a higher number proves that the expected
 * batch was durable. Without such a header, the tail is treated as an unacknowledged, torn write.
 */
export async function inspectTail(
  file: File,
  start: number,
  batchNumber: number,
  seed: number,
): Promise<Tail> {
  // Steps overlap by a header's length, so every header lies entirely within one step.
  const remaining = Math.max(0, (await file.size()) - start);
  const bytes = new Uint8Array(Math.min(STEP_BYTES, remaining) + BATCH_HEADER_BYTES);
  let usedBytes = 0;
  for (let position = start; ; position += STEP_BYTES) {
    const chunk = bytes.subarray(0, await file.read(bytes, position));
    const used = lengthWithoutTrailingZeros(chunk);
    if (used > 0) usedBytes = position + used - start;
    for (const at of headerCandidates(chunk.subarray(0, used + BATCH_HEADER_BYTES), position)) {
      const header = readBatchHeader(chunk, at, seed);
      if (header && header.number > batchNumber) return { usedBytes, laterBatchAt: position + at };
    }
    if (chunk.length < bytes.length) return { usedBytes, laterBatchAt: undefined };
  }
}

function lengthWithoutTrailingZeros(bytes: Uint8Array): number {
  // Bytes that equal themselves shifted by one are all the same. This comparison runs natively.
  if (bytes[0] === 0 && Buffer.compare(bytes.subarray(1), bytes.subarray(0, -1)) === 0) return 0;
  const words = new Float64Array(bytes.buffer, bytes.byteOffset, bytes.length >>> 3);
  let length = bytes.length;
  while (length % 8 !== 0 && bytes[length - 1] === 0) length--;
  if (length % 8 !== 0) return length;
  let word = length >>> 3;
  // `Object.is` distinguishes -0, which has a bit set.
  while (word > 0 && Object.is(words[word - 1], 0)) word--;
  length = word << 3;
  while (length > 0 && bytes[length - 1] === 0) length--;
  return length;
}

/** Yields the offsets in `bytes` where a header may start. `position` is their file offset. */
function* headerCandidates(bytes: Uint8Array, position: number): Generator<number> {
  const searchable = Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length);
  for (
    let at = searchable.indexOf(BATCH_MAGIC);
    at >= 0;
    at = searchable.indexOf(BATCH_MAGIC, at + 1)
  ) {
    if ((position + at) % ALIGNMENT_BYTES === 0) yield at;
  }
}
