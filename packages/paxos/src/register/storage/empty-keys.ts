import type { KeyHash } from "./key-hash.ts";
import type { KeyScanParts } from "./key-scans.ts";
import { PlaceIndex } from "./place-index.ts";

/** Maximum number of tombstones that `load` reports. */
const MAX_EMPTY = 10_000;

/** Collects the keys without a value while the log is replayed. */
export class EmptyKeys {
  readonly #keys = new Set<string>();
  /** The hashes of the keys beyond the limit, which replace those that later records remove. */
  readonly #overflow = new PlaceIndex();

  add(key: string, hash: KeyHash, place: number): void {
    if (this.#keys.size < MAX_EMPTY) this.#keys.add(key);
    else this.#overflow.set(hash, place);
  }

  delete(key: string, hash: KeyHash): void {
    this.#keys.delete(key);
    this.#overflow.delete(hash);
  }

  clear(): void {
    this.#keys.clear();
    this.#overflow.clear();
  }

  /** Returns up to `MAX_EMPTY` keys. Call it after the replay. */
  async list(keyOf: KeyScanParts["keyOf"]): Promise<ReadonlySet<string>> {
    const hashes = this.#overflow.hashes();
    for (let at = 0; at < hashes.length && this.#keys.size < MAX_EMPTY; at += 2) {
      const found = await keyOf({ high: hashes[at]!, low: hashes[at + 1]! });
      if (found) this.#keys.add(found.key);
    }
    return this.#keys;
  }
}
