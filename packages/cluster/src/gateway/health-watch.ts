import { type Clock, pause, systemClock } from "@quorate/runtime";
import { type Alert, AlertRules } from "./core/alert-rules.ts";
import type { EventLog } from "./event-log.ts";
import { type ClusterHealth, type HealthLimits, healthRules } from "./health-rules.ts";
import type { Log } from "../supervisor/log.ts";
import { createWebhook, type Webhook } from "./webhook.ts";

/**
 * Of whose health people are to be told, and how.
 *
 * @internal
 */
export interface HealthWatchOptions {
  /** How the cluster is at this moment. What it rejects with is logged, and the next look is the next chance. */
  readonly look: () => Promise<ClusterHealth>;
  readonly limits?: HealthLimits;
  /** Gets a line for each alert that begins, and one for its end; `onEvent` hands them on to a log. */
  readonly events: Pick<EventLog, "add">;
  /** Told of what could not be seen, or delivered. */
  readonly log?: Pick<Log, "warn">;
  /** The address that changes are posted to. */
  readonly webhook?: string;
}

/** Shorter than any rule waits. */
const LOOK_EVERY_MS = 2_000;

/**
 * Looks at a cluster every two seconds, and tells of alerts by the rules for any cluster.
 *
 * @internal
 */
export class HealthWatch {
  readonly #options: HealthWatchOptions;
  readonly #clock: Clock;
  readonly #rules: AlertRules<ClusterHealth>;
  readonly #webhook: Webhook | undefined;
  readonly #ending = new AbortController();
  #looking: Promise<void> | undefined;

  constructor(options: HealthWatchOptions, clock: Clock = systemClock) {
    this.#options = options;
    this.#clock = clock;
    this.#rules = new AlertRules(healthRules(options.limits));
    const { webhook: url, log } = options;
    const onLost = (alert: Alert, reason: string): void =>
      log?.warn(`the webhook was not told: ${reason}`, { alert });
    this.#webhook = url === undefined ? undefined : createWebhook({ url, onLost }, { clock });
  }

  /** The alerts that there are, the oldest first. */
  get firing(): readonly Alert[] {
    return this.#rules.firing;
  }

  start(): void {
    this.#looking = this.#lookOn();
  }

  async stop(): Promise<void> {
    this.#ending.abort();
    await Promise.all([this.#looking, this.#webhook?.stop()]);
  }

  async #lookOn(): Promise<void> {
    while (!this.#ending.signal.aborted) {
      try {
        this.#judge(await this.#options.look());
      } catch (error) {
        this.#options.log?.warn("the cluster's health cannot be seen", { error });
      }
      await pause(this.#clock, LOOK_EVERY_MS, [this.#ending.signal]);
    }
  }

  #judge(health: ClusterHealth): void {
    const time = new Date(this.#clock.wallTime()).toISOString();
    for (const change of this.#rules.look(health, { nowMs: this.#clock.now(), time })) {
      const isFiring = change.status === "firing";
      const text = isFiring ? `alert: ${change.text}` : `over: ${change.text}`;
      this.#options.events.add(isFiring ? "error" : "info", text);
      this.#webhook?.tell(change);
    }
  }
}
