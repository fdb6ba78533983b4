import { brandError, QuorateError } from "@quorate/runtime/errors";
import { Validator } from "@quorate/runtime/options";

/**
 * Why a call failed. A closed list:
 *
 * - `invalid-option`: an option or argument is out of its range; the message names it.
 * - `unavailable`: no quorum answered in time, so that freshness cannot be shown. Nothing was done.
 * - `stopped`: the node was stopped, or was not started.
 * - `corrupt`: bytes that a log or a snapshot gave are not what was put there.
 * - `wrong-directory`: the data belongs to another node, to another cluster, or to the cluster before it was
 *   recovered without this node.
 * - `data-lost`: the node took part before, with data that its directory does not have. It must not vote;
 *   the message says what to do.
 * - `damaged`: a file holds what was not written there; `cause` says where. Nothing was changed.
 * - `storage-failed`: a write failed. Final: the node has stopped, and must be opened anew.
 * - `invariant-broken`: the algorithm or the state machine broke a promise. Final, as above.
 */
export type ReplicationErrorCode =
  | "invalid-option"
  | "unavailable"
  | "stopped"
  | "corrupt"
  | "wrong-directory"
  | "data-lost"
  | "damaged"
  | "storage-failed"
  | "invariant-broken";

/** Validates the options and arguments of this package. @internal */
export const validate: Validator = new Validator(
  (message) => new ReplicationError("invalid-option", message),
);

/** The only error that a replicated log, and a node of one, throw of their own; how a *proposal* ends is an `Outcome`. */
export class ReplicationError extends QuorateError<ReplicationErrorCode> {
  static {
    brandError(this, "ReplicationError");
  }

  override readonly name = "ReplicationError";
}

/**
 * Throws where an invariant of an algorithm is broken: whatever happens next could only make it worse, so the node
 * stops at the transition that would have broken it.
 *
 * @throws {ReplicationError} `invariant-broken`.
 */
export function invariant(holds: unknown, message: string): asserts holds {
  if (!holds) throw new ReplicationError("invariant-broken", message);
}
