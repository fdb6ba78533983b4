import type { Key } from "./key-groups.ts";
import type { EncodedRow } from "./layer-encoding.ts";

/** The last version of each row and part in a sequence of changes, including deletions. */
export class LatestRows {
  readonly #rows = new Map<Key, EncodedRow>();
  readonly #parts = new Map<Key, Map<string, EncodedRow>>();

  add(row: EncodedRow): void {
    const { key, part } = row;
    if (part === undefined) {
      this.#rows.set(key, row);
      return;
    }
    this.#parts.getOrInsertComputed(key, () => new Map()).set(part, row);
  }

  /** Returns the parts of a key that were not deleted. */
  partsOf(key: Key): readonly EncodedRow[] {
    return [...(this.#parts.get(key)?.values() ?? [])].filter(({ slots }) => slots);
  }

  all(): EncodedRow[] {
    const parts = [...this.#parts.values()].flatMap((ofKey) => [...ofKey.values()]);
    return [...parts, ...this.#rows.values()];
  }
}
