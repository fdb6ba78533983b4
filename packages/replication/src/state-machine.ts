import { is, type Rule } from "@quorate/runtime/options/internal";
import type { DurableState } from "./durable-state.ts";

/**
 * The state that a replicated log keeps identical on all nodes. It must be deterministic: the same
 * commands in the same order produce the same state and results on every node. It must therefore
 * not depend on a clock, random numbers, the environment or an unspecified iteration order.
 *
 * Commands and results are bytes, whose format the state machine defines.
 */
export interface StateMachine {
  /**
   * Provided by a machine that persists its own state. Without it, the machine starts empty and is
   * rebuilt from a snapshot and the log. `restore` may replace this object.
   */
  readonly durable?: DurableState | undefined;
  /**
   * Lets the node apply commands while it reads a snapshot's chunks. Set it only if `snapshot()`
   * captures the state before it returns, so that a later `apply` or `restore` cannot affect the
   * chunks. An `async *snapshot()` never does, because its body runs when the first chunk is
   * requested, so the node still pauses for it.
   *
   * @default false
   */
  readonly concurrentSnapshots?: boolean | undefined;
  /** Passes the log's own bytes to `apply`, which must never modify them. @internal */
  readonly borrowsCommands?: boolean | undefined;
  /**
   * Applies committed commands in order, and synchronously returns one result per command. Indices
   * increase, and each is applied to this state once. Sessions retain results, so do not modify a
   * result after returning it.
   *
   * Must not throw: report an invalid command in its result. A throw stops the node with
   * `invariant-broken`, because the state can no longer be trusted.
   */
  apply(entries: readonly Committed[]): Uint8Array[];
  /**
   * Serializes the state, in chunks of any size. Unless `concurrentSnapshots` is set, the node
   * calls neither `apply` nor `restore` until it has read the last chunk, so a generator may
   * iterate over the live state. A chunk's buffer may be reused once the next chunk is requested.
   */
  snapshot(): AsyncIterable<Uint8Array>;
  /**
   * Replaces the state with a snapshot from this node or another. The bytes are those that
   * `snapshot` produced, but **chunk boundaries are not preserved**. Read all chunks before
   * replacing the state. If `chunks` throws, keep the old state and let the error propagate.
   *
   * A failure stops the node, or rejects `start()`, with `state-machine-failed`. At startup, one of
   * Quorate's own errors, such as a `KvError`, is passed on unchanged. Leaving chunks unread is
   * a failure.
   */
  restore(chunks: AsyncIterable<Uint8Array>): Promise<void>;
}

/** A committed command and its position in the log. */
export interface Committed {
  /** Log index, starting at 1. Some indices hold no command. */
  readonly index: number;
  /**
   * A copy that the machine may retain and modify. It may share its buffer with other data, and
   * retaining it keeps that whole buffer alive.
   */
  readonly command: Uint8Array;
}

/** Rule for an argument or option that must be a `StateMachine`. */
export const STATE_MACHINE_RULE: Rule = is.object(
  "a StateMachine (an object with the methods apply, snapshot and restore)",
  ["apply", "snapshot", "restore"],
);
