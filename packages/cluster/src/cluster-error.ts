import { brandError, QuorateError } from "@quorate/runtime/errors";
import { Validator } from "@quorate/runtime/options";

/**
 * Why a cluster cannot start or go on. A closed list:
 *
 * - `invalid-option`: an option is out of its range; the message names it.
 * - `address-in-use`: another program listens on a port of the cluster's.
 * - `already-running`: another cluster, or another node, runs on the folder.
 * - `wrong-folder`: the folder holds a cluster of another size, or something else.
 * - `not-running`: no cluster answers where one was looked for.
 * - `bad-input`: what was given to the cluster is not as it should be; the message says where.
 * - `node-failed`: a process could not start, or ended; the message is what it said.
 * - `not-ready`: no leader was elected, or replicas did not catch up, in time; or nodes cannot be changed now.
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

/** The only error that this package throws of its own. */
export class ClusterError extends QuorateError<ClusterErrorCode> {
  static {
    brandError(this, "ClusterError");
  }

  override readonly name = "ClusterError";
}

/** @internal */
export const validate: Validator = new Validator(
  (message) => new ClusterError("invalid-option", message),
);
