import { type Clock, pause, systemClock } from "@quorate/runtime";
import { type Alert, AlertRules } from "./core/alert-rules.ts";
import type { EventLog } from "./event-log.ts";
import { type ClusterHealth, type HealthLimits, healthRules } from "./health-rules.ts";
import type { Log } from "../supervisor/log.ts";
import { createWebhook, type Webhook } from "./webhook.ts";

/** Options for `HealthWatch`. */
export interface HealthWatchOptions {
  /** Samples the cluster's health. A rejection is logged, and polling continues. */
  readonly look: () => Promise<ClusterHealth>;
  readonly limits?: HealthLimits;
  /** Receives an event when an alert fires and when it resolves. */
  readonly events: Pick<EventLog, "add">;
  /** Receives failures to sample the cluster or to deliver to the webhook. */
  readonly log?: Pick<Log, "warn">;
  /** The URL that alert changes are posted to. */
  readonly webhook?: string;
}

/** Shorter than any rule's delay. */
const POLL_INTERVAL_MS = 2_000;

/** Polls a cluster every two seconds and reports the alerts of `healthRules`. */
export class HealthWatch {
  readonly #options: HealthWatchOptions;
  readonly #clock: Clock;
  readonly #rules: AlertRules<ClusterHealth>;
  readonly #webhook: Webhook | undefined;
  readonly #stopping = new AbortController();
  #polling: Promise<void> | undefined;

  constructor(options: HealthWatchOptions, clock: Clock = systemClock) {
    this.#options = options;
    this.#clock = clock;
    this.#rules = new AlertRules(healthRules(options.limits));
    const { webhook: url, log } = options;
    const onLost = (alert: Alert, reason: string): void =>
      log?.warn(`could not deliver an alert to the webhook: ${reason}`, { alert });
    this.#webhook = url === undefined ? undefined : createWebhook({ url, onLost }, { clock });
  }

  /** The firing alerts, oldest first. */
  get firing(): readonly Alert[] {
    return this.#rules.firing;
  }

  start(): void {
    this.#polling = this.#poll();
  }

  async stop(): Promise<void> {
    this.#stopping.abort();
    await Promise.all([this.#polling, this.#webhook?.stop()]);
  }

  async #poll(): Promise<void> {
    while (!this.#stopping.signal.aborted) {
      try {
        this.#evaluate(await this.#options.look());
      } catch (error) {
        this.#options.log?.warn("could not sample the cluster's health", { error });
      }
      await pause(this.#clock, POLL_INTERVAL_MS, [this.#stopping.signal]);
    }
  }

  #evaluate(health: ClusterHealth): void {
    const time = new Date(this.#clock.wallTime()).toISOString();
    for (const change of this.#rules.look(health, { nowMs: this.#clock.now(), time })) {
      const isFiring = change.status === "firing";
      const text = isFiring ? `alert: ${change.text}` : `resolved: ${change.text}`;
      this.#options.events.add(isFiring ? "error" : "info", text);
      this.#webhook?.tell(change);
    }
  }
}
