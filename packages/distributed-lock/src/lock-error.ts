import { QuorateError } from "@quorate/runtime/errors";
import { brandError, declareNoEffect } from "@quorate/runtime/errors/internal";

/**
 * The reason a call failed. The list is closed, so callers can switch on it exhaustively.
 *
 * - `invalid-option`: an option or argument has the wrong type or range. The message names it.
 * - `acquire-timeout` (`AcquireTimeout`): `waitMs` elapsed. The lock was never held.
 * - `aborted` (`Aborted`): the caller's signal aborted. The lock was never held.
 * - `lock-lost` (`LockLost`): the lock was held and has been lost. `cause` gives the reason.
 * - `session-expired`: the session passed as `session` ended first. The lock was never held. Open a
 *   new session.
 * - `unreachable`: the store failed or did not respond in time. `cause` is its error, if any.
 * - `refused`: the store failed in a way that a retry cannot fix, such as a missing permission or a
 *   programming error. `cause` is its error.
 * - `overloaded`: `maxWaiting` callers are already waiting. No request was sent.
 * - `stale-token`: a fenced resource has seen a newer token. Nothing was changed. Stop the work.
 * - `stopped`: `stop` was called on these locks. The lock is not held.
 */
export type LockErrorCode =
  | "invalid-option"
  | "acquire-timeout"
  | "aborted"
  | "lock-lost"
  | "session-expired"
  | "unreachable"
  | "refused"
  | "overloaded"
  | "stale-token"
  | "stopped";

/** The error that locks throw. Three of its codes also have a subclass. */
export class LockError extends QuorateError<LockErrorCode> {
  static {
    brandError(this, "LockError");
    declareNoEffect(this, [
      "invalid-option",
      "acquire-timeout",
      "aborted",
      "session-expired",
      "overloaded",
      "stale-token",
      "stopped",
    ]);
  }

  override readonly name: string = "LockError";
  /**
   * Set if the store has not confirmed that the caller left the queue or released the lock. The
   * request is retried in the background. If this process exits now, its queue entry can block
   * other callers for about this many ms. If it is not set, no entry is left behind.
   */
  declare mayBlockMs?: number;
}

/** The lock was not acquired within `waitMs`. If the store was failing, `cause` is its error. */
export class AcquireTimeout extends LockError {
  static {
    brandError(this, "AcquireTimeout");
  }

  override readonly name = "AcquireTimeout";

  constructor(message: string, options?: ErrorOptions) {
    super("acquire-timeout", message, options);
  }
}

/** The caller's signal aborted the wait. `cause` is the signal's reason. */
export class Aborted extends LockError {
  static {
    brandError(this, "Aborted");
  }

  override readonly name = "Aborted";

  constructor(message: string, options?: ErrorOptions) {
    super("aborted", message, options);
  }
}

/**
 * The reason a lock was lost.
 *
 * - `expired`: the store expired the session, because no renewal reached it in time.
 * - `revoked`: `forceRelease`, `Locks.stop` or `LockSession.close` was called, or the store lost
 *   the lock in a failover.
 * - `unreachable`: no renewal was acknowledged in time. The state in the store is unknown.
 */
export type LossCause = "expired" | "revoked" | "unreachable";

/** The lock was held and has been lost. Another caller may hold it now. */
export class LockLost extends LockError {
  static {
    brandError(this, "LockLost");
  }

  override readonly name = "LockLost";
  declare readonly cause: LossCause;

  constructor(cause: LossCause, message: string) {
    super("lock-lost", message, { cause });
  }
}
