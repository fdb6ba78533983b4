import type { Succession } from "../core/succession.ts";

/**
 * Measures the time since a follower's last contact with a leader.
 *
 * @internal
 */
export class ElectionTimer {
  readonly #electionTimeoutMs: number;
  readonly #succession: Pick<Succession, "afterTimeoutMs"> | undefined;
  #timeoutMs: number;
  #elapsedMs = 0;
  /** The time since the leader's last message that `arriving` has taken off the timer. */
  #excusedMs = 0;

  /** `timeoutMs` is the election timeout plus a random delay, for a node without a turn. */
  constructor(
    electionTimeoutMs: number,
    timeoutMs: number,
    succession?: Pick<Succession, "afterTimeoutMs">,
  ) {
    this.#succession = succession;
    this.#electionTimeoutMs = electionTimeoutMs;
    this.#timeoutMs = timeoutMs;
  }

  /**
   * Whether the last contact was less than an election timeout ago, so that no election is
   * justified.
   */
  get isFresh(): boolean {
    return this.#elapsedMs < this.#electionTimeoutMs;
  }

  get isOver(): boolean {
    return !this.isFresh && this.#elapsedMs >= this.#expiryMs;
  }

  /** Records contact with the leader. */
  heard(): void {
    this.#elapsedMs = 0;
    this.#excusedMs = 0;
  }

  /**
   * Counts a frame that has been arriving for `forMs` as contact, if it started within an election
   * timeout of the leader's last message. Returns whether it did.
   */
  arriving(forMs: number): boolean {
    const silentMs = this.#excusedMs + this.#elapsedMs;
    if (silentMs - forMs >= this.#electionTimeoutMs) return false;
    this.#excusedMs = silentMs;
    this.#elapsedMs = 0;
    return true;
  }

  /** Restarts the timer with a newly randomized timeout. */
  reset(timeoutMs: number): void {
    this.#elapsedMs = 0;
    this.#timeoutMs = timeoutMs;
  }

  /**
   * Advances the timer. During a restore, it stops a quarter of its delay before it would
   * expire, so that nodes that finish restoring together do not start elections together.
   */
  tick(elapsedMs: number, isRestoring: boolean): void {
    this.#elapsedMs += elapsedMs;
    if (!isRestoring) return;
    const readyMs = 0.75 * this.#expiryMs + 0.25 * this.#electionTimeoutMs;
    this.#elapsedMs = Math.min(this.#elapsedMs, readyMs);
  }

  get #expiryMs(): number {
    const delayMs = this.#succession?.afterTimeoutMs;
    return delayMs === undefined ? this.#timeoutMs : this.#electionTimeoutMs + delayMs;
  }
}
