import type { AcquireOptions, WaitOptions } from "../acquire/acquire-options.ts";
import type { HeldLock } from "../acquire/held-lock.ts";
import type { Role } from "../store/coordination-store.ts";

/** A lock that is shared by all processes that use the same store and name. */
export interface Lock {
  readonly name: string;

  /**
   * Waits for the lock, in FIFO order, and resolves once it is held.
   *
   * If it rejects, the lock was never held, and the caller has left the queue unless the error has
   * `mayBlockMs`.
   *
   * @throws {AcquireTimeout} `waitMs` elapsed.
   * @throws {Aborted} The signal aborted.
   * @throws {LockError} `refused`, `session-expired`, `overloaded`, `stopped`, `invalid-option`.
   */
  acquire(options?: WaitOptions): Promise<HeldLock>;

  /**
   * Acquires the lock if it is free. Resolves to `null`, and leaves nothing in the queue, if a holder
   * or a waiter blocked it at some time during the call. Tries that fail do not block each other.
   *
   * @throws {Aborted} The signal aborted.
   * @throws {LockError} `unreachable` if the store did not respond, and the codes of `acquire`.
   */
  tryAcquire(options?: AcquireOptions): Promise<HeldLock | null>;

  /**
   * Acquires the lock, runs `body` and releases the lock. An error from `body` is rethrown, even if
   * the release fails. If only the release fails, the result is returned and the failure is
   * reported to `onRetry`. `body` must stop its work when `held.signal` aborts.
   *
   * @throws {LockLost} `body` succeeded, but the lock was lost first, so another holder may have
   * run concurrently.
   * @throws The errors of `acquire`.
   */
  run<R>(body: (held: HeldLock) => Promise<R> | R, options?: WaitOptions): Promise<R>;

  /**
   * Lists the first 1,000 holders and waiters in queue order. This is a linearizable read.
   *
   * @throws {LockError} `unreachable`, `refused`.
   */
  list(options?: ListOptions): Promise<readonly LockContender[]>;

  /**
   * Revokes the lock from all holders, or from the one with `token`, and resolves to those holders.
   * Each gets `LockLost` (`revoked`) if it can reach the store. Until then, only the fencing token
   * distinguishes it from the next holder.
   *
   * @throws {LockError} `unreachable`, `refused`. Any of the holders may have lost the lock.
   */
  forceRelease(options?: ForceOptions): Promise<readonly LockContender[]>;
}

/**
 * A lock with a fixed number of permits. A caller takes all the permits it requests atomically.
 * Callers are served in FIFO order, so a large request is never overtaken by smaller ones.
 */
export interface Semaphore extends Lock {
  /** Same as `Lock.acquire`, for `permits` permits. */
  acquire(options?: WaitOptions & PermitOptions): Promise<HeldLock>;
  /** Same as `Lock.tryAcquire`, for `permits` permits. */
  tryAcquire(options?: AcquireOptions & PermitOptions): Promise<HeldLock | null>;
  /** Same as `Lock.run`, for `permits` permits. */
  run<R>(
    body: (held: HeldLock) => Promise<R> | R,
    options?: WaitOptions & PermitOptions,
  ): Promise<R>;
}

/** The additional option of a semaphore's `acquire`, `tryAcquire` and `run`. */
export interface PermitOptions {
  /**
   * Number of permits to take, from 1 to the semaphore's total. They are released together.
   *
   * @default 1
   */
  readonly permits?: number;
}

/** Options for `Lock.list`. */
export interface ListOptions {
  /** Aborts the call, which then rejects with the signal's reason. */
  readonly signal?: AbortSignal;
}

/** Options for `Lock.forceRelease`. */
export interface ForceOptions extends ListOptions {
  /**
   * Fencing token of the only holder to revoke. Omit it to revoke all holders. An explicit
   * `undefined`, as from a lookup that found nothing, is rejected with `invalid-option`.
   */
  readonly token?: bigint;
}

/** A holder of a lock, or a caller that waits for it. */
export interface LockContender {
  readonly token: bigint;
  readonly ref: string;
  readonly sessionId: string;
  readonly role: Role;
  readonly metadata: string;
  /** True if it holds the lock, or will when it next checks the queue. False if it must wait. */
  readonly holds: boolean;
  /** Number of permits that it holds or waits for. Only semaphores set it. */
  readonly permits?: number;
}
