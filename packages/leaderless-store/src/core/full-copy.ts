import { KeyTable } from "./key-table.ts";
import type { Page } from "./page.ts";
import type { Context } from "./versions.ts";

/**
 * The progress of a copy of all keys from one peer. A complete copy is the evidence that a key it
 * did not contain was deleted. It is complete only when one run of the source has sent every page
 * and has marked the last one.
 */
export class FullCopy {
  /** The source's clock before the first page. */
  readonly upTo: Context;
  readonly #incarnation: string | undefined;
  readonly #received = new KeyTable<true>();
  #isComplete = false;

  constructor(upTo: Context, incarnation: string | undefined) {
    this.upTo = upTo;
    this.#incarnation = incarnation;
  }

  get isComplete(): boolean {
    return this.#isComplete;
  }

  /** Records a page. Returns false if the source has restarted, so the copy must be abandoned. */
  add({ changes, isLast }: Page, incarnation: string | undefined): boolean {
    if (incarnation !== this.#incarnation) return false;
    for (const { key } of changes) this.#received.set(key, true);
    this.#isComplete = isLast;
    return true;
  }

  contains(key: string): boolean {
    return this.#received.get(key) === true;
  }
}
