/** The pause in the calls after which a snapshot is taken, if the earlier ones are paid for. */
const IDLE_MS = 200;
/** The same while one snapshot is unpaid. It doubles with each further one. */
const IDLE_ON_CREDIT_MS = 1_500;
/** The interval between snapshots, as a multiple of the last one's duration. */
const REST_FACTOR = 50;
const BYTES_PER_MS = 40;
/** The shortest rest after a failed snapshot, which may have taken no time. */
const RETRY_MS = 10_000;

/**
 * Limits the time and the bytes that idle snapshots take, whatever the rhythm of the calls.
 *
 * A deployment may follow an unusually long pause, so that snapshot is taken on credit. The debt
 * stays within a few snapshots, because the pause that it requires soon repays more than it adds.
 */
export class SnapshotBudget {
  readonly #maxIdleMs: number;
  #restedMs = -Infinity;
  /** When the budget will have paid for all snapshots so far. */
  #paidMs = -Infinity;
  /** The time in which it pays for a snapshot like the last one. */
  #costMs = 1;

  /** @param maxIdleMs a pause that gets a snapshot whatever the debt */
  constructor(maxIdleMs: number = Infinity) {
    this.#maxIdleMs = maxIdleMs;
  }

  allows(nowMs: number, idleMs: number): boolean {
    const unpaid = Math.ceil((this.#paidMs - nowMs) / this.#costMs);
    const requiredMs = unpaid > 0 ? IDLE_ON_CREDIT_MS * 2 ** (unpaid - 1) : IDLE_MS;
    return nowMs >= this.#restedMs && idleMs >= Math.min(requiredMs, this.#maxIdleMs);
  }

  failed(startedMs: number, nowMs: number): void {
    this.#restedMs = nowMs + Math.max(RETRY_MS, REST_FACTOR * (nowMs - startedMs));
  }

  spend(bytes: number, startedMs: number, nowMs: number): void {
    this.#restedMs = nowMs + REST_FACTOR * (nowMs - startedMs);
    this.#costMs = bytes / BYTES_PER_MS;
    this.#paidMs = Math.max(this.#paidMs, nowMs) + this.#costMs;
  }
}
