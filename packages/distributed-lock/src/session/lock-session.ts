import type { LossCause } from "../lock-error.ts";

/**
 * A lease in the store that any number of locks share. One renewal extends all of them, and all of
 * them are lost when the session ends.
 *
 * Its deadline counts from when the last acknowledged renewal was sent, on this process's monotonic
 * clock. It therefore ends here before it ends in the store, even if the store stops responding.
 */
export interface LockSession extends AsyncDisposable {
  readonly id: string;
  /** `jeopardy` means that renewals are failing but the locks are still held. `ended` is final. */
  readonly state: "safe" | "jeopardy" | "ended";
  /** The time at which its locks stop being valid, in ms on the monotonic clock. */
  readonly validUntil: number;
  /**
   * Subscribes to changes of `state`, and returns a function that unsubscribes. Listeners are
   * called before the locks' signals abort. `close` emits no event.
   */
  onEvent(listener: (event: SessionEvent) => void): () => void;
  /**
   * Ends the session and releases its locks immediately, even those of running `run` bodies. Never
   * rejects, and waits at most `requestTimeoutMs` for the store.
   */
  close(): Promise<void>;
}

/**
 * - `jeopardy`: no renewal was acknowledged for two thirds of the TTL. This is the time to stop
 *   work that must not continue without the locks.
 * - `safe`: a renewal was acknowledged again.
 * - `expired`: the session's locks are lost.
 */
export type SessionEvent =
  | { readonly kind: "jeopardy" | "safe" }
  | { readonly kind: "expired"; readonly cause: LossCause };
