import type { CheckReport } from "../instance.ts";

/** The numbers of consecutive results that change a check to or from `critical`. */
export interface Thresholds {
  /**
   * Consecutive passing or warning results after which a critical check recovers.
   *
   * @default 1
   */
  readonly healthyThreshold?: number;
  /**
   * Consecutive failures after which a check becomes critical.
   *
   * @default 2
   */
  readonly unhealthyThreshold?: number;
}

/** Applies the thresholds to a check's results, so that an occasional failure is not critical. */
export class CheckResults {
  readonly #thresholds: Required<Thresholds>;
  #report: CheckReport = { health: "critical", note: "not checked yet" };
  #isFirst = true;
  /** The number of consecutive successes if positive, or of consecutive failures if negative. */
  #streak = 0;

  constructor(thresholds: Required<Thresholds>) {
    this.#thresholds = thresholds;
  }

  get report(): CheckReport {
    return this.#report;
  }

  /** Records a result. The first result applies regardless of the thresholds. */
  add(result: CheckReport): void {
    const { healthyThreshold, unhealthyThreshold } = this.#thresholds;
    const hasFailed = result.health === "critical";
    this.#streak = hasFailed ? Math.min(0, this.#streak) - 1 : Math.max(0, this.#streak) + 1;
    const isCritical = this.#report.health === "critical";
    const applies = hasFailed
      ? isCritical || -this.#streak >= unhealthyThreshold
      : !isCritical || this.#streak >= healthyThreshold;
    if (this.#isFirst || applies) this.#report = result;
    this.#isFirst = false;
  }
}
