import { KeyTable } from "./key-table.ts";
import type { Page } from "./page.ts";
import type { Context } from "./versions.ts";

/** Identifies the source of a page. */
export interface CopySource {
  readonly incarnation: string;
  /** Same as `Replica.evictions`. */
  readonly evictions: number;
}

/**
 * The progress of a copy of all keys from one peer. A complete copy is the evidence that a key it
 * did not contain was deleted. It is complete only when one run of the source has sent every page
 * and has marked the last one.
 *
 * The source must not evict a key during the copy. A deleted key's context can cover values that
 * `upTo` does not, and the receiver would adopt the deletion's dot but keep those values.
 */
export class FullCopy {
  /** The source's clock before the first page. */
  readonly upTo: Context;
  readonly #source: CopySource;
  readonly #received = new KeyTable<true>();
  #isComplete = false;

  constructor(upTo: Context, source: CopySource) {
    this.upTo = upTo;
    this.#source = source;
  }

  get isComplete(): boolean {
    return this.#isComplete;
  }

  /** Records a page. Returns false if the source has restarted or evicted a key. */
  add({ changes, isLast }: Page, { incarnation, evictions }: CopySource): boolean {
    if (incarnation !== this.#source.incarnation) return false;
    if (evictions !== this.#source.evictions) return false;
    for (const { key } of changes) this.#received.set(key, true);
    this.#isComplete = isLast;
    return true;
  }

  contains(key: string): boolean {
    return this.#received.get(key) === true;
  }
}
