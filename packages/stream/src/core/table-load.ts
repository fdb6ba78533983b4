import type { Batch } from "../connector.ts";

/** A table whose source does not report `hasMore` counts as loaded after a pause of this length. */
export const TABLE_PAUSE_MS = 10_000;

/** Tracks whether a table's source can be believed when it reports no unread records. */
export class TableLoad {
  /** The open splits whose last batch left `hasMore` out. */
  readonly #unreported = new Set<string>();
  #hasReported = false;
  #wasIdle = false;

  get isKnown(): boolean {
    return this.#wasIdle || (this.#hasReported && this.#unreported.size === 0);
  }

  add({ split = "", hasMore, isLast }: Batch<unknown>): void {
    this.#hasReported ||= hasMore !== undefined;
    if (hasMore === undefined && !isLast) this.#unreported.add(split);
    else this.#unreported.delete(split);
  }

  idle(): void {
    this.#wasIdle = true;
  }
}
