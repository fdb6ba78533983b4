import { BATCH_HEADER_BYTES, type BatchHeader, readBatchHeader } from "./batch-header.ts";
import type { FileWindow } from "./file-window.ts";
import { checkPacked } from "./packed-records.ts";
import { checkRecords } from "./record.ts";
import type { SegmentHeader } from "./segment-header.ts";

/** A batch whose header and records passed their checksums. */
export interface ValidBatch {
  readonly header: BatchHeader;
  /** The batch without its header. */
  readonly body: Uint8Array;
  /** Start and end offset in `body` of each record, interleaved. */
  readonly bounds: readonly number[];
  /** File offset of the next batch. */
  readonly end: number;
}

/** The result when no valid batch is found. */
export interface InvalidBatch {
  /** File offset of the first invalid header or record. */
  readonly invalidAt: number;
}

/** Reads and verifies the batch at `offset`. `expected` holds the fields that the chain dictates. */
export async function readBatch(
  window: FileWindow,
  offset: number,
  { seed, isPacked }: Pick<SegmentHeader, "seed" | "isPacked">,
  expected: { readonly number?: number; readonly previousCrc?: number } = {},
): Promise<ValidBatch | InvalidBatch> {
  const head =
    window.peek(offset, BATCH_HEADER_BYTES) ?? (await window.read(offset, BATCH_HEADER_BYTES));
  const header = readBatchHeader(head, 0, seed);
  if (!header || !matches(header, expected)) return { invalidAt: offset };
  const start = offset + BATCH_HEADER_BYTES;
  const body = window.peek(start, header.bodyBytes) ?? (await window.read(start, header.bodyBytes));
  const check = isPacked ? checkPacked : checkRecords;
  const { bounds, invalidAt } = check(body, header.recordCount, header.bodyCrc);
  if (invalidAt !== undefined) return { invalidAt: start + invalidAt };
  if (body.length < header.bodyBytes) return { invalidAt: start + body.length };
  return { header, body, bounds, end: start + header.bodyBytes };
}

function matches(
  header: BatchHeader,
  { number = header.number, previousCrc = header.previousCrc }: Partial<BatchHeader>,
): boolean {
  return header.number === number && header.previousCrc === previousCrc;
}
