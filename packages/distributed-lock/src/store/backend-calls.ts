import { setMaxListeners } from "node:events";
import type { Clock } from "@quorate/runtime";
import type { BackendOptions } from "./backend-options.ts";
import { boundedCall, type CallBounds } from "./bounded-call.ts";
import type { StoreCall } from "./coordination-store.ts";
import { ReadOnlyPeriod } from "./read-only-period.ts";
import { StoreError } from "./store-error.ts";
import { type ChangeWait, waitForChange } from "./wait-for-change.ts";

/**
 * Runs a store's requests and waits: applies the timeout, and aborts waits when the store closes.
 */
export class BackendCalls {
  readonly pollMs: number;
  readonly #clock: Clock;
  readonly #timeoutMs: number;
  readonly #isRefusal: CallBounds["isRefusal"];
  readonly #readOnly = new ReadOnlyPeriod();
  readonly #closing = new AbortController();

  constructor(
    clock: Clock,
    { requestTimeoutMs, pollMs }: Required<BackendOptions>,
    isRefusal: CallBounds["isRefusal"],
    isReadOnly?: (error: unknown) => boolean,
  ) {
    this.#clock = clock;
    this.#isRefusal = (error) =>
      isReadOnly?.(error) ? this.#readOnly.isPermanent(clock.now()) : isRefusal(error);
    this.#timeoutMs = requestTimeoutMs;
    this.pollMs = pollMs;
    // Each pending wait adds a listener.
    setMaxListeners(0, this.#closing.signal);
  }

  /** Throws `stopped` if the store is closed. */
  checkOpen(): void {
    this.#closing.signal.throwIfAborted();
  }

  async run<T>(call: StoreCall | undefined, operate: () => Promise<T>): Promise<T> {
    this.checkOpen();
    const result = await boundedCall(this.#bounds(call), operate);
    this.#readOnly.succeeded();
    return result;
  }

  async wait(call: StoreCall | undefined, wait: ChangeWait): Promise<void> {
    this.checkOpen();
    const bounds = { ...this.#bounds(call), pollMs: this.pollMs, closing: this.#closing.signal };
    await waitForChange(bounds, wait);
  }

  /** Aborts all waits. Later calls reject with `stopped`. */
  close(): void {
    this.#closing.abort(new StoreError("stopped", "the store was closed"));
  }

  #bounds(call: StoreCall | undefined): CallBounds {
    return {
      clock: this.#clock,
      timeoutMs: this.#timeoutMs,
      signal: call?.signal,
      isRefusal: this.#isRefusal,
    };
  }
}
