import type { Clock, Timer } from "@quorate/runtime";
import type { Deadline } from "./attempts.ts";

/** Exactly one of the two functions is called. */
export interface QueuedCall {
  readonly start: () => void;
  readonly refuse: () => void;
}

interface Waiter {
  readonly call: QueuedCall;
  readonly bytes: number;
  readonly deadline: Deadline;
  readonly timer: Timer;
}

/** The calls that share a signal. They share a listener, because adding one takes linear time. */
interface SignalGroup {
  readonly waiters: Set<Waiter>;
  readonly abort: () => void;
}

/** The approximate memory of a waiting call, in addition to its request. */
const CALL_BYTES = 1_024;

/** The calls that wait for a slot, in order of arrival. */
export class CallQueue {
  readonly #maxBytes: number;
  readonly #clock: Clock;
  readonly #waiters = new Set<Waiter>();
  /** A new iterator for each call would step over all deleted entries again. */
  #order: Iterator<Waiter> | undefined;
  readonly #bySignal = new Map<AbortSignal, SignalGroup>();
  #bytes = 0;

  constructor(maxBytes: number, clock: Clock) {
    this.#maxBytes = maxBytes;
    this.#clock = clock;
  }

  get size(): number {
    return this.#waiters.size;
  }

  /** Refuses the call if it does not fit, or at its deadline. Starts it if its signal aborts. */
  add(requestBytes: number, deadline: Deadline, call: QueuedCall): void {
    const { signal, atMs } = deadline;
    const bytes = requestBytes + CALL_BYTES;
    if (signal?.aborted) return call.start();
    if (this.#bytes + bytes > this.#maxBytes) return call.refuse();
    const leftMs = Math.max(0, atMs - this.#clock.now());
    const timer = this.#clock.setTimer(leftMs, () => this.#remove(waiter).refuse());
    const waiter = { call, bytes, deadline, timer };
    this.#waiters.add(waiter);
    this.#bytes += bytes;
    if (signal) this.#groupOf(signal).waiters.add(waiter);
  }

  /** Starts the oldest call. The queue must not be empty. */
  startNext(): void {
    this.#order ??= this.#waiters.values();
    this.#remove(this.#order.next().value as Waiter).start();
  }

  #groupOf(signal: AbortSignal): SignalGroup {
    let group = this.#bySignal.get(signal);
    if (group) return group;
    const waiters = new Set<Waiter>();
    const abort = (): void => {
      for (const waiter of waiters) this.#remove(waiter).start();
    };
    signal.addEventListener("abort", abort);
    this.#bySignal.set(signal, (group = { waiters, abort }));
    return group;
  }

  #remove(waiter: Waiter): QueuedCall {
    waiter.timer.cancel();
    this.#waiters.delete(waiter);
    this.#bytes -= waiter.bytes;
    // An idle iterator would retain every earlier table of the set.
    if (this.#waiters.size === 0) this.#order = undefined;
    const { signal } = waiter.deadline;
    if (signal) {
      const { waiters, abort } = this.#groupOf(signal);
      waiters.delete(waiter);
      if (waiters.size === 0) {
        signal.removeEventListener("abort", abort);
        this.#bySignal.delete(signal);
      }
    }
    return waiter.call;
  }
}
