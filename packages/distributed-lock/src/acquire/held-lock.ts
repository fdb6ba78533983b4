import type { Role } from "../store/coordination-store.ts";

/**
 * A handle to an acquired lock. Send `token` with each request to the protected resource, and stop
 * working when `signal` aborts.
 *
 * `await using` releases the lock at the end of the block. That release never throws, and does not
 * wait for the store if the lock was lost.
 */
export interface HeldLock extends AsyncDisposable {
  readonly name: string;
  /** The fencing token: at least 1, and larger than that of every earlier holder of this lock. */
  readonly token: bigint;
  /** `shared` for a reader, otherwise `exclusive`. */
  readonly role: Role;
  /** Identifies this holder among all past and future contenders. Used by `FencedResource`. */
  readonly ref: string;
  /** For a semaphore, the `ref`s of the earlier holders at the time of acquisition. */
  readonly alongside: readonly string[];
  /**
   * Aborts with a `LockLost` if the lock is lost, even while the store is unreachable. Aborts with
   * an `AbortError` at `release()`, or if the body of `run` throws, before the next holder can start.
   * It does not abort when that body returns or an `await using` block ends, except for the result
   * of `campaign`. In `whileLeading` it also aborts when the campaign ends.
   */
  readonly signal: AbortSignal;
  /**
   * The time until which the lock is held unless it is revoked, in ms on the monotonic clock
   * (`performance.now()` by default). Each acknowledged renewal extends it. Timers, and therefore
   * `signal`, fire late in a process that was paused, so check this or `isValid` before acting.
   */
  readonly validUntil: number;
  /**
   * Whether the lock is still held, as far as this process knows without contacting the store. It
   * checks the clock, and aborts `signal` if the deadline has passed.
   */
  readonly isValid: boolean;

  /**
   * Confirms with a linearizable read that the lock has been held without interruption.
   *
   * @throws {LockLost} The lock was lost.
   * @throws {LockError} `unreachable`, `refused`; `invalid-option` if it was already released.
   */
  check(): Promise<void>;

  /** Returns another handle to the same lock, which is released when all its handles are. */
  reenter(): HeldLock;

  /**
   * Releases the lock and resolves when the store confirms. Resolves immediately if the lock was
   * lost or this handle was already released.
   *
   * @throws {LockError} `unreachable` or `refused`, with `mayBlockMs`. The release is retried in
   * the background until the session ends.
   */
  release(): Promise<void>;
}
