import { type Clock, withTimeout, type Random, type Timer } from "@quorate/runtime";
import { consumeStatus, isResponse } from "@quorate/runtime/internal";
import { describeValue, messageOf } from "@quorate/runtime/options/internal";
import { CheckResults, type Thresholds } from "../core/check-results.ts";
import { type CheckReport, checkReport } from "../instance.ts";

/** A health check that runs periodically inside the registered process. */
export interface Check extends Thresholds {
  /**
   * Resolve with nothing or `true` for `passing`, and with `{ warning }` for `warning`. Resolve with
   * `false` or throw for `critical`. A `Response` passes if its status is 2xx. At the timeout,
   * `signal` aborts and the check fails, even if it is still running.
   */
  readonly check: (
    signal: AbortSignal,
  ) => Promise<{ readonly warning: string } | Pick<Response, "ok" | "status"> | boolean | void>;
  /**
   * Delay between the end of one run and the start of the next, in ms, with ±10% jitter.
   *
   * @default 10_000
   */
  readonly intervalMs?: number;
  /**
   * Timeout for one run, in ms.
   *
   * @default 5_000
   */
  readonly timeoutMs?: number;
}

/** Runs one check periodically. */
export class RunningCheck {
  readonly #check: Check;
  readonly #clock: Clock;
  readonly #random: Random;
  readonly #onResult: () => void;
  readonly #results: CheckResults;
  #currentRun: AbortController | undefined;
  #timer: Timer | undefined;
  #isStopped = false;

  constructor(check: Check, clock: Clock, random: Random, onResult: () => void) {
    const { healthyThreshold = 1, unhealthyThreshold = 2 } = check;
    this.#check = check;
    this.#clock = clock;
    this.#random = random;
    this.#onResult = onResult;
    this.#results = new CheckResults({ healthyThreshold, unhealthyThreshold });
  }

  get report(): CheckReport {
    return this.#results.report;
  }

  /** Runs the check once and schedules the next run. Never rejects. */
  async run(): Promise<void> {
    const result = await this.#runOnce();
    if (this.#isStopped) return;
    this.#results.add(result);
    this.#onResult();
    const { intervalMs = 10_000 } = this.#check;
    const delayMs = intervalMs * (0.9 + 0.2 * this.#random.next());
    this.#timer = this.#clock.setTimer(delayMs, () => void this.run());
  }

  stop(): void {
    this.#isStopped = true;
    this.#timer?.cancel();
    this.#currentRun?.abort(new Error("the registration has ended"));
  }

  async #runOnce(): Promise<CheckReport> {
    const { check, timeoutMs = 5_000 } = this.#check;
    const run = new AbortController();
    this.#currentRun = run;
    try {
      return toReport(
        await withTimeout(this.#clock, timeoutMs, run, async (signal) => check(signal)),
      );
    } catch (error) {
      const hasMessage = error instanceof Error || typeof error === "string";
      return checkReport("critical", hasMessage ? messageOf(error) : `threw ${messageOf(error)}`);
    } finally {
      this.#currentRun = undefined;
    }
  }
}

/** Checks written in JavaScript may return anything. */
function toReport(result: unknown): CheckReport {
  if (result === false) return checkReport("critical", "the check returned false");
  if (!result || result === true) return checkReport("passing", "");
  if (isResponse(result)) {
    const failure = consumeStatus(result);
    return checkReport(failure ? "critical" : "passing", failure ?? "");
  }
  const { warning } = result as { readonly warning?: unknown };
  if (typeof warning === "string") return checkReport("warning", warning);
  const note = `the check must return nothing, a boolean, a Response or { warning }, not ${describeValue(result)}`;
  return checkReport("critical", note);
}
