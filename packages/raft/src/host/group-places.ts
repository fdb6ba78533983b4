import type { SharedRecord } from "./shared-log-record.ts";

/**
 * The places (addresses for `Wal.readAt`) in the shared log of a group's live records: its last
 * hard state, and the entries that it has neither truncated nor compacted.
 */
export class GroupPlaces {
  hardStatePlace: number | undefined;
  /** Set while the group is being deleted. The group then has no other live record. */
  deletionPlace: number | undefined;
  #firstIndex = 1;
  /** Places of the entries from `#firstIndex` on. */
  #entries: number[] = [];
  /** The lengths of those entries' records, and their sum. */
  #lengths: number[] = [];
  #entryBytes = 0;
  /** The length of the hard state's record, or of the deletion's. */
  #stateBytes = 0;
  /** No entry has a place below this, so that most calls of `collectUpTo` need no search. */
  #entriesFrom = Infinity;

  /** The total length of the live records. */
  get bytes(): number {
    return this.#entryBytes + this.#stateBytes;
  }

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

  get(record: SharedRecord): number | undefined {
    if (record.kind === "hard-state") return this.hardStatePlace;
    if (record.kind === "deleting") return this.deletionPlace;
    return record.kind === "entry" ? this.entryAt(record.index) : undefined;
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
      if (place < 0) continue;
      if (place <= lastPlace && found.push(place) > limit) return;
      lowest = Math.min(lowest, place);
    }
    this.#entriesFrom = lowest;
  }

  /** Adds a new record. An entry must be the next one. */
  add(record: SharedRecord, place: number, length: number): void {
    if (record.kind === "entry") return this.addEntry(record.index, place, length);
    if (record.kind === "hard-state" || record.kind === "deleting") this.#stateBytes = length;
    this.set(record, place);
  }

  addEntry(index: number, place: number, length: number): void {
    this.#setEntry(index, place);
    this.#lengths[index - this.#firstIndex] = length;
    this.#entryBytes += length;
  }

  /** Changes the place of a live record. */
  set(record: SharedRecord, place: number): void {
    if (record.kind === "hard-state") this.hardStatePlace = place;
    if (record.kind === "deleting") this.deletionPlace = place;
    if (record.kind === "entry") this.#setEntry(record.index, place);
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

  #setEntry(index: number, place: number): void {
    this.#entries[index - this.#firstIndex] = place;
    if (place > 0 && place < this.#entriesFrom) this.#entriesFrom = place;
  }
}

function sum(lengths: readonly number[]): number {
  return lengths.reduce((total, length) => total + length, 0);
}
