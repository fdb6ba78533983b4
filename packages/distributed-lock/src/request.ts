import { setMaxListeners } from "node:events";
import type { BackoffOptions, Clock } from "@quorate/runtime";
import { describeValue, isProgrammingError } from "@quorate/runtime/options/internal";
import type { Cancellation } from "./cancellation.ts";
import type { LockEnv } from "./lock-env.ts";
import { LockError } from "./lock-error.ts";
import type { CoordinationStore, StoreCall } from "./store/coordination-store.ts";

/** Delays between retries of a failed store request. */
export const STORE_BACKOFF: BackoffOptions = {
  minBackoffMs: 20,
  maxBackoffMs: 1_000,
  jitter: 0.5,
};

/** Delay between a failed watch and the next read of the queue, which starts a new watch. */
export const REWATCH_DELAY_MS = 250;

/** A programming error in a store, or in the way its client was set up. */
export class StoreBug extends LockError {
  constructor(cause: unknown) {
    const error = cause instanceof Error ? `${cause.name}: ${cause.message}` : describeValue(cause);
    super("refused", `the lock store threw ${error}; check the store and its client`, { cause });
  }
}

/**
 * Sends one request to the store. Settles when `timeoutMs` elapses or `signal` aborts, even if the
 * store ignores its own signal.
 *
 * @throws {LockError} `unreachable` if a retry may succeed, otherwise `refused`.
 * @throws The signal's reason.
 */
export function request<T>(
  clock: Clock,
  timeoutMs: number,
  signal: Cancellation | undefined,
  send: (call: Required<StoreCall>) => Promise<T>,
  store?: CoordinationStore,
): Promise<T> {
  if (signal?.aborted) return Promise.reject(signal.reason as Error);
  return new Promise<T>((resolve, reject) => {
    const call = new LazyCall();
    const cleanUp = (): void => {
      timer.cancel();
      signal?.removeEventListener("abort", onAbort);
    };
    const fail = (error: Error): void => {
      cleanUp();
      reject(error);
    };
    const abandon = (error: Error): void => {
      fail(error);
      call.abort(error);
    };
    const onAbort = (): void => abandon(signal?.reason as Error);
    const timer = clock.setTimer(timeoutMs, () => abandon(timeoutError(timeoutMs, store)));
    signal?.addEventListener("abort", onAbort);
    try {
      send(call).then(
        (response) => {
          cleanUp();
          resolve(response);
        },
        (cause: unknown) => fail(classify(cause, store)),
      );
    } catch (cause) {
      fail(new StoreBug(cause));
    }
  });
}

/** Same as `request`, with the clock, timeout and store of `env`. */
export function requestStore<T>(
  { clock, requestTimeoutMs, store }: LockEnv,
  signal: Cancellation | undefined,
  send: (call: Required<StoreCall>) => Promise<T>,
): Promise<T> {
  return request(clock, requestTimeoutMs, signal, send, store);
}

/**
 * Runs a `whenGone` or `whenJoined` call. A watch is only a hint to read the queue again, so its
 * failure is a result and not an error.
 *
 * @throws {StoreBug}
 */
export async function watch(start: () => Promise<void>): Promise<"fired" | "failed"> {
  let started = false;
  try {
    const watching = start();
    started = true;
    await watching;
    return "fired";
  } catch (cause) {
    if (!started || isProgrammingError(cause)) throw new StoreBug(cause);
    return "failed";
  }
}

/** Converts an error from code that sends requests. Any other error means a malformed response. */
export function asLockError(error: unknown): LockError {
  return error instanceof LockError ? error : new StoreBug(error);
}

export function timeoutError(timeoutMs: number, store: CoordinationStore | undefined): LockError {
  const message = `the lock store did not respond within ${timeoutMs} ms`;
  return new LockError("unreachable", withConnectionError(message, store));
}

/** Appends the reason why the store cannot connect, unless it has none or `message` includes it. */
export function withConnectionError(message: string, store: CoordinationStore | undefined): string {
  const reason = store?.connectionError;
  if (typeof reason !== "string" || message.includes(reason)) return message;
  return `${message} (last connection error: ${reason})`;
}

/** Error codes with which a store reports that a retry cannot succeed. */
const PERMANENT_CODES: readonly unknown[] = ["refused", "unsupported", "invalid-option", "stopped"];

function classify(cause: unknown, store: CoordinationStore | undefined): LockError {
  if (isProgrammingError(cause)) return new StoreBug(cause);
  const message = cause instanceof Error ? cause.message : describeValue(cause);
  const detail = withConnectionError(message, store);
  if (cause instanceof Error && "code" in cause && PERMANENT_CODES.includes(cause.code)) {
    return new LockError("refused", `the lock store rejected the request: ${detail}`, { cause });
  }
  return new LockError("unreachable", `the lock store is unreachable: ${detail}`, { cause });
}

/** An `AbortSignal` costs more than the rest of a request, so it is created on first use. */
class LazyCall implements Required<StoreCall> {
  #controller: AbortController | undefined;
  #reason: Error | undefined;

  get signal(): AbortSignal {
    if (!this.#controller) {
      this.#controller = new AbortController();
      // A store may send many commands for one request, each of which listens to the signal.
      setMaxListeners(Infinity, this.#controller.signal);
    }
    if (this.#reason) this.#controller.abort(this.#reason);
    return this.#controller.signal;
  }

  abort(reason: Error): void {
    this.#reason = reason;
    this.#controller?.abort(reason);
  }
}
