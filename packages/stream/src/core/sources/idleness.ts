import type { SourceSplits } from "./source-splits.ts";

/**
 * The share of the idle timeout that one blockage can use up. A response may be waiting for the
 * event loop, so a single long blockage proves nothing.
 */
const MAX_BLOCKED_SHARE = 0.1;

/** The idle timeout of a source. It counts only the time in which a record could have been read. */
export class Idleness {
  readonly afterMs: number;
  readonly #splits: SourceSplits;
  #tickedAtMs: number;

  constructor(splits: SourceSplits, afterMs: number, nowMs: number) {
    this.afterMs = afterMs;
    this.#splits = splits;
    this.#tickedAtMs = nowMs;
  }

  /** Returns the time since the last tick that `notRead` has not covered. */
  tick(nowMs: number): number {
    const passedMs = nowMs - this.#tickedAtMs;
    this.#tickedAtMs = nowMs;
    return passedMs;
  }

  /** Same as `exclude`, for time since the last tick. The next `tick` does not return that time. */
  notRead(forMs: number, mayBeQuiet: boolean): void {
    this.#tickedAtMs += forMs;
    this.exclude(forMs, mayBeQuiet);
  }

  /**
   * Excludes blocked time from the timeout. `mayBeQuiet` means that a read was pending, so the
   * source may really have been silent, and the time counts up to `MAX_BLOCKED_SHARE`.
   */
  exclude(forMs: number, mayBeQuiet: boolean): void {
    const quietMs = mayBeQuiet ? Math.min(forMs, MAX_BLOCKED_SHARE * this.afterMs) : 0;
    if (forMs !== quietMs) this.#splits.notRead(forMs - quietMs);
  }

  /**
   * Idle splits may have a backlog after a pause of the process, so they become active again for
   * the length of the pause, at most `afterMs`.
   */
  wakeAfter(pausedMs: number, isSourceIdle: boolean): void {
    this.#splits.wake(this.#tickedAtMs - Math.max(0, this.afterMs - pausedMs), isSourceIdle);
  }

  /** Marks the splits that have timed out, and returns what has become idle. */
  expire(): "nothing" | "splits" | "source" {
    if (this.afterMs === Infinity) return "nothing";
    const sinceMs = this.#tickedAtMs - this.afterMs;
    if (!this.#splits.goIdle(sinceMs)) return "nothing";
    return this.#splits.isIdle(sinceMs) ? "source" : "splits";
  }
}
