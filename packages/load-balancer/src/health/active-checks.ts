import { type Clock, withTimeout, type Random, type Timer } from "@quorate/runtime";
import { consumeStatus, isResponse } from "@quorate/runtime/internal";
import { messageOf } from "@quorate/runtime/options/internal";
import { outsideTraces } from "@quorate/runtime/tracing/internal";
import type { Endpoint } from "../endpoint.ts";
import type { HealthCheckOptions } from "./health-check.ts";

/** Up to this fraction is added to each interval, so that clients do not check at the same time. */
const JITTER = 0.2;

interface Checked {
  /** The endpoint from the latest snapshot. Its address may change while its ID stays. */
  endpoint: Endpoint;
  /** Aborts the check in flight, if there is one. */
  running: AbortController | undefined;
  timer: Timer | undefined;
  /** Number of consecutive results: positive for successes, negative for failures. */
  streak: number;
}

/** Called after each check once a threshold is reached, even if the verdict is unchanged. */
export type Verdict = (endpoint: Endpoint, healthy: boolean, reason: string) => void;

/**
 * Checks each endpoint on its own schedule. The first check runs within one interval. Each later
 * interval starts when the previous check finishes or times out.
 */
export class ActiveChecks {
  readonly #options: Required<HealthCheckOptions>;
  readonly #clock: Clock;
  readonly #random: Random;
  readonly #onVerdict: Verdict;
  readonly #checked = new Map<string, Checked>();
  /** Whether the wait for the next check keeps the process alive. */
  keepsAlive = true;

  constructor(options: HealthCheckOptions, clock: Clock, random: Random, verdict: Verdict) {
    this.#options = {
      check: options.check,
      intervalMs: options.intervalMs ?? 5_000,
      timeoutMs: options.timeoutMs ?? 1_000,
      unhealthyThreshold: options.unhealthyThreshold ?? 3,
      healthyThreshold: options.healthyThreshold ?? 2,
    };
    this.#clock = clock;
    this.#random = random;
    this.#onVerdict = verdict;
  }

  /** Replaces the set of endpoints to check. */
  watch(endpoints: readonly Endpoint[]): void {
    const ids = new Set(endpoints.map(({ id }) => id));
    for (const [id, checked] of this.#checked) if (!ids.has(id)) this.#unwatch(id, checked);
    for (const endpoint of endpoints) {
      const known = this.#checked.get(endpoint.id);
      if (known !== undefined) {
        known.endpoint = endpoint;
        continue;
      }
      const checked: Checked = { endpoint, running: undefined, timer: undefined, streak: 0 };
      this.#checked.set(endpoint.id, checked);
      this.#schedule(checked, this.#random.next() * this.#options.intervalMs);
    }
  }

  stop(): void {
    this.watch([]);
  }

  #unwatch(id: string, checked: Checked): void {
    this.#checked.delete(id);
    checked.timer?.cancel();
    checked.running?.abort();
  }

  #schedule(checked: Checked, delayMs: number): void {
    checked.timer = this.#clock.setTimer(
      delayMs,
      () => void outsideTraces(() => this.#run(checked)),
    );
    checked.timer.setKeepsAlive?.(this.keepsAlive);
  }

  async #run(checked: Checked): Promise<void> {
    const { intervalMs } = this.#options;
    const error = await this.#check(checked);
    const isWatched = (): boolean => this.#checked.get(checked.endpoint.id) === checked;
    if (isWatched()) this.#count(checked, error);
    // The verdict's listeners may have removed the endpoint, or stopped the balancer.
    if (!isWatched()) return;
    this.#schedule(checked, intervalMs * (1 + JITTER * this.#random.next()));
  }

  /** Returns the error message, or `undefined` if the check succeeded. */
  async #check(checked: Checked): Promise<string | undefined> {
    const { check, timeoutMs } = this.#options;
    checked.running = new AbortController();
    try {
      const result: unknown = await withTimeout(this.#clock, timeoutMs, checked.running, (signal) =>
        check(checked.endpoint, signal),
      );
      if (typeof result === "function") {
        return "the check returned a function; pass httpCheck() or tcpCheck() with the parentheses";
      }
      if (isResponse(result)) return consumeStatus(result);
      return result === false ? "the check returned false" : undefined;
    } catch (error) {
      return messageOf(error);
    } finally {
      checked.running = undefined;
    }
  }

  #count(checked: Checked, error: string | undefined): void {
    const { unhealthyThreshold, healthyThreshold } = this.#options;
    if (error === undefined) {
      checked.streak = Math.max(0, checked.streak) + 1;
      if (checked.streak >= healthyThreshold) {
        this.#onVerdict(checked.endpoint, true, `${checked.streak} checks succeeded`);
      }
    } else {
      checked.streak = Math.min(0, checked.streak) - 1;
      if (-checked.streak >= unhealthyThreshold) {
        const reason = `${-checked.streak} checks failed, the last one: ${error}`;
        this.#onVerdict(checked.endpoint, false, reason);
      }
    }
  }
}
