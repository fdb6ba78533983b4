import type { Clock, Random, Timer } from "@quorate/runtime";
import { type CheckReport, checkReport, type Health, worstHealth } from "../instance.ts";
import { RunningCheck } from "./check.ts";
import type { RegisterSettings } from "./options.ts";

/** Combines an instance's checks with its reported health, and times how long it is critical. */
export class InstanceHealth {
  readonly #checks = new Map<string, RunningCheck>();
  readonly #clock: Clock;
  readonly #onChange: () => void;
  readonly #maxCriticalMs: number;
  #self: CheckReport = { health: "passing", note: "" };
  /** Set while the instance is critical, if there is a limit. */
  #criticalTimer: Timer | undefined;
  #isCriticalTooLong = false;
  #isStopped = false;

  /** @param onChange Called whenever a getter may return a new value. */
  constructor(
    { checks, deregisterAfterCriticalMs }: RegisterSettings,
    clock: Clock,
    random: Random,
    onChange: () => void,
  ) {
    this.#clock = clock;
    this.#onChange = onChange;
    this.#maxCriticalMs = deregisterAfterCriticalMs;
    for (const [name, check] of Object.entries(checks)) {
      this.#checks.set(name, new RunningCheck(check, clock, random, () => this.#update()));
    }
  }

  get health(): Health {
    return worstHealth(Object.values(this.reports));
  }

  get reports(): Readonly<Record<string, CheckReport>> {
    const reports: Record<string, CheckReport> = { self: this.#self };
    for (const [name, { report }] of this.#checks) reports[name] = report;
    return reports;
  }

  /** True once the instance has been critical for `deregisterAfterCriticalMs`. */
  get isCriticalTooLong(): boolean {
    return this.#isCriticalTooLong;
  }

  /** Starts the checks. Resolves when each has its first result. */
  async start(): Promise<void> {
    await Promise.all([...this.#checks.values()].map((check) => check.run()));
  }

  report(health: Health, note: string): void {
    this.#self = checkReport(health, note);
    if (!this.#isStopped) this.#update();
  }

  stop(): void {
    this.#isStopped = true;
    this.#criticalTimer?.cancel();
    for (const check of this.#checks.values()) check.stop();
  }

  #update(): void {
    if (this.health !== "critical") {
      this.#criticalTimer?.cancel();
      this.#criticalTimer = undefined;
      this.#isCriticalTooLong = false;
    } else if (this.#maxCriticalMs < Infinity) {
      this.#criticalTimer ??= this.#clock.setTimer(this.#maxCriticalMs, () => {
        this.#isCriticalTooLong = true;
        this.#onChange();
      });
    }
    this.#onChange();
  }
}
