import type { Avoidance } from "./avoidance.ts";
import { SharedFailures } from "./shared-failures.ts";
import { successRateThreshold } from "./success-rate.ts";

/**
 * Options for passive health checking: when an endpoint is ejected, and for how long. The names and
 * defaults are Envoy's, except for the handling of unavailable endpoints.
 */
export interface OutlierOptions {
  /**
   * Number of consecutive failures that ejects an endpoint. At least 1. Unless you set this option
   * or `maxEjectionPercent`, it takes more while the others fail so often that chance explains them.
   *
   * @default 5
   */
  readonly consecutiveErrors?: number;
  /** Interval over which success rates are measured and evaluated, in ms. @default 10000 */
  readonly intervalMs?: number;
  /** Ejection time in ms, multiplied by the number of consecutive ejections. @default 30000 */
  readonly baseEjectionMs?: number;
  /**
   * Replaces `baseEjectionMs` for an endpoint that refuses or resets connections or responds with
   * 503, as a restarting server does. If connecting took long to fail, ten times that duration is
   * used instead, up to `baseEjectionMs`.
   *
   * @default `baseEjectionMs` if that is set, otherwise 1000
   */
  readonly unavailableEjectionMs?: number;
  /**
   * No further endpoint is ejected once this percentage is ejected. 0 disables ejection. If you set
   * this option, it also limits the ejection of unavailable endpoints, and consecutive errors
   * eject an endpoint even while all the others are failing too.
   *
   * @default 10, with no limit on unavailable endpoints, or on up to 16 that a standby replaces
   */
  readonly maxEjectionPercent?: number;
}

/** Receives ejections and readmissions. */
export interface OutlierListener {
  ejected(slot: number, untilMs: number, reason: string): void;
  readmitted(slot: number, reason: string): void;
}

interface Tally {
  consecutiveErrors: number;
  /** The time of the first of the consecutive errors. */
  failingSinceMs: number;
  failedAtMs: number;
  successes: number;
  requests: number;
  /** Multiplier of `baseEjectionMs`. Decreases by one after each interval in service. */
  ejections: number;
  /** Multiplier of `unavailableEjectionMs`. A success resets it to 0. */
  unavailableEjections: number;
  ejectedAtMs: number;
  /** -1 while the endpoint is in service. */
  ejectedUntilMs: number;
  /** Whether the endpoint is ejected and counts toward `maxEjectionPercent`. */
  countsTowardLimit: boolean;
  /** Whether `replace` ejected it while the standbys worked. It is readmitted if they fail. */
  isReplaced?: boolean;
}

const CONSECUTIVE_ERRORS = 5;
export const BASE_EJECTION_MS = 30_000;
const UNAVAILABLE_EJECTION_MS = 1_000;
/** Repeated ejections grow up to this time, unless the first one is already longer. */
const MAX_EJECTION_MS = 300_000;
/** Success rates are compared if this many endpoints had `MIN_RATED_REQUESTS` in an interval. */
const MIN_RATED_ENDPOINTS = 5;
const MIN_RATED_REQUESTS = 100;
/** Testing a host that drops packets costs a connect timeout, so it stays ejected longer. */
const CONNECT_TIME_FACTOR = 10;
/** Errors on several endpoints within this time may be one burst of bad requests. */
export const BURST_MS = 1_000;
/** By chance, failures rarely exceed their expected number by this many deviations plus the slack. */
const CHANCE_DEVIATIONS = 4;
const CHANCE_SLACK = 5;
/** Consecutive errors count as chance if they are likelier than this at the others' error rate. */
export const CHANCE_OF_STREAK = 1e-6;

/**
 * Ejects endpoints based on the outcomes of requests. The caller passes the current time.
 *
 * Errors such as status 500 may be caused by the requests, so only a small share of the endpoints
 * is ejected for them, and for a long time. An unavailable endpoint is usually restarting. Any
 * number of those is ejected, but briefly, because a deployment soon needs them again.
 */
export class OutlierDetector {
  readonly #options: OutlierOptions;
  readonly #listener: OutlierListener;
  readonly #tallies = new Map<number, Tally>();
  readonly #shared = new SharedFailures();
  readonly #intervalMs: number;
  readonly #avoidance: Avoidance | undefined;
  #countedEjections = 0;
  /** When the latest successful request started. */
  #lastServedMs = -Infinity;
  #intervalEndsMs: number;

  /** @param avoidance If given, it steers requests off failing endpoints, so ejection can wait. */
  constructor(
    options: OutlierOptions,
    listener: OutlierListener,
    nowMs: number,
    avoidance?: Avoidance,
  ) {
    this.#avoidance = avoidance;
    this.#options = options;
    this.#listener = listener;
    this.#intervalMs = options.intervalMs ?? 10_000;
    this.#intervalEndsMs = nowMs + this.#intervalMs;
  }

  /** The next time at which `tick` has work to do. */
  get nextTickMs(): number {
    let next = this.#intervalEndsMs;
    for (const { ejectedUntilMs } of this.#tallies.values()) {
      if (ejectedUntilMs >= 0 && ejectedUntilMs < next) next = ejectedUntilMs;
    }
    return next;
  }

  /** Returns -1 if the endpoint is in service. */
  ejectedUntilMs(slot: number): number {
    return this.#tallies.get(slot)?.ejectedUntilMs ?? -1;
  }

  joined(slot: number): void {
    this.#tallies.set(slot, {
      consecutiveErrors: 0,
      failingSinceMs: -Infinity,
      failedAtMs: -Infinity,
      successes: 0,
      requests: 0,
      ejections: 0,
      unavailableEjections: 0,
      ejectedAtMs: -1,
      ejectedUntilMs: -1,
      countsTowardLimit: false,
    });
  }

  left(slot: number): void {
    if (this.#tallies.get(slot)?.countsTowardLimit) this.#countedEjections--;
    this.#tallies.delete(slot);
    this.#shared.left(slot);
  }

  /**
   * Records a success. It readmits an ejected endpoint if the request started after the ejection.
   * An older request proves nothing: a server that shuts down still finishes its requests.
   */
  succeeded(slot: number, startedAtMs: number): void {
    const tally = this.#tallies.get(slot);
    if (tally === undefined) return;
    if (tally.ejectedUntilMs >= 0) {
      if (startedAtMs < tally.ejectedAtMs) return;
      this.#readmit(slot, tally, "a request succeeded");
    }
    tally.requests++;
    tally.successes++;
    this.#lastServedMs = Math.max(this.#lastServedMs, startedAtMs);
    this.#shared.record(slot, false);
    tally.consecutiveErrors = 0;
    tally.unavailableEjections = 0;
  }

  /** Records a failure other than unavailability. */
  failed(slot: number, nowMs: number): void {
    const tally = this.#tallies.get(slot);
    if (tally === undefined) return;
    const mayWait = this.#options.maxEjectionPercent === undefined;
    const isDue = this.#countError(slot, tally, nowMs);
    if (mayWait && this.#mayBeBurst(tally, nowMs)) {
      // The errors of a burst count as one.
      tally.consecutiveErrors = 1;
      return;
    }
    if (!isDue || (mayWait && this.#areAllFailing()) || this.#mayBeChance(slot, tally)) return;
    this.#ejectOutlier(slot, tally, nowMs, `${tally.consecutiveErrors} consecutive errors`);
  }

  /**
   * Call it after `failed` for an endpoint that a standby (of a less preferred zone or priority)
   * can replace. If another endpoint still serves requests `BURST_MS` after its failures began,
   * they are not shared. It is then ejected past the limit, as briefly as an unavailable one.
   */
  replace(slot: number, nowMs: number, latencyMs: number, standbysFail: boolean): void {
    const { maxEjectionPercent, unavailableEjectionMs = UNAVAILABLE_EJECTION_MS } = this.#options;
    const tally = this.#tallies.get(slot);
    if (!tally || tally.ejectedUntilMs >= 0 || this.#avoidance || maxEjectionPercent !== undefined)
      return;
    // A request from before the last ejection says nothing new.
    if (nowMs - latencyMs <= tally.ejectedAtMs) return;
    const isRepeat = tally.unavailableEjections > 0;
    const hasLasted = this.#lastServedMs - tally.failingSinceMs >= BURST_MS;
    if (!this.#isAtLimit() || !(isRepeat || hasLasted)) return;
    // Only a repeat scales with latency: the first timeouts may report a stall that is over.
    const { baseEjectionMs = BASE_EJECTION_MS } = this.#options;
    const costMs = isRepeat ? Math.min(baseEjectionMs, CONNECT_TIME_FACTOR * latencyMs) : 0;
    const baseMs = Math.max(unavailableEjectionMs, costMs);
    const durationMs = Math.min(
      baseMs * ++tally.unavailableEjections,
      Math.max(baseMs, MAX_EJECTION_MS),
    );
    tally.isReplaced = !standbysFail;
    this.#eject(slot, tally, nowMs, durationMs, "it keeps failing, and a standby replaces it");
  }

  /**
   * Records a refused or reset connection, or a 503. An endpoint that has had no success since its
   * last such ejection is ejected again on the first failure.
   *
   * @param connectMs How long connecting took to fail, or 0 if the connection was established.
   * @param hasResponded Whether it is a 503, which may be limited to one route.
   */
  unavailable(slot: number, nowMs: number, connectMs: number, hasResponded = false): void {
    const tally = this.#tallies.get(slot);
    if (tally === undefined) return;
    const isRepeat = tally.unavailableEjections > 0;
    if ((!this.#countError(slot, tally, nowMs) && !isRepeat) || tally.ejectedUntilMs >= 0) return;
    if (hasResponded && !isRepeat && this.#mayBeChance(slot, tally)) return;
    const { baseEjectionMs, unavailableEjectionMs, maxEjectionPercent } = this.#options;
    const isLimited = maxEjectionPercent !== undefined;
    if (isLimited && this.#isAtLimit()) return;
    const baseMs = Math.max(
      unavailableEjectionMs ?? baseEjectionMs ?? UNAVAILABLE_EJECTION_MS,
      Math.min(baseEjectionMs ?? BASE_EJECTION_MS, CONNECT_TIME_FACTOR * connectMs),
    );
    const durationMs = Math.min(
      baseMs * ++tally.unavailableEjections,
      Math.max(baseMs, MAX_EJECTION_MS),
    );
    const reason = isRepeat ? "still unavailable" : `${tally.consecutiveErrors} consecutive errors`;
    tally.countsTowardLimit = isLimited;
    this.#eject(slot, tally, nowMs, durationMs, reason);
  }

  /**
   * Ends the ejections that chance explains by now. An idle standby shows that it has the same
   * errors only after it has taken over. If the standbys fail, it also ends those of `replace`.
   */
  reconsider(isFailing: (slot: number) => boolean, standbysFail: boolean): void {
    for (const [slot, tally] of this.#tallies) {
      if (tally.isReplaced && standbysFail) this.#readmit(slot, tally, "its standbys fail too");
      const isForStreak = tally.countsTowardLimit && tally.consecutiveErrors >= CONSECUTIVE_ERRORS;
      if (isForStreak && !isFailing(slot) && this.#mayBeChance(slot, tally))
        this.#readmit(slot, tally, "the other endpoints have the same errors");
    }
  }

  /** Readmits an ejected endpoint early, because an active health check succeeded. */
  checkedHealthy(slot: number): void {
    const tally = this.#tallies.get(slot);
    if (tally === undefined || tally.ejectedUntilMs < 0) return;
    this.#readmit(slot, tally, "a health check succeeded");
  }

  /** Ends expired ejections and, at the end of an interval, evaluates the success rates. */
  tick(nowMs: number): void {
    for (const [slot, tally] of this.#tallies) {
      if (tally.ejectedUntilMs < 0 || nowMs < tally.ejectedUntilMs) continue;
      this.#readmit(slot, tally, "the ejection expired");
    }
    if (nowMs < this.#intervalEndsMs) return;
    this.#intervalEndsMs = nowMs + this.#intervalMs;
    this.#ejectBySuccessRate(nowMs);
    for (const tally of this.#tallies.values()) {
      if (tally.ejectedUntilMs < 0 && tally.ejections > 0) tally.ejections--;
      tally.successes = 0;
      tally.requests = 0;
    }
  }

  /** Returns whether the endpoint has reached `consecutiveErrors`. */
  #countError(slot: number, tally: Tally, nowMs: number): boolean {
    this.#shared.record(slot, true);
    tally.requests++;
    tally.failedAtMs = nowMs;
    if (tally.consecutiveErrors === 0) tally.failingSinceMs = nowMs;
    return ++tally.consecutiveErrors >= (this.#options.consecutiveErrors ?? CONSECUTIVE_ERRORS);
  }

  /**
   * An avoided endpoint counts as failing. If all are, the cause may be shared, and an ejection
   * would only remove capacity for the recovery.
   */
  #areAllFailing(): boolean {
    for (const [slot, { consecutiveErrors }] of this.#tallies) {
      if (consecutiveErrors === 0 && !this.#avoidance?.reasonFor(slot)) return false;
    }
    return this.#tallies.size > 1;
  }

  /** Whether the errors that the others have too explain an endpoint's consecutive errors. */
  #mayBeChance(slot: number, tally: Tally): boolean {
    const { consecutiveErrors, maxEjectionPercent } = this.#options;
    if (consecutiveErrors !== undefined || maxEjectionPercent !== undefined) return false;
    return this.#shared.rateWithout(slot) ** tally.consecutiveErrors > CHANCE_OF_STREAK;
  }

  /** Whether the endpoint has only just begun to fail, and another has failed at the same time. */
  #mayBeBurst(own: Tally, nowMs: number): boolean {
    if (!this.#avoidance || nowMs - own.failingSinceMs >= BURST_MS) return false;
    for (const other of this.#tallies.values()) {
      if (other !== own && nowMs - other.failedAtMs < BURST_MS) return true;
    }
    return false;
  }

  #ejectBySuccessRate(nowMs: number): void {
    const counted = [...this.#tallies].filter(
      ([, tally]) => tally.ejectedUntilMs < 0 && tally.requests >= MIN_RATED_REQUESTS,
    );
    if (counted.length < MIN_RATED_ENDPOINTS) return;
    const rates = counted.map(([, tally]) => (100 * tally.successes) / tally.requests);
    const { mean, threshold } = successRateThreshold(rates);
    for (const [at, [slot, tally]] of counted.entries()) {
      const rate = rates[at] as number;
      // Among many equal endpoints, one is usually below the threshold by chance.
      const expected = tally.requests * (1 - mean / 100);
      const byChance = expected + CHANCE_DEVIATIONS * Math.sqrt(expected) + CHANCE_SLACK;
      if (tally.requests - tally.successes <= byChance) continue;
      const reason = `success rate ${rate.toFixed(1)} % below ${threshold.toFixed(1)} %`;
      if (rate < threshold) this.#ejectOutlier(slot, tally, nowMs, reason);
    }
  }

  #isAtLimit(): boolean {
    const { maxEjectionPercent = 10 } = this.#options;
    return (100 * this.#countedEjections) / this.#tallies.size >= maxEjectionPercent;
  }

  #ejectOutlier(slot: number, tally: Tally, nowMs: number, reason: string): void {
    if (tally.ejectedUntilMs >= 0 || this.#isAtLimit()) return;
    const { baseEjectionMs = BASE_EJECTION_MS } = this.#options;
    const longestMs = Math.max(baseEjectionMs, MAX_EJECTION_MS);
    if (baseEjectionMs * tally.ejections < longestMs) tally.ejections++;
    tally.countsTowardLimit = true;
    this.#eject(slot, tally, nowMs, Math.min(baseEjectionMs * tally.ejections, longestMs), reason);
  }

  #eject(slot: number, tally: Tally, nowMs: number, durationMs: number, reason: string): void {
    tally.ejectedAtMs = nowMs;
    tally.ejectedUntilMs = nowMs + durationMs;
    if (tally.countsTowardLimit) this.#countedEjections++;
    this.#listener.ejected(slot, tally.ejectedUntilMs, reason);
  }

  #readmit(slot: number, tally: Tally, reason: string): void {
    if (tally.countsTowardLimit) this.#countedEjections--;
    tally.countsTowardLimit = false;
    tally.isReplaced = false;
    tally.ejectedUntilMs = -1;
    tally.consecutiveErrors = 0;
    tally.successes = 0;
    tally.requests = 0;
    this.#listener.readmitted(slot, reason);
  }
}
