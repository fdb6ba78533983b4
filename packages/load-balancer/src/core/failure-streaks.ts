import type { Avoidance } from "./avoidance.ts";
import {
  BASE_EJECTION_MS,
  BURST_MS,
  CHANCE_OF_STREAK,
  type OutlierOptions,
} from "./outlier-detector.ts";
import { isResponse, type Result } from "./result.ts";
import { SharedFailures } from "./shared-failures.ts";

/** Lower than for an ejection, because the endpoint stays in use, and one success undoes it. */
const MIN_STREAK = 3;
/** A 4xx status may be one user's, and must not move the other sessions of a quiet endpoint. */
const MIN_STREAK_OF_4XX = 15;
/** With up to this many streaks, each change of `isFailing` calls `onChange` immediately. */
const FEW_STREAKS = 10;

/** The consecutive failures of one endpoint. */
interface Streak {
  length: number;
  /** The start of its first request. */
  readonly sinceMs: number;
  lastAtMs: number;
  /** Whether `length` had reached `#limit()` at the latest failure of any endpoint. */
  isFailing: boolean;
  /**
   * Whether a request that started `BURST_MS` or more after `sinceMs` has failed too. A 4xx
   * response counts only in a streak that is already `MIN_STREAK_OF_4XX` long.
   */
  hasLasted: boolean;
  /** Whether another endpoint has served a request that started that late: no shared outage. */
  isOwn: boolean;
  /** Whether a standby seemed to work at its last failure. */
  hadStandby: boolean;
}

/**
 * Finds the endpoints that lose the preference of their zone or priority: those with consecutive
 * failures, alone or together, that a broken route does not explain.
 */
export class FailureStreaks {
  readonly #options: OutlierOptions;
  readonly #avoidance: Avoidance | undefined;
  readonly #onChange: () => void;
  /** Whether a failing endpoint's own or a later zone or priority has a working endpoint. */
  readonly #isReplaceable: (slot: number) => boolean;
  readonly #streaks = new Map<number, Streak>();
  /** Estimates the share of requests that would fail on any endpoint, as on a broken route. */
  readonly #shared = new SharedFailures();
  /**
   * The failures since the last success on any endpoint. Once they reach the limit together, every
   * streak counts as at least that long.
   */
  #jointLength = 0;
  /** When the latest successful request started. */
  #lastServedMs = -Infinity;
  /**
   * The changes of `isFailing` since the last call of `onChange`, plus the failures since the first
   * of them. Counting the failures makes a batch fill up even if nothing else changes.
   */
  #unannounced = 0;

  constructor(
    options: OutlierOptions,
    avoidance: Avoidance | undefined,
    onChange: () => void,
    isReplaceable: (slot: number) => boolean,
  ) {
    this.#isReplaceable = isReplaceable;
    this.#options = options;
    this.#avoidance = avoidance;
    this.#onChange = onChange;
  }

  isFailing(slot: number): boolean {
    return this.#streaks.get(slot)?.isFailing === true;
  }

  /**
   * Whether sticky sessions should leave the endpoint. It must be failing and avoided, and neither
   * a brief burst of errors nor an outage of all endpoints may explain that.
   */
  losesSessions(slot: number): boolean {
    const streak = this.#streaks.get(slot);
    if (!streak?.isFailing || !streak.hasLasted || !this.#isAvoided(slot)) return false;
    // An idle standby cannot show that it serves until some sessions try it.
    return streak.isOwn || (streak.hadStandby && this.#isReplaceable(slot));
  }

  /** Records the outcome of a first attempt. Unavailability is left to ejection. */
  finished(slot: number, nowMs: number, result: Result, startedAtMs: number): void {
    // Only a comparison with the other endpoints shows whether these are the endpoint's fault.
    const isAmbiguous = result === "rejected" || result === "cancelled";
    if (result === "failure" || result === "throttled" || (isAmbiguous && this.#isAvoided(slot))) {
      this.#failed(slot, nowMs, startedAtMs, isResponse(result));
    } else if (result === "success" || result === "rejected") {
      // Where 404 is a common response, a streak of them proves little.
      this.#shared.record(slot, result === "rejected");
      this.#jointLength = 0;
      if (result === "success") this.#lastServedMs = Math.max(this.#lastServedMs, startedAtMs);
      this.#end(slot);
    }
  }

  /**
   * Ends the streak of a failing endpoint after `baseEjectionMs` without a failure, because the
   * policy may never pick it again, so no success would end it. An avoided endpoint keeps its
   * streak, because it is sure to get trial requests.
   */
  expire(nowMs: number): void {
    const { baseEjectionMs = BASE_EJECTION_MS } = this.#options;
    for (const [slot, { isFailing, lastAtMs }] of this.#streaks) {
      if (isFailing && nowMs - lastAtMs >= baseEjectionMs && !this.#isAvoided(slot))
        this.#end(slot);
    }
    this.#announce(1);
  }

  left(slot: number): void {
    this.#shared.left(slot);
    this.#end(slot);
  }

  #failed(slot: number, nowMs: number, startedAtMs: number, is4xx: boolean): void {
    const own = this.#streaks.get(slot) ?? {
      length: 0,
      sinceMs: startedAtMs,
      lastAtMs: nowMs,
      isFailing: false,
      hasLasted: false,
      isOwn: false,
      hadStandby: false,
    };
    own.hasLasted ||=
      startedAtMs - own.sinceMs >= BURST_MS && (!is4xx || own.length >= MIN_STREAK_OF_4XX);
    own.hadStandby = this.#isReplaceable(slot);
    own.isOwn ||= this.#lastServedMs - own.sinceMs >= BURST_MS;
    this.#streaks.set(slot, own);
    this.#shared.record(slot, true);
    own.length++;
    own.lastAtMs = nowMs;
    this.#jointLength++;
    if (this.#unannounced > 0) this.#unannounced++;
    const limit = this.#limit();
    // All streaks are judged again, because the limit moves: the first failures of a broken route
    // arrive before the estimated rate reflects them.
    for (const streak of this.#streaks.values()) {
      if (this.#jointLength >= limit) streak.length = Math.max(streak.length, this.#jointLength);
      const isFailing = streak.length >= limit;
      if (isFailing !== streak.isFailing) this.#unannounced++;
      streak.isFailing = isFailing;
    }
    this.#announce();
  }

  /** Each announcement rebuilds the lanes and their hash tables, so a wide outage is batched. */
  #announce(batch: number = this.#streaks.size - FEW_STREAKS): void {
    if (this.#unannounced === 0 || this.#unannounced < batch) return;
    this.#unannounced = 0;
    this.#onChange();
  }

  /** The shortest streak that chance does not explain: `rate ** length <= CHANCE_OF_STREAK`. */
  #limit(): number {
    const { consecutiveErrors = MIN_STREAK } = this.#options;
    // No endpoint is left out, because a single primary has no others to compare with.
    const rate = this.#shared.rateWithout(-1);
    return Math.max(consecutiveErrors, Math.log(CHANCE_OF_STREAK) / Math.log(rate));
  }

  #isAvoided(slot: number): boolean {
    return this.#avoidance?.reasonFor(slot) !== undefined;
  }

  #end(slot: number): void {
    if (this.isFailing(slot)) this.#unannounced++;
    this.#streaks.delete(slot);
    this.#announce();
  }
}
