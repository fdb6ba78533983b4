import { QuorateError } from "@quorate/runtime/errors";
import { brandError } from "@quorate/runtime/errors/internal";

/**
 * The reason that a call failed. The list is closed, so callers can switch on it exhaustively. A
 * call that throws leaves the locator or range map unchanged.
 *
 * - `invalid-option`: an option or argument has the wrong type, is out of range or is unknown.
 * - `invalid-node`: a node's name is empty, too long, not well-formed Unicode or not a string, its
 *   zone is not a string, or it has an unknown property.
 * - `invalid-weight`: a weight is not a positive finite number, is too large, or is a fraction
 *   where the algorithm requires an integer. Instead of a weight of 0, remove the node.
 * - `invalid-key`: a key is not a string, a `Uint8Array`, a safe integer or a 64-bit bigint.
 * - `duplicate-node`: a node with this name already exists.
 * - `unknown-node`: no node has this name.
 * - `no-nodes`: a key was looked up in an empty locator.
 * - `full`: the change would exceed a limit on nodes, points, buckets or ranges.
 * - `not-last`: jump hashing can only remove the buckets that were added last.
 * - `incompatible`: `plan` received locators that hash keys differently, or not a locator.
 * - `not-acquired`: `release` was called more often than `acquire`.
 * - `invalid-state`: a saved state is corrupt or has an unsupported version.
 * - `no-boundary`: the key passed to `merge` is not the boundary between two ranges.
 * - `different-nodes`: the ranges to merge belong to different nodes.
 * - `stale-epoch`: the range has changed since the caller read its epoch.
 */
export type ConsistentHashingErrorCode =
  | "invalid-option"
  | "invalid-node"
  | "invalid-weight"
  | "invalid-key"
  | "duplicate-node"
  | "unknown-node"
  | "no-nodes"
  | "full"
  | "not-last"
  | "incompatible"
  | "not-acquired"
  | "invalid-state"
  | "no-boundary"
  | "different-nodes"
  | "stale-epoch";

/**
 * `QuorateError`, with a type that does not name it. The build inlines the class so that this
 * package has no dependencies, and its declaration files must not import it either.
 */
const BaseError: new (
  code: ConsistentHashingErrorCode,
  message: string,
  options?: ErrorOptions,
) => Error = QuorateError;

/** The error class of this package. */
export class ConsistentHashingError extends BaseError {
  static {
    brandError(this, "ConsistentHashingError");
  }

  override readonly name = "ConsistentHashingError";
  declare readonly code: ConsistentHashingErrorCode;

  /** Always false, because a call that throws changes nothing. */
  get mayHaveBeenApplied(): boolean {
    return false;
  }
}
