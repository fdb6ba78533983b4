import type { Avoidance } from "./avoidance.ts";
import { FailureStreaks } from "./failure-streaks.ts";
import type { Lanes } from "./lanes.ts";
import { OutlierDetector, type OutlierListener, type OutlierOptions } from "./outlier-detector.ts";
import { isResponse, type Result } from "./result.ts";

/**
 * The kind of an attempt decides which judges count its outcome. A request that has already failed
 * elsewhere may fail everywhere, so a retry says less about its endpoint than a first attempt.
 *
 * | kind            | avoidance | streaks | ejection |
 * | --------------- | --------- | ------- | -------- |
 * | `first`         | yes       | yes     | yes      |
 * | `retry`         | yes       | no      | yes      |
 * | `standby-retry` | yes       | no      | lenient  |
 * | `excused-retry` | no        | no      | lenient  |
 *
 * - `standby-retry`: a failed retry on the only standby endpoint. While idle, that endpoint sees
 *   only the retries of a broken route. If there are several, an ejection must still move the
 *   retries to another one.
 * - `excused-retry`: one of an endpoint's first `MAX_EXCUSES` failed retries since its last success,
 *   under a policy that avoids endpoints.
 *
 * Lenient ejection ignores the result `failure`, unless the user has set `outlierDetection`.
 */
type AttemptKind = "first" | "retry" | "standby-retry" | "excused-retry";

/** Limited, because a standby gets only retries and could otherwise never be found broken. */
const MAX_EXCUSES = 5;

interface HealthListener extends OutlierListener {
  /** Called when `hasFailureStreak` has changed for an endpoint. */
  readonly streaksChanged: () => void;
}

/**
 * Judges endpoints by the outcomes of their requests. Three judges can demote an endpoint:
 *
 * - Avoidance withholds it from the policy, except for trials, if it fails more than the others.
 * - A streak of failures marks it as failing, so that its lane may pass traffic to the next one.
 * - Ejection makes it unhealthy for a time.
 */
export class PassiveHealth {
  readonly #lanes: Lanes;
  readonly #avoidance: Avoidance | undefined;
  readonly #streaks: FailureStreaks | undefined;
  readonly #outliers: OutlierDetector | undefined;
  /** Whether the user has set `outlierDetection`. */
  readonly #isConfigured: boolean;
  /** The number of failed retries since the last success, by slot. */
  readonly #failedRetries: number[] = [];
  /**
   * Whether a pick has had an affinity, under a policy that avoids endpoints. Streaks then decide
   * when sessions leave an endpoint, so they are needed even without zones or priorities.
   */
  #hasSessions = false;

  constructor(
    options: OutlierOptions | false | undefined,
    lanes: Lanes,
    avoidance: Avoidance | undefined,
    listener: HealthListener,
    nowMs: number,
  ) {
    this.#lanes = lanes;
    this.#avoidance = avoidance;
    this.#isConfigured = options !== undefined;
    if (options === false) return;
    this.#outliers = new OutlierDetector(options ?? {}, listener, nowMs, avoidance);
    if (options?.maxEjectionPercent === 0) return;
    this.#streaks = new FailureStreaks(options ?? {}, avoidance, listener.streaksChanged, (slot) =>
      lanes.replaceable.has(slot),
    );
  }

  /** Whether an endpoint has lost the preference of its zone or priority. */
  readonly isFailing = (slot: number): boolean =>
    this.#lanes.hasPreference && this.hasFailureStreak(slot);

  hasFailureStreak(slot: number): boolean {
    return this.#streaks?.isFailing(slot) === true;
  }

  /** Returns -1 if the endpoint is not ejected. */
  ejectedUntilMs(slot: number): number {
    return this.#outliers?.ejectedUntilMs(slot) ?? -1;
  }

  /** Call it for each pick with an affinity, so that streaks are counted from then on. */
  sessionSeen(): void {
    this.#hasSessions = this.#avoidance !== undefined;
  }

  /** Whether sticky sessions should leave the endpoint. */
  losesSessions(slot: number): boolean {
    return this.#streaks?.losesSessions(slot) === true;
  }

  joined(slot: number): void {
    this.#failedRetries[slot] = 0;
    this.#avoidance?.joined(slot);
    this.#outliers?.joined(slot);
  }

  left(slot: number): void {
    this.#avoidance?.left(slot);
    this.#outliers?.left(slot);
    this.#streaks?.left(slot);
  }

  /** Readmits an ejected endpoint early, because an active health check succeeded. */
  checkedHealthy(slot: number): void {
    this.#outliers?.checkedHealthy(slot);
  }

  /** Ends the streaks and ejections that have expired. Returns the time at which more may be due. */
  wake(nowMs: number): number {
    this.#streaks?.expire(nowMs);
    if (this.#outliers === undefined) return Infinity;
    if (nowMs >= this.#outliers.nextTickMs) this.#outliers.tick(nowMs);
    return this.#outliers.nextTickMs;
  }

  /** Passes the outcome of a request to the judges that count it. See `BalancerCore.finish`. */
  finished(
    slot: number,
    nowMs: number,
    latencyMs: number,
    result: Result,
    startedAtMs: number,
    isRetry: boolean,
  ): void {
    if (result === "success") this.#failedRetries[slot] = 0;
    const kind = isRetry ? this.#classifyRetry(slot, result) : "first";
    if (kind !== "excused-retry") {
      this.#avoidance?.finished(slot, nowMs, latencyMs, result, startedAtMs);
    }
    if (kind === "first" && (this.#lanes.hasPreference || this.#hasSessions)) {
      this.#streaks?.finished(slot, nowMs, result, startedAtMs);
    }
    if (isResponse(result)) {
      this.#outliers?.succeeded(slot, startedAtMs);
    } else if (result === "failure") {
      const isLenient = kind === "standby-retry" || kind === "excused-retry";
      if (this.#isConfigured || !isLenient) this.#countFailure(slot, nowMs, latencyMs);
    } else if (result !== "cancelled") {
      const connectMs = result === "refused" ? latencyMs : 0;
      this.#outliers?.unavailable(slot, nowMs, connectMs, result === "unavailable");
    }
  }

  /** Also counts the retry toward `MAX_EXCUSES`, if it failed. */
  #classifyRetry(slot: number, result: Result): AttemptKind {
    // A refused connection cannot be the request's fault.
    if (result === "success" || result === "refused") return "retry";
    const failedRetries = ++this.#failedRetries[slot]!;
    if (this.#avoidance !== undefined && failedRetries <= MAX_EXCUSES) return "excused-retry";
    const standbys = this.#lanes.candidateGroups.slice(1).flat();
    return standbys.length === 1 && standbys[0] === slot ? "standby-retry" : "retry";
  }

  #countFailure(slot: number, nowMs: number, latencyMs: number): void {
    const outliers = this.#outliers;
    if (outliers === undefined) return;
    outliers.failed(slot, nowMs);
    // A failing endpoint that a standby can replace may be ejected beyond the usual limit.
    const { replaceable, isLastFailing } = this.#lanes;
    if (replaceable.has(slot)) outliers.replace(slot, nowMs, latencyMs, isLastFailing);
    if (this.#lanes.hasPreference) outliers.reconsider(this.isFailing, isLastFailing);
  }
}
