import type { Clock } from "@quorate/runtime";
import { KvError } from "../kv-error.ts";
import type { Deadline } from "./attempts.ts";
import type { CallOptions, ValidatedClientOptions } from "./client-options.ts";

/** Limits the number of calls in flight, and computes their deadlines. */
export class CallLimits {
  readonly #options: ValidatedClientOptions;
  readonly #clock: Clock;
  #inflight = 0;
  #whenIdle: (() => void)[] = [];

  constructor(options: ValidatedClientOptions, clock: Clock) {
    this.#options = options;
    this.#clock = clock;
  }

  /** Returns the deadline of a call that starts now. The options must already be validated. */
  deadline({ signal, timeoutMs = this.#options.timeoutMs }: CallOptions): Deadline {
    return { atMs: this.#clock.now() + timeoutMs, signal };
  }

  /** Takes a slot, which `leave` must release. Returns false if none is free. */
  enter(): boolean {
    if (this.#inflight >= this.#options.maxInflight) return false;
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
