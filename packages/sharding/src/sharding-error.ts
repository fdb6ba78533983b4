import { QuorateError } from "@quorate/runtime/errors";
import { brandError, declareNoEffect, markNotApplied } from "@quorate/runtime/errors/internal";
import { Validator } from "@quorate/runtime/options/internal";

/**
 * - `invalid-option`: an argument is invalid, or the stored keys do not allow the operation. The
 *   message says what to change.
 * - `cross-shard`: the keys of a transaction, or the two ranges of a merge, are in different groups.
 * - `unavailable`: a store did not respond in time, or no store serves a key. Retry the call.
 * - `no-space`: a store is over its quota.
 * - `corrupt`: an ownership record is invalid, or contradicts another one.
 */
export type ShardingErrorCode =
  | "invalid-option"
  | "cross-shard"
  | "unavailable"
  | "no-space"
  | "corrupt";

/** The error class of this package. Check `code` to tell the cases apart. */
export class ShardingError extends QuorateError<ShardingErrorCode> {
  static {
    brandError(this, "ShardingError");
    // A move can also fail with `invalid-option` after earlier steps.
    declareNoEffect(this, ["cross-shard"]);
  }

  override readonly name = "ShardingError";
}

export const validate: Validator = new Validator((message) =>
  markNotApplied(new ShardingError("invalid-option", message)),
);
