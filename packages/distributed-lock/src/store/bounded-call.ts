import type { Clock } from "@quorate/runtime";
import { emitWarning } from "@quorate/runtime/internal";
import { isProgrammingError } from "@quorate/runtime/options/internal";
import { describeClientError } from "./describe-client-error.ts";
import { StoreError } from "./store-error.ts";

/** The limits of one call to a server, and how to classify its errors. */
export interface CallBounds {
  readonly clock: Clock;
  readonly timeoutMs: number;
  readonly signal: AbortSignal | undefined;
  /** Returns whether an error from the client is permanent, so that a retry cannot succeed. */
  readonly isRefusal: (error: unknown) => boolean;
}

/**
 * Runs `operate` with a timeout. Rejects with `unreachable` after `timeoutMs`, or with the signal's
 * reason when it aborts. Neither cancels a request that was already sent.
 *
 * A `StoreError` from `operate` is passed through. Any other error becomes the `cause` of one:
 * `refused` if `isRefusal` matches, `unsupported` for a programming error, and else `unreachable`.
 */
export async function boundedCall<T>(
  { clock, timeoutMs, signal, isRefusal }: CallBounds,
  operate: () => Promise<T>,
): Promise<T> {
  signal?.throwIfAborted();
  return new Promise<T>((resolve, reject) => {
    const settle = (): void => {
      timer.cancel();
      signal?.removeEventListener("abort", abort);
    };
    const fail = (error: unknown): void => {
      settle();
      reject(error);
    };
    const abort = (): void => fail(signal?.reason);
    const timer = clock.setTimer(timeoutMs, () =>
      fail(new StoreError("unreachable", `the server did not respond within ${timeoutMs} ms`)),
    );
    signal?.addEventListener("abort", abort);
    invoke(operate).then(
      (result) => {
        settle();
        resolve(result);
      },
      (cause: unknown) => fail(asStoreError(cause, isRefusal)),
    );
  });
}

/** Turns a synchronous exception into a rejection. */
async function invoke<T>(operate: () => Promise<T>): Promise<T> {
  return operate();
}

/**
 * The engine's message for a property access on `null` or `undefined`. A client can fail this way
 * during an outage, as node-redis does while a cluster has no node for a slot. Such an error is
 * therefore retried, with one warning per process in case it is a bug after all.
 */
const NULL_ACCESS = /^Cannot (read|set) propert(y|ies) of (null|undefined)/;

let hasWarned = false;

function asStoreError(cause: unknown, isRefusal: CallBounds["isRefusal"]): StoreError {
  if (cause instanceof StoreError) return cause;
  const message = describeClientError(cause);
  if (isRefusal(cause)) return new StoreError("refused", message, { cause });
  if (!isProgrammingError(cause)) return new StoreError("unreachable", message, { cause });
  const problem = `the store's client threw a ${cause.name}: ${message}`;
  const advice = "check that the store was created with a supported client";
  if (!NULL_ACCESS.test(message)) {
    return new StoreError("unsupported", `${problem}; ${advice}`, { cause });
  }
  if (!hasWarned) {
    hasWarned = true;
    emitWarning("QUORATE_LOCK_CLIENT_ERROR", `${problem}. Retrying; if this persists, ${advice}`, {
      err: cause,
    });
  }
  return new StoreError("unreachable", problem, { cause });
}
