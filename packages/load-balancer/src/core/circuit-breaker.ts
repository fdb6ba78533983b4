/** Options for the circuit breaker of each endpoint. */
export interface CircuitBreakerOptions {
  /** Number of consecutive failures that opens the circuit. At least 1. @default 5 */
  readonly failures?: number;
  /** Time until an open circuit allows a trial request, in ms. @default 5000 */
  readonly openMs?: number;
}

/** The state of a circuit breaker. `half-open` allows one trial request. */
export type CircuitState = "closed" | "open" | "half-open";

/**
 * A closed circuit allows all requests, an open one none, and a half-open one a single trial. The
 * trial's success closes the circuit and its failure reopens it. If the trial is cancelled, another
 * one is allowed.
 *
 * Source: M. Nygard, "Release It!", 2007.
 */
export class CircuitBreaker {
  readonly #failures: number;
  readonly #openMs: number;
  #consecutiveFailures = 0;
  /** -1 while the circuit is closed. Otherwise, it is half-open from this time on. */
  #openUntilMs = -1;
  #isTrialInFlight = false;

  constructor({ failures = 5, openMs = 5_000 }: CircuitBreakerOptions = {}) {
    this.#failures = failures;
    this.#openMs = openMs;
  }

  state(nowMs: number): CircuitState {
    if (this.#openUntilMs < 0) return "closed";
    return nowMs < this.#openUntilMs ? "open" : "half-open";
  }

  /** Whether another request is allowed now. */
  allows(nowMs: number): boolean {
    const state = this.state(nowMs);
    return state === "closed" || (state === "half-open" && !this.#isTrialInFlight);
  }

  started(nowMs: number): void {
    if (this.state(nowMs) === "half-open") this.#isTrialInFlight = true;
  }

  /** @param trial Whether this was the trial request of the half-open circuit. */
  finished(nowMs: number, result: "success" | "failure" | "cancelled", trial: boolean): void {
    if (trial) this.#isTrialInFlight = false;
    // Requests that were sent before the circuit opened are outdated evidence.
    if (result === "cancelled" || (this.#openUntilMs >= 0 && !trial)) return;
    if (result === "success") {
      this.#consecutiveFailures = 0;
      this.#openUntilMs = -1;
    } else if (++this.#consecutiveFailures >= this.#failures || trial) {
      this.#openUntilMs = nowMs + this.#openMs;
    }
  }

  /** The time at which the circuit becomes half-open, or Infinity if it is closed. */
  get halfOpenAtMs(): number {
    return this.#openUntilMs < 0 ? Infinity : this.#openUntilMs;
  }
}
