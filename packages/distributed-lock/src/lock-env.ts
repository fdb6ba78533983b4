import type { Clock, Random } from "@quorate/runtime";
import { emitWarning } from "@quorate/runtime/internal";
import type { LockError } from "./lock-error.ts";
import { LockMeter } from "./lock-metrics.ts";
import type { LocksOptions } from "./options.ts";
import { RequestLimit } from "./request-limit.ts";
import type { CoordinationStore } from "./store/coordination-store.ts";
import { SharedReads } from "./store/shared-reads.ts";

/** The dependencies that all sessions and locks of one `Locks` share. */
export interface LockEnv {
  readonly store: CoordinationStore;
  readonly clock: Clock;
  readonly random: Random;
  readonly requestTimeoutMs: number;
  /** Reports that a store request for the lock `name` failed and will be retried. */
  readonly onRetry: (error: LockError, name: string) => void;
  /**
   * Concurrency limits for requests that are retried. Each kind has its own, so a handover never
   * queues after joins. Renewals are not limited and take priority over all three.
   */
  readonly limits: Readonly<Record<"join" | "read" | "leave", RequestLimit>>;
  /** Lets concurrent tries of one lock share their reads. */
  readonly tryReads: SharedReads;
  /** Counts the store's responses to waiting callers, which tells a busy store from a silent one. */
  readonly responses: { count: number };
  readonly meter: LockMeter;
}

/** Minimum time between two warnings about a failing store. */
const WARNING_INTERVAL_MS = 60_000;

export function createLockEnv(
  store: CoordinationStore,
  { requestTimeoutMs, onRetry }: Required<LocksOptions>,
  clock: Clock,
  random: Random,
): LockEnv {
  const report = onRetry ?? warnAboutRetries(clock);
  const meter = new LockMeter();
  return {
    store,
    clock,
    random,
    requestTimeoutMs,
    onRetry: (error, name) => {
      meter.retries++;
      // A separate microtask keeps an exception in the user's callback from preventing the retry.
      queueMicrotask(() => report(error, name));
    },
    limits: { join: new RequestLimit(), read: new RequestLimit(), leave: new RequestLimit() },
    tryReads: new SharedReads(),
    responses: { count: 0 },
    meter,
  };
}

/** The default `onRetry`. Without it, a store that is down would look like a lock that is busy. */
function warnAboutRetries(clock: Clock): LockEnv["onRetry"] {
  let warnedAtMs = -Infinity;
  return (error, name) => {
    if (clock.now() - warnedAtMs < WARNING_INTERVAL_MS) return;
    warnedAtMs = clock.now();
    emitWarning(
      "QUORATE_LOCK_RETRY",
      `retrying a request for lock "${name}": ${error.message}. ` +
        "Pass onRetry to createLocks to handle these failures yourself.",
      { lock: name, err: error },
    );
  };
}
