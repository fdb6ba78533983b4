import type { LockSession } from "../session/lock-session.ts";

/** Options for one acquisition. */
export interface AcquireOptions {
  /**
   * Aborts the wait. The call rejects as soon as the caller has left the queue, or after half a
   * second if the store does not respond. It has no effect once the lock is held.
   */
  readonly signal?: AbortSignal;
  /** Overrides `LocksOptions.ttlMs`. Locks with equal `ttlMs` and `lockDelayMs` share a session. */
  readonly ttlMs?: number;
  /** Overrides `LocksOptions.lockDelayMs`. */
  readonly lockDelayMs?: number;
  /**
   * A string that `list` and an election's observers can read. At most 4,096 bytes of UTF-8,
   * of which a request for several permits reserves up to 21.
   *
   * @default `LocksOptions.metadata`
   */
  readonly metadata?: string;
  /**
   * A session from `openSession` to use instead of a shared one. Its own TTL and delay apply, so
   * a different `ttlMs` or `lockDelayMs` is an `invalid-option`.
   */
  readonly session?: LockSession;
}

/** Options for an acquisition that waits. */
export interface WaitOptions extends AcquireOptions {
  /**
   * Maximum time to wait, in ms. With 0, the lock is acquired only if free. Without this option, a
   * wait of 30 s for a mutex or read-write lock emits the warning `QUORATE_LOCK_LONG_WAIT`. So does
   * a tick of `once` that waits that long behind another tick.
   *
   * @default Infinity
   */
  readonly waitMs?: number;
}
