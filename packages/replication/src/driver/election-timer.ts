import { Silence } from "../core/silence.ts";
import type { Succession } from "../core/succession.ts";

/** Measures the time since a follower's last contact with a leader. */
export class ElectionTimer {
  readonly #electionTimeoutMs: number;
  readonly #succession: Pick<Succession, "afterTimeoutMs"> | undefined;
  #timeoutMs: number;
  readonly #silence: Silence;

  /**
   * After the election timeout, a node waits for its turn in `succession`. If it has none, it
   * expires at `timeoutMs`, which is the election timeout plus a random delay.
   */
  constructor(
    electionTimeoutMs: number,
    timeoutMs: number,
    succession?: Pick<Succession, "afterTimeoutMs">,
  ) {
    this.#succession = succession;
    this.#electionTimeoutMs = electionTimeoutMs;
    this.#timeoutMs = timeoutMs;
    this.#silence = new Silence(electionTimeoutMs);
  }

  /**
   * Whether the last contact was less than an election timeout ago, so that no election is
   * justified.
   */
  get isFresh(): boolean {
    return this.#silence.ms < this.#electionTimeoutMs;
  }

  get isOver(): boolean {
    return !this.isFresh && this.#silence.ms >= this.#expiryMs;
  }

  /** Records contact with the leader. */
  recordContact(): void {
    this.#silence.end();
  }

  /** Returns whether a frame that has been arriving for `forMs` counts as contact. */
  arriving(forMs: number): boolean {
    return this.#silence.excuse(forMs);
  }

  /** Restarts the timer with a newly randomized timeout. */
  reset(timeoutMs: number): void {
    this.#silence.ms = 0;
    this.#timeoutMs = timeoutMs;
  }

  /**
   * Advances the timer. During a restore, it stops short of expiry by a quarter of this node's
   * delay after the election timeout. The delays differ, so nodes that finish restoring together do
   * not start elections together.
   */
  tick(elapsedMs: number, isRestoring: boolean): void {
    this.#silence.ms += elapsedMs;
    if (!isRestoring) return;
    const readyMs = 0.75 * this.#expiryMs + 0.25 * this.#electionTimeoutMs;
    this.#silence.ms = Math.min(this.#silence.ms, readyMs);
  }

  get #expiryMs(): number {
    const delayMs = this.#succession?.afterTimeoutMs;
    return delayMs === undefined ? this.#timeoutMs : this.#electionTimeoutMs + delayMs;
  }
}
