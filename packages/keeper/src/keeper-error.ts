import { QuorateError } from "@quorate/runtime/errors";
import { brandError } from "@quorate/runtime/errors/internal";
import { Validator } from "@quorate/runtime/options/internal";

/**
 * The codes of {@link KeeperError}:
 * - `invalid-option`: an argument is invalid.
 * - `corrupt`: a backup, a snapshot or a client's request is malformed, or ZooKeeper's data is
 *   incomplete or has ACLs that a keeper cannot enforce.
 * - `not-empty`: the target of a restore already has znodes, or another restore has started.
 * - `too-many`: a client has exceeded a limit. Passed to `onClientError`. Also a znode that is too
 *   large to restore.
 * - `unavailable`: a majority of the nodes did not respond in time, or a restore has not finished.
 */
export type KeeperErrorCode =
  | "invalid-option"
  | "corrupt"
  | "not-empty"
  | "too-many"
  | "unavailable";

/** The error class of this package. See {@link KeeperErrorCode} for the codes. */
export class KeeperError extends QuorateError<KeeperErrorCode> {
  static {
    brandError(this, "KeeperError");
  }

  override readonly name = "KeeperError";
}

export const validate: Validator = new Validator(
  (message) => new KeeperError("invalid-option", message),
);

const MAX_NAMED_PATHS = 5;

/** Lists paths for a message: the first few, and the number of the others. */
export function describePaths(paths: readonly string[]): string {
  const more = paths.length - MAX_NAMED_PATHS;
  return paths.slice(0, MAX_NAMED_PATHS).join(", ") + (more > 0 ? ` and ${more} more` : "");
}
