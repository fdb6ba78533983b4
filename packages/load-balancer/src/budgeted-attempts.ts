import { backoffBoundMs } from "@quorate/runtime/internal";
import type { Clock, Random } from "@quorate/runtime";
import type { AttemptControl } from "./attempt-control.ts";
import type { BalancerCore } from "./core/balancer-core.ts";
import { isResponse, type Result } from "./core/result.ts";
import { RetryBudget } from "./core/retry-budget.ts";
import { Durations } from "./durations.ts";
import { OpenPick } from "./open-pick.ts";
import type { CheckedOptions, HedgeOptions } from "./options.ts";
import type { Pick } from "./pick.ts";

const DEFAULT_MAX_ATTEMPTS = 3;
const DEFAULT_MAX_FAILOVERS = 32;
const DEFAULT_BACKOFF_MS = 25;
/** Upper limit of the exponential growth. A larger `backoffMs` is used as is. */
const MAX_BACKOFF_MS = 60_000;
/** The resets of one endpoint are treated as a crash at most once per this interval. */
const CRASH_INTERVAL_MS = 10_000;
/** Number of latency samples that hedging needs. */
const MIN_HEDGE_SAMPLES = 20;
const MIN_HEDGE_DELAY_MS = 1;
/** The samples are discarded at this count, so that the percentile follows recent latency. */
const MAX_HEDGE_SAMPLES = 10_000;

/**
 * Decides on retries, failovers and hedges for one balancer.
 *
 * The budget exists to protect overloaded servers, so two kinds of failover are exempt from it. A
 * refused connection put no load on a server. A crash resets all requests in flight on one server,
 * which can be more than the budget holds, but is a single event. During an outage, failovers
 * cannot help, so nothing is exempt.
 */
export class BudgetedAttempts implements AttemptControl {
  readonly counts = { retries: 0, hedges: 0, hedgeWins: 0, budgetExhausted: 0 };
  readonly #core: BalancerCore;
  readonly #clock: Clock;
  readonly #random: Random;
  readonly #budget: RetryBudget;
  readonly #maxAttempts: number;
  readonly #maxFailovers: number;
  readonly #backoffMs: number;
  readonly #hedge: HedgeOptions | undefined;
  readonly #latencies = new Durations();
  /** By slot: the time of the last reset that was treated as a crash. */
  readonly #crashedAtMs: (number | undefined)[] = [];
  /** Requests that are not yet in the budget. Adding them at the next pick saves a clock read. */
  #newRequests = 0;
  /** True from when a request runs out of endpoints to fail over to, until the next success. */
  #isOutage = false;

  constructor(options: CheckedOptions, core: BalancerCore, clock: Clock, random: Random) {
    const { maxAttempts, maxFailovers, backoffMs, budget } = options.retry ?? {};
    this.#core = core;
    this.#clock = clock;
    this.#random = random;
    this.#budget = new RetryBudget(budget);
    this.#maxAttempts = maxAttempts ?? DEFAULT_MAX_ATTEMPTS;
    this.#maxFailovers = maxFailovers ?? (maxAttempts === undefined ? DEFAULT_MAX_FAILOVERS : 0);
    this.#backoffMs = backoffMs ?? DEFAULT_BACKOFF_MS;
    this.#hedge = options.hedge;
  }

  begin(): void {
    this.#newRequests++;
  }

  failover(failed: Pick, tried: ReadonlySet<string>, number: number): boolean {
    if (!(failed instanceof OpenPick)) return false;
    if (failed.result !== "refused" && failed.result !== "reset") return false;
    const nowMs = this.#clock.now();
    // A second round is allowed, because an endpoint may have restarted since it was tried.
    const hasTarget =
      (tried.size > 1 && number < 2 * tried.size) || this.#core.hasUntried(nowMs, tried);
    if (number > this.#maxFailovers || !hasTarget) {
      this.#isOutage = true;
      return false;
    }
    const isExempt =
      !this.#isOutage && (failed.result === "refused" || this.#wasLostInCrash(failed, nowMs));
    if (!isExempt && !this.#budget.withdraw(nowMs)) return false;
    this.counts.retries++;
    return true;
  }

  /** The first retry is immediate, as it goes to another endpoint. Later ones use full jitter. */
  retry(number: number): number | undefined {
    if (!this.#withdraw(number)) return undefined;
    this.counts.retries++;
    if (number === 2) return 0;
    const limitMs = Math.max(this.#backoffMs, MAX_BACKOFF_MS);
    return this.#random.next() * backoffBoundMs(this.#backoffMs, number - 3, limitMs);
  }

  /**
   * Whether a request that a healthy endpoint rejected may go to one that it has not tried. This is
   * exempt from the budget: the endpoint is never ejected, so its whole share can need a retry.
   */
  retryElsewhere(tried: ReadonlySet<string>, number: number): boolean {
    if (number > this.#maxAttempts || !this.#core.hasUntried(this.#clock.now(), tried))
      return false;
    this.counts.retries++;
    return true;
  }

  hedgeDelayMs(): number | undefined {
    if (this.#hedge === undefined || this.#latencies.count < MIN_HEDGE_SAMPLES) return undefined;
    const { percentile = 95 } = this.#hedge;
    return Math.max(MIN_HEDGE_DELAY_MS, this.#latencies.percentileMs(percentile));
  }

  /** A request is hedged at most once, and not after it has been retried. */
  hedge(number: number): boolean {
    if (number > 2 || !this.#withdraw(number)) return false;
    this.counts.hedges++;
    return true;
  }

  hedgeWon(): void {
    this.counts.hedgeWins++;
  }

  /** Called by the balancer at each pick. */
  picked(nowMs: number): void {
    for (; this.#newRequests > 0; this.#newRequests--) this.#budget.request(nowMs);
  }

  /** Called by the balancer when a pick is done. `responseMs` is -1 if there is no sample. */
  finished(result: Result, responseMs: number): void {
    if (isResponse(result)) this.#isOutage = false;
    if (responseMs < 0 || this.#hedge === undefined) return;
    if (this.#latencies.count >= MAX_HEDGE_SAMPLES) this.#latencies.clear();
    this.#latencies.record(responseMs);
  }

  /** The first reset in an interval marks a crash, which explains the requests started by then. */
  #wasLostInCrash({ slot, startedAtMs }: OpenPick, nowMs: number): boolean {
    let crashedAtMs = this.#crashedAtMs[slot];
    if (crashedAtMs === undefined || nowMs - crashedAtMs > CRASH_INTERVAL_MS) {
      crashedAtMs = nowMs;
      this.#crashedAtMs[slot] = nowMs;
    }
    return startedAtMs <= crashedAtMs;
  }

  #withdraw(number: number): boolean {
    if (number > this.#maxAttempts) return false;
    const allowed = this.#budget.withdraw(this.#clock.now());
    if (!allowed) this.counts.budgetExhausted++;
    return allowed;
  }
}
