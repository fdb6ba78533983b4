/** The formats that the backup routes and the commands share. */
import { readRecords, writeRecords } from "@quorate/runtime/backup-records/internal";
import type { SectionParts } from "./backup-cluster.ts";

/** The response headers that describe an exported part. */
export const HEADERS = {
  storeId: "quorate-store-id",
  from: "quorate-from-revision",
  revision: "quorate-revision",
  about: "quorate-about-bytes",
  mark: "quorate-mark",
  after: "quorate-after",
  hashes: "quorate-state-hashes",
  /** `full`, `incremental` or `empty`. */
  section: "quorate-section-part",
} as const;

const KIND = "parts";

/** Joins parts into one request body. Each chunk is a record, and an empty record ends a part. */
export function joinParts(parts: SectionParts): AsyncIterable<Uint8Array> {
  async function* records(): AsyncGenerator<Uint8Array> {
    for (const open of parts) {
      for await (const chunk of open()) if (chunk.length > 0) yield chunk;
      yield new Uint8Array(0);
    }
  }
  return writeRecords(KIND, records());
}

/** Reverses `joinParts`. Read each part to its end before requesting the next. */
export async function* splitParts(
  body: AsyncIterable<Uint8Array>,
): AsyncGenerator<AsyncIterable<Uint8Array>> {
  const records = readRecords(KIND, body);
  async function* partFrom(first: IteratorResult<Uint8Array>): AsyncGenerator<Uint8Array> {
    for (let next = first; !next.done && next.value.length > 0; next = await records.next()) {
      yield next.value;
    }
  }
  for (let next = await records.next(); !next.done; next = await records.next()) {
    yield partFrom(next);
  }
}
