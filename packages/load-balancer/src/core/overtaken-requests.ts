/** The requests in flight on an endpoint that started by a certain time. */
interface Cohort {
  untilMs: number;
  count: number;
}

/**
 * Counts one endpoint's requests in flight that a much later one has overtaken, such as long polls.
 * New requests evidently do not queue behind them. An endpoint that hangs overtakes nothing.
 *
 * Two cohorts replace a list of start times. For example, if "much later" is 50 ms, and three long
 * polls start at 0 ms:
 *
 * | event                                 | `#overtaken` | `#next`     |
 * | ------------------------------------- | ------------ | ----------- |
 * | a request from 5 to 10 ms succeeds    | 0            | 3, by 10 ms |
 * | a request from 30 to 35 ms succeeds   | 0            | 3, by 10 ms |
 * | a fourth poll starts at 40 ms         | 0            | 3, by 10 ms |
 * | a request from 70 to 75 ms succeeds   | 3, by 10 ms  | 4, by 75 ms |
 * | one of the first polls ends           | 2, by 10 ms  | 3, by 75 ms |
 */
export class OvertakenRequests {
  readonly #overtaken: Cohort = { untilMs: -Infinity, count: 0 };
  /** The requests that the next much later success overtakes. Includes `#overtaken`. */
  readonly #next: Cohort = { untilMs: -Infinity, count: 0 };

  get count(): number {
    return this.#overtaken.count;
  }

  finished(startedAtMs: number): void {
    if (startedAtMs <= this.#overtaken.untilMs && this.#overtaken.count > 0)
      this.#overtaken.count--;
    if (startedAtMs <= this.#next.untilMs && this.#next.count > 0) this.#next.count--;
  }

  /** Called after `finished`. The request overtakes those that started by `overtakesUntilMs`. */
  succeeded(overtakesUntilMs: number, nowMs: number, inFlight: number): void {
    const next = this.#next;
    if (overtakesUntilMs <= next.untilMs) return;
    this.#overtaken.untilMs = next.untilMs;
    this.#overtaken.count = next.count;
    next.untilMs = nowMs;
    next.count = inFlight;
  }
}
