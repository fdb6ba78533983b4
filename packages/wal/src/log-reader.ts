import { join } from "node:path";
import type { File, FileSystem } from "@quorate/runtime";
import { openFile } from "@quorate/runtime/internal";
import { BATCH_HEADER_BYTES } from "./batch-header.ts";
import { readBatch } from "./batch-reader.ts";
import { FileWindow } from "./file-window.ts";
import { type Run, seekPointFor } from "./log-layout.ts";
import { placeOf } from "./place.ts";
import { RECORD_HEADER_BYTES } from "./record.ts";
import { decodeSegmentHeader, SEGMENT_HEADER_BYTES } from "./segment-header.ts";
import { segmentName } from "./segment-name.ts";
import { damaged } from "./wal-error.ts";

/** A record as returned by `Wal.read`. */
export interface IndexedRecord {
  /** Position of the record in the log. */
  readonly index: number;
  /** Disk address of the record, for `Wal.readAt`. */
  readonly place: number;
  /** The bytes that were appended, as a view into a shared read buffer. */
  readonly record: Uint8Array;
}

/** Yields the verified records of `run`, one batch at a time, starting at index `from`. */
export async function* readRun(
  fileSystem: FileSystem,
  directory: string,
  run: Run,
  from: number,
): AsyncGenerator<IndexedRecord[]> {
  const name = segmentName(run.segment);
  await using file = await openFile(fileSystem, join(directory, name));
  yield* readBatches(file, name, run, from);
}

async function* readBatches(
  file: File,
  name: string,
  run: Run,
  from: number,
): AsyncGenerator<IndexedRecord[]> {
  // The yielded records are views into the window's buffer, so it must not be reused.
  const window = new FileWindow(file, await file.size(), { reuse: false });
  const head = await window.read(0, SEGMENT_HEADER_BYTES);
  const header = decodeSegmentHeader(head, run.segment);
  let { index, offset } = seekPointFor(run, from);
  while (index <= run.lastIndex) {
    const batch = await readBatch(window, offset, header);
    if ("invalidAt" in batch) {
      throw damaged({ segment: name, offset: batch.invalidAt }, "data is corrupt or missing");
    }
    if (batch.header.firstIndex !== index) {
      throw damaged(
        { segment: name, offset },
        `expected record ${index}, found record ${batch.header.firstIndex}`,
      );
    }
    const batchPlace = placeOf(run.segment, offset) + BATCH_HEADER_BYTES;
    const records: IndexedRecord[] = [];
    // `bounds` has two numbers per record: the start and the end of its payload in `body`.
    for (let at = 0; at < batch.bounds.length; at += 2, index++) {
      if (index < from || index > run.lastIndex) continue;
      const start = batch.bounds[at]!;
      const end = batch.bounds[at + 1]!;
      const place = batchPlace + start - RECORD_HEADER_BYTES;
      records.push({ index, place, record: batch.body.subarray(start, end) });
    }
    if (records.length > 0) yield records;
    offset = batch.end;
  }
}
