import type { Entry } from "./entry.ts";

/** The array is shrunk once this many entries, and at least half of it, have been dropped. */
const MIN_DROPPED = 1_024;

/** The store's changes in write order, from the swept revision onward. */
export class ChangeLog {
  /** Modified only at its end, so a view can continue to use the array that it captured. */
  #entries: Entry[];
  #head: number;

  constructor(entries: Entry[] = [], head = 0) {
    this.#entries = entries;
    this.#head = head;
  }

  get length(): number {
    return this.#entries.length - this.#head;
  }

  get first(): Entry | undefined {
    return this.#entries[this.#head];
  }

  get last(): Entry | undefined {
    return this.length > 0 ? this.#entries.at(-1) : undefined;
  }

  add(entry: Entry): void {
    this.#entries.push(entry);
  }

  removeLast(): void {
    this.#entries.pop();
  }

  dropFirst(): void {
    this.#head++;
    if (this.#head < MIN_DROPPED || this.#head * 2 < this.#entries.length) return;
    this.#entries = this.#entries.slice(this.#head);
    this.#head = 0;
  }

  /**
   * Returns the changes from `revision` onward. Stops after the revision that reaches `max`
   * changes.
   */
  since(revision: number, max: number): Entry[] {
    const begin = this.#find(revision);
    let end = Math.min(begin + max, this.#entries.length);
    const last = this.#entries[end - 1]?.modRevision;
    while (end > begin && this.#entries[end]?.modRevision === last) end++;
    return this.#entries.slice(begin, Math.min(end, this.#entries.length));
  }

  /** Captures the current changes. Later additions and drops do not affect the view. */
  view(): (from: number) => Iterable<Entry> {
    const entries = this.#entries;
    const head = this.#head;
    const end = entries.length;
    return (from) => between(entries, firstFrom(entries, head, from), end);
  }

  #find(revision: number): number {
    return firstFrom(this.#entries, this.#head, revision);
  }
}

/** Returns the first index from `begin` whose entry is at or after `revision`. */
function firstFrom(entries: readonly Entry[], begin: number, revision: number): number {
  let low = begin;
  let high = entries.length;
  while (low < high) {
    const middle = (low + high) >>> 1;
    if (entries[middle]!.modRevision < revision) low = middle + 1;
    else high = middle;
  }
  return low;
}

function* between(entries: readonly Entry[], begin: number, end: number): Generator<Entry> {
  for (let at = begin; at < end; at++) yield entries[at]!;
}
