import type { SharedRecord } from "./shared-log-record.ts";

/** The places in the shared log of a group's live records: its last hard state and its entries. */
export class GroupPlaces {
  hardStatePlace: number | undefined;
  /** Set while the group is being deleted. The group then has no other live record. */
  deletionPlace: number | undefined;
  #firstIndex: number;
  /** Places of the entries from `#firstIndex` on. */
  #entries: number[];

  constructor(firstIndex: number = 1, entries: number[] = []) {
    this.#entries = entries;
    this.#firstIndex = firstIndex;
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

  /** An entry record must be an existing entry or the next one. */
  set(record: SharedRecord, place: number): void {
    if (record.kind === "hard-state") this.hardStatePlace = place;
    if (record.kind === "deleting") this.deletionPlace = place;
    if (record.kind === "entry") this.#entries[record.index - this.#firstIndex] = place;
  }

  cutAfter(index: number): void {
    this.#entries.length = Math.min(this.#entries.length, index + 1 - this.#firstIndex);
  }

  reset(index: number): void {
    this.#entries = [];
    this.#firstIndex = index + 1;
  }

  dropBefore(index: number): void {
    const count = Math.max(0, Math.min(this.#entries.length, index - this.#firstIndex));
    this.#entries = this.#entries.slice(count);
    this.#firstIndex += count;
  }
}
