import { bytesOfRecord, type HistoryRecord } from "../history/record.ts";
import type { Origin } from "./history-names.ts";
import type { OwnFiles } from "./own-files.ts";
import type { RecentRecords } from "./recent-records.ts";
import { writeRecords } from "./shelf.ts";

interface Parts {
  readonly recent: RecentRecords;
  readonly files: OwnFiles;
  readonly origin: () => Origin;
  /** Called when records have left the memory before they were written. */
  readonly onSkip: () => void;
}

/** A segment is full at this size, before its compression. */
export const SEGMENT_BYTES: number = 4 * 1024 * 1024;
/** It is also full once it is stored in this many small files. */
const MAX_TAILS = 128;

/**
 * Writes the recent records to files. Those of a segment that is not full go to a small file, a
 * _tail_. A full segment is written whole, after which its tails can be removed.
 */
export class SegmentWriter {
  /** The mark up to which the records are stored. */
  written: string;
  readonly #parts: Parts;
  /** The records in the tails, which follow `from`. */
  #open: { from: string; records: HistoryRecord[]; bytes: number; tails: number };

  /** Continues after the files that exist. */
  constructor(parts: Parts) {
    const { store, cluster } = parts.origin();
    const last = parts.files.all.findLast(
      (file) => file.kind !== "state" && file.store === store && file.cluster === cluster,
    );
    this.#parts = parts;
    this.written = last?.to ?? parts.recent.start;
    this.#open = { from: this.written, records: [], bytes: 0, tails: 0 };
  }

  /** Starts a new segment, so that no later file repeats the records that are written. */
  cut(): void {
    this.#open = { from: this.written, records: [], bytes: 0, tails: 0 };
  }

  /** Writes the full segments and, with `includesTail`, the rest. Calls must not overlap. */
  async write(includesTail: boolean): Promise<void> {
    const { recent, files, origin } = this.#parts;
    const end = recent.head;
    // After a restart, the replica applies entries again that are already stored.
    while (this.written < end) {
      if (!recent.has(this.written)) {
        this.written = recent.start;
        this.cut();
        this.#parts.onSkip();
        continue;
      }
      const { written } = this;
      const open = this.#open;
      const next = recent.beyond((mark) => mark > written, SEGMENT_BYTES - open.bytes)!.records;
      const replacedAt = next.findIndex(({ replacement }) => replacement);
      const records = replacedAt === -1 ? next : next.slice(0, replacedAt + 1);
      const bytes = records.reduce((sum, record) => sum + bytesOfRecord(record), open.bytes);
      const isFull = replacedAt !== -1 || bytes >= SEGMENT_BYTES || open.tails === MAX_TAILS;
      if (!isFull && !includesTail) return;
      const all = open.records.concat(records);
      const from = isFull ? open.from : written;
      const to = records.at(-1)!.mark;
      const kind = replacedAt === -1 ? "calls" : "replaced";
      await files.put({ ...origin(), kind, from, to }, (file) =>
        writeRecords(file, isFull ? all : records),
      );
      this.written = to;
      if (isFull || this.#open !== open) this.cut();
      else this.#open = { from: open.from, records: all, bytes, tails: open.tails + 1 };
      if (!isFull) return;
    }
  }
}
