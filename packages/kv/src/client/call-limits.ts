import type { Clock } from "@quorate/runtime";
import { KvError } from "../kv-error.ts";
import type { CallDeadline, Deadline } from "./attempts.ts";
import { CallCounters, type KvClientMetrics } from "./call-metrics.ts";
import { CallQueue, type QueuedCall } from "./call-queue.ts";
import type { CallOptions, ValidatedClientOptions } from "./client-options.ts";

/** Limits and counts the calls in flight, and computes their deadlines. */
export class CallLimits {
  readonly counters: CallCounters = new CallCounters();
  readonly #options: ValidatedClientOptions;
  readonly #clock: Clock;
  readonly #queue: CallQueue;
  #inflight = 0;
  #isAdmitting = false;
  #whenIdle: (() => void)[] = [];

  constructor(options: ValidatedClientOptions, clock: Clock) {
    this.#options = options;
    this.#clock = clock;
    this.#queue = new CallQueue(options.maxQueuedBytes, clock);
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
    return this.counters.snapshot(this.#inflight, this.#queue.size);
  }

  /** Takes a slot, which `leave` must release. Returns false if none is free. */
  enter(): boolean {
    if (this.#inflight >= this.#options.maxInflight) return false;
    this.#inflight++;
    return true;
  }

  /**
   * Starts a call in the next free slot, or refuses it if the queue is full or its deadline passes.
   * An aborted call starts immediately, to report that itself.
   */
  queue(bytes: number, deadline: Deadline, { start, refuse }: QueuedCall): void {
    this.#queue.add(bytes, deadline, {
      start: () => {
        this.#inflight++;
        start();
      },
      refuse: () => {
        this.counters.overloaded++;
        refuse();
      },
    });
  }

  /** Starts all queued calls, so that they report that the client has stopped. */
  flush(): void {
    this.#admit(Infinity);
  }

  leave(): void {
    this.#inflight--;
    if (this.#queue.size > 0) this.#admit(this.#options.maxInflight);
    if (this.#inflight > 0) return;
    for (const resolve of this.#whenIdle.splice(0)) resolve();
  }

  /** Resolves when no call is in flight. */
  idle(): Promise<void> {
    if (this.#inflight === 0) return Promise.resolve();
    return new Promise((resolve) => this.#whenIdle.push(resolve));
  }

  /** Runs `call` in a slot. @throws {KvError} `overloaded`. */
  async counted<T>(deadline: Deadline, call: () => Promise<T>): Promise<T> {
    if (!this.enter()) {
      await new Promise<void>((start, reject) => {
        this.queue(0, deadline, { start, refuse: () => reject(this.overloaded()) });
      });
    }
    try {
      return await call();
    } finally {
      this.leave();
    }
  }

  overloaded(): KvError {
    const message =
      `${this.#options.maxInflight} calls are already in flight (maxInflight), and this one ` +
      "exceeded its timeout or maxQueuedBytes while waiting for them";
    return new KvError("overloaded", message);
  }

  #admit(maxInflight: number): void {
    // A call may end as it starts. The flag keeps that from recursing through the whole queue.
    if (this.#isAdmitting) return;
    this.#isAdmitting = true;
    try {
      while (this.#queue.size > 0 && this.#inflight < maxInflight) this.#queue.startNext();
    } finally {
      this.#isAdmitting = false;
    }
  }
}
