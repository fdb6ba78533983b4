import type { Clock } from "@quorate/runtime";

/** Time without progress after which a change times out, unless its caller set a timeout. */
const MAX_STALL_MS = 60_000;

/** The deadline of a membership change: the caller's, or else one that moves with progress. */
export class ChangeDeadline {
  readonly #clock: Clock;
  readonly #isFixed: boolean;
  #atMs: number;

  constructor(clock: Clock, timeoutMs: number | undefined) {
    this.#clock = clock;
    this.#isFixed = timeoutMs !== undefined;
    this.#atMs = clock.now() + (timeoutMs ?? MAX_STALL_MS);
  }

  get hasExpired(): boolean {
    return this.#clock.now() >= this.#atMs;
  }

  /** At least 1, so that it is a valid timeout. */
  get remainingMs(): number {
    return Math.max(1, this.#atMs - this.#clock.now());
  }

  progressed(): void {
    if (!this.#isFixed) this.#atMs = this.#clock.now() + MAX_STALL_MS;
  }
}
