import { QuorateError } from "@quorate/runtime/errors";
import { brandError, declareNoEffect } from "@quorate/runtime/errors/internal";
import { Validator } from "@quorate/runtime/options/internal";

/**
 * The reasons why a cluster cannot start or continue:
 *
 * - `invalid-option`: an option or argument is invalid. The message names it.
 * - `address-in-use`: another program listens on one of the cluster's ports.
 * - `already-running`: another cluster or node has locked the data directory.
 * - `wrong-folder`: the data directory is unusable, or holds a different cluster or other files.
 * - `not-running`: no cluster responds at the given address.
 * - `bad-input`: input data is invalid. The message says where.
 * - `node-failed`: a process could not start, or exited. The message includes its exit reason.
 * - `not-ready`: no leader was elected or replicas did not catch up in time, the membership
 *   cannot be changed now, or no ports are free.
 */
export type ClusterErrorCode =
  | "invalid-option"
  | "address-in-use"
  | "already-running"
  | "wrong-folder"
  | "not-running"
  | "bad-input"
  | "node-failed"
  | "not-ready";

/** The error class of this package. */
export class ClusterError extends QuorateError<ClusterErrorCode> {
  static {
    brandError(this, "ClusterError");
  }

  override readonly name = "ClusterError";
}

/**
 * A `not-ready` error from a check that precedes a change of nodes or a drill, so nothing has changed.
 */
export class ChangeRejected extends ClusterError {
  static {
    brandError(this, "ChangeRejected");
    declareNoEffect(this, ["not-ready"]);
  }

  constructor(message: string) {
    super("not-ready", message);
  }
}

export const validate: Validator = new Validator(
  (message) => new ClusterError("invalid-option", message),
);
