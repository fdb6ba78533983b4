import type { Clock } from "@quorate/runtime";
import { KvError } from "../kv-error.ts";
import type { CallDeadline } from "./attempts.ts";
import { CallCounters, type KvClientMetrics } from "./call-metrics.ts";
import type { CallOptions, ValidatedClientOptions } from "./client-options.ts";

/** Limits and counts the calls in flight, and computes their deadlines. */
export class CallLimits {
  readonly counters: CallCounters = new CallCounters();
  readonly #options: ValidatedClientOptions;
  readonly #clock: Clock;
  #inflight = 0;
  #whenIdle: (() => void)[] = [];

  constructor(options: ValidatedClientOptions, clock: Clock) {
    this.#options = options;
    this.#clock = clock;
  }

  /** Returns the deadline of a call that starts now. The options must already be validated. */
  deadline({ signal, timeoutMs = this.#options.timeoutMs }: CallOptions): CallDeadline {
    const startedMs = this.#clock.now();
    return { atMs: startedMs + timeoutMs, signal, startedMs };
  }

  elapsedMs({ startedMs }: CallDeadline): number {
    return this.#clock.now() - startedMs;
  }

  metrics(): KvClientMetrics {
    return this.counters.snapshot(this.#inflight);
  }

  /** Takes a slot, which `leave` must release. Returns false if none is free. */
  enter(): boolean {
    if (this.#inflight >= this.#options.maxInflight) {
      this.counters.overloaded++;
      return false;
    }
    this.#inflight++;
    return true;
  }

  leave(): void {
    if (--this.#inflight > 0) return;
    for (const resolve of this.#whenIdle.splice(0)) resolve();
  }

  /** Resolves when no call is in flight. */
  idle(): Promise<void> {
    if (this.#inflight === 0) return Promise.resolve();
    return new Promise((resolve) => this.#whenIdle.push(resolve));
  }

  /** Runs `call` in a slot. @throws {KvError} `overloaded`. */
  async counted<T>(call: () => Promise<T>): Promise<T> {
    if (!this.enter()) throw this.overloaded();
    try {
      return await call();
    } finally {
      this.leave();
    }
  }

  overloaded(): KvError {
    const message = `${this.#options.maxInflight} calls are already in flight (maxInflight)`;
    return new KvError("overloaded", message);
  }
}
