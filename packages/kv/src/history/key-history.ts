import type { ByteString } from "../byte-string.ts";
import { type Entry, isTombstone } from "./entry.ts";

const NONE: readonly Entry[] = [];

/** The retained versions of one key, oldest first. A key with one version allocates no array. */
export class KeyHistory {
  readonly key: ByteString;
  #past: Entry[] | undefined;
  #latest: Entry;

  constructor(latest: Entry) {
    this.key = latest.key;
    this.#latest = latest;
  }

  get latest(): Entry {
    return this.#latest;
  }

  /** The versions before the latest. */
  get past(): readonly Entry[] {
    return this.#past ?? NONE;
  }

  add(entry: Entry): void {
    if (this.#past) this.#past.push(this.#latest);
    else this.#past = [this.#latest];
    this.#latest = entry;
  }

  /** Removes the latest version. Returns false, and removes nothing, if it is the only one. */
  removeLast(): boolean {
    const before = this.#past?.pop();
    if (!before) return false;
    this.#latest = before;
    return true;
  }

  /** Returns the version at `revision`, or undefined if the key did not exist then. */
  at(revision: number): Entry | undefined {
    const found = this.#latest.modRevision <= revision ? this.#latest : this.#pastAt(revision);
    return found && !isTombstone(found) ? found : undefined;
  }

  /**
   * Returns the history without the versions before `entry`, and without `entry` if it is a
   * tombstone, or undefined if none remain. Appends the dropped versions to `removed`. This object
   * is not modified, because views may share it.
   */
  from(entry: Entry, removed: Entry[]): KeyHistory | undefined {
    const past = this.past;
    const at = entry === this.#latest ? past.length : past.indexOf(entry);
    const begin = isTombstone(entry) ? at + 1 : at;
    for (let each = 0; each < Math.min(begin, past.length); each++) removed.push(past[each]!);
    if (begin > past.length) {
      removed.push(this.#latest);
      return undefined;
    }
    if (begin === 0) return this;
    const shorter = new KeyHistory(this.#latest);
    if (begin < past.length) shorter.#past = past.slice(begin);
    return shorter;
  }

  #pastAt(revision: number): Entry | undefined {
    const past = this.past;
    let low = 0;
    let high = past.length;
    while (low < high) {
      const middle = (low + high) >>> 1;
      if (past[middle]!.modRevision <= revision) low = middle + 1;
      else high = middle;
    }
    return past[low - 1];
  }
}
