import { LENGTH_BYTES } from "@quorate/replication/internal";
import type { RunRecord, SharedRecord } from "./shared-log-record.ts";

/**
 * The places (addresses for `Wal.readAt`) in the shared log of a group's live records: its last
 * hard state, and the entries that it has neither truncated nor compacted.
 */
export class GroupPlaces {
  hardStatePlace: number | undefined;
  /** Set while the group is being deleted. The group then has no other live record. */
  deletionPlace: number | undefined;
  #firstIndex = 1;
  /** Places of the entries from `#firstIndex` on. Those of one record are consecutive. */
  #entries: number[] = [];
  /** The `lengthsOf` those entries, and their sum. */
  #lengths: number[] = [];
  #entryBytes = 0;
  /** The length of the hard state's record, or of the deletion's. */
  #stateBytes = 0;
  /** No entry has a place below this, so that most calls of `collectUpTo` need no search. */
  #entriesFrom = Infinity;

  /** At least the total length of the live records, without their dead entries. */
  get bytes(): number {
    return this.#entryBytes + this.#stateBytes;
  }

  /** At least the number of live records. */
  get count(): number {
    if (this.deletionPlace !== undefined) return 1;
    return this.#entries.length + (this.hardStatePlace === undefined ? 0 : 1);
  }

  get firstIndex(): number {
    return this.#firstIndex;
  }

  get lastIndex(): number {
    return this.#firstIndex + this.#entries.length - 1;
  }

  entryAt(index: number): number | undefined {
    return this.#entries[index - this.#firstIndex];
  }

  /** Whether the record at `place` is needed, wholly or for some of its entries. */
  isLive(record: SharedRecord, place: number): boolean {
    if (record.kind === "hard-state") return this.hardStatePlace === place;
    if (record.kind === "deleting") return this.deletionPlace === place;
    return record.kind === "run" && this.liveRange(record, place) !== undefined;
  }

  /** The positions of a run's live entries, from `start` up to `end`. Undefined if it has none. */
  liveRange(
    { index, entries }: RunRecord,
    place: number,
  ): { start: number; end: number } | undefined {
    let start = 0;
    let end = entries.length;
    while (start < end && this.entryAt(index + start) !== place) start++;
    while (start < end && this.entryAt(index + end - 1) !== place) end--;
    return start < end ? { start, end } : undefined;
  }

  /**
   * Adds the places up to `lastPlace` to `found`, without placeholders. May stop early once `found`
   * has more than `limit`.
   */
  collectUpTo(lastPlace: number, found: number[], limit: number): void {
    for (const place of [this.hardStatePlace, this.deletionPlace]) {
      if (place !== undefined && place > 0 && place <= lastPlace) found.push(place);
    }
    if (this.#entriesFrom > lastPlace) return;
    // Copies are appended at the end of the log, so the places are in no particular order.
    let lowest = Infinity;
    for (const place of this.#entries) {
      if (place < 0 || place === found.at(-1)) continue;
      if (place <= lastPlace && found.push(place) > limit) return;
      lowest = Math.min(lowest, place);
    }
    this.#entriesFrom = lowest;
  }

  /** Adds a new record. A run must start with the next entry. */
  add(record: SharedRecord, place: number, length: number): void {
    if (record.kind === "run") {
      let { index } = record;
      for (const each of lengthsOf(record, length)) this.addEntry(index++, place, each);
    } else if (record.kind === "hard-state" || record.kind === "deleting") {
      this.#stateBytes = length;
      this.#setState(record.kind, place);
    }
  }

  addEntry(index: number, place: number, length: number): void {
    this.#setEntry(index, place);
    this.#lengths[index - this.#firstIndex] = length;
    this.#entryBytes += length;
  }

  /** Changes the place of a record, as far as no later call has superseded it. */
  move(record: SharedRecord, from: number, to: number): void {
    if (record.kind === "run") {
      for (let index = record.index; index < record.index + record.entries.length; index++) {
        if (this.entryAt(index) === from) this.#setEntry(index, to);
      }
    } else if (this.isLive(record, from)) {
      this.#setState(record.kind, to);
    }
  }

  cutAfter(index: number): void {
    this.#entries.length = Math.min(this.#entries.length, index + 1 - this.#firstIndex);
    this.#entryBytes -= sum(this.#lengths.splice(this.#entries.length));
  }

  reset(index: number): void {
    this.#entries = [];
    this.#lengths = [];
    this.#entryBytes = 0;
    this.#firstIndex = index + 1;
  }

  dropBefore(index: number): void {
    const count = Math.max(0, Math.min(this.#entries.length, index - this.#firstIndex));
    this.#entries = this.#entries.slice(count);
    this.#entryBytes -= sum(this.#lengths.splice(0, count));
    this.#firstIndex += count;
  }

  #setState(kind: SharedRecord["kind"], place: number): void {
    if (kind === "hard-state") this.hardStatePlace = place;
    else this.deletionPlace = place;
  }

  #setEntry(index: number, place: number): void {
    this.#entries[index - this.#firstIndex] = place;
    if (place > 0 && place < this.#entriesFrom) this.#entriesFrom = place;
  }
}

/** For each entry of a run of `length` bytes, the length of a record with only that entry. */
export function lengthsOf({ entries }: RunRecord, length: number): number[] {
  const lengths: number[] = [];
  const overhead = length - entries.runBytes + LENGTH_BYTES;
  for (const cursor = entries.cursor(); cursor.next();) {
    lengths.push(overhead + cursor.end - cursor.start);
  }
  return lengths;
}

function sum(lengths: readonly number[]): number {
  return lengths.reduce((total, length) => total + length, 0);
}
