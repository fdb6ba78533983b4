/** Time for which a read-only server is retried. It covers a slow switchover. */
const MAX_READ_ONLY_MS = 60_000;
/** The same limit before any request has succeeded, when the address may be a replica's. */
const MAX_READ_ONLY_AT_START_MS = 3_000;
/** A period ends after this long without a read-only error. Retries are at most a second apart. */
const QUIET_MS = 10_000;

/** Distinguishes a server that is read-only during a switchover from one that stays read-only. */
export class ReadOnlyPeriod {
  #limitMs = MAX_READ_ONLY_AT_START_MS;
  #firstErrorAtMs = -Infinity;
  #lastErrorAtMs = -Infinity;

  /** Called when a request has succeeded. */
  succeeded(): void {
    this.#limitMs = MAX_READ_ONLY_MS;
  }

  /** Records a read-only error, and returns whether such errors have lasted too long to retry. */
  isPermanent(nowMs: number): boolean {
    if (nowMs - this.#lastErrorAtMs > QUIET_MS) this.#firstErrorAtMs = nowMs;
    this.#lastErrorAtMs = nowMs;
    return nowMs - this.#firstErrorAtMs >= this.#limitMs;
  }
}
