import { integerBetween, type Random } from "@quorate/runtime";
import type { Operation } from "./operation.ts";

export interface CollectorOptions {
  /** Delay before the node that deleted a key garbage-collects it, in ms. */
  readonly collectAfterMs: number;
  /** Timeout for one collection, in ms. */
  readonly timeoutMs: number;
}

/** Maximum number of queued keys. Further keys are found again when the node restarts. */
const MAX_WAITING = 100_000;
/** Maximum number of concurrent collections. */
const MAX_IN_FLIGHT = 64;
/**
 * Multiples of `collectAfterMs` to wait before a retry, or before collecting a key that another
 * node deleted.
 */
const FALLBACK_DELAY = { min: 10, max: 20 } as const;

/**
 * Schedules the garbage collection of deleted keys (CASPaxos, §3.1). The node that deleted a key
 * collects it first, and any other acceptor does so later if it still exists. A collection needs
 * every acceptor, so it waits while one is down.
 */
export class Collector {
  readonly #options: CollectorOptions;
  readonly #random: Random;
  readonly #submit: (operation: Operation) => boolean;
  /** The time at which each key is due, on the core's clock. */
  readonly #dueMs = new Map<string, number>();
  #inFlight = new Set<string>();
  #nextScanMs = 0;
  #collected = 0;

  constructor(
    options: CollectorOptions,
    random: Random,
    submit: (operation: Operation) => boolean,
  ) {
    this.#options = options;
    this.#random = random;
    this.#submit = submit;
  }

  /** The number of keys that are queued or being collected. */
  get waiting(): number {
    return this.#dueMs.size + this.#inFlight.size;
  }

  /** The number of completed collections. */
  get collected(): number {
    return this.#collected;
  }

  /** Queues a key that this acceptor considers empty. `isOwn` is true if this node deleted it. */
  add(key: string, isOwn: boolean, nowMs: number): void {
    if (this.#inFlight.has(key)) return;
    if (this.#dueMs.size >= MAX_WAITING && !this.#dueMs.has(key)) return;
    const { collectAfterMs } = this.#options;
    const factor = isOwn ? 1 : integerBetween(this.#random, FALLBACK_DELAY.min, FALLBACK_DELAY.max);
    const dueMs = nowMs + factor * collectAfterMs;
    this.#dueMs.set(key, Math.min(dueMs, this.#dueMs.get(key) ?? dueMs));
  }

  /** Dequeues a key that has a value again or was garbage-collected. */
  remove(key: string): void {
    if (this.#dueMs.size > 0) this.#dueMs.delete(key);
  }

  tick(nowMs: number): void {
    if (nowMs < this.#nextScanMs) return;
    this.#nextScanMs = nowMs + this.#options.collectAfterMs / 4;
    for (const [key, dueMs] of this.#dueMs) {
      if (this.#inFlight.size >= MAX_IN_FLIGHT) return;
      if (dueMs > nowMs) continue;
      if (!this.#submit(this.#collection(key, nowMs))) return;
      this.#dueMs.delete(key);
      this.#inFlight.add(key);
    }
  }

  /** Handles the result of a collection that this collector submitted. */
  finished({ key }: Operation, isDone: boolean, nowMs: number): void {
    this.#inFlight.delete(key);
    if (isDone) this.#collected++;
    else this.add(key, false, nowMs);
  }

  #collection(key: string, nowMs: number): Operation<boolean> {
    return {
      key,
      kind: "collect",
      decide: () => ({ kind: "keep", result: true }),
      deadlineMs: nowMs + this.#options.timeoutMs,
    };
  }
}
