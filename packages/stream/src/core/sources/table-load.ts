import type { Batch } from "./batch.ts";

/** How long windows wait for a table that reports nothing before `onUnreported` is called. */
const WARN_AFTER_MS = 60_000;

export interface TableLoadOptions {
  /** See `FromOptions.loadedAfterMs`. */
  readonly loadedAfterMs: number;
  readonly onUnreported: () => void;
}

/**
 * Tracks whether a table, the source without event time of a `tableJoin`, can be believed when it
 * reports no unread records. Until then, it holds the watermark back.
 */
export class TableLoad {
  readonly #options: TableLoadOptions;
  readonly #open = new Set<string>();
  /** The open splits whose last batch left `hasMore` out. */
  readonly #unreported = new Set<string>();
  /** Whether the last batch was the first of a named split, so that more splits may follow. */
  #isAnnouncing = false;
  #hasTimedOut = false;
  #waitedMs = 0;

  constructor(options: TableLoadOptions) {
    this.#options = options;
  }

  /**
   * Whether the absence of `hasMore: true` means that the table is loaded. That takes the timeout,
   * or an open split and an explicit `hasMore` from each. Splits that have ended prove nothing,
   * because a bounded source may open another one.
   */
  get isKnown(): boolean {
    if (this.#hasTimedOut) return true;
    return !this.#isAnnouncing && this.#open.size > 0 && this.#unreported.size === 0;
  }

  add({ split = "", hasMore, isLast }: Batch<unknown>): void {
    this.#isAnnouncing = split !== "" && !this.#open.has(split);
    if (isLast) this.#open.delete(split);
    else this.#open.add(split);
    if (hasMore === undefined && !isLast) this.#unreported.add(split);
    else this.#unreported.delete(split);
  }

  /** Call it when the source has been quiet for `loadedAfterMs`. */
  timedOut(): void {
    this.#hasTimedOut = true;
  }

  /** Adds time in which the table held the watermark without reporting a backlog. */
  waited(forMs: number): void {
    if (this.#waitedMs >= WARN_AFTER_MS) return;
    this.#waitedMs += forMs;
    if (this.#waitedMs >= WARN_AFTER_MS) this.#options.onUnreported();
  }
}
