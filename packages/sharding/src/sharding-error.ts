import { brandError, QuorateError } from "@quorate/runtime/errors";

/**
 * - `invalid-option`: what was asked for can never be.
 * - `cross-shard`: the keys of a transaction are in several groups; `@quorate/transactions` does such ones.
 * - `unavailable`: in time, no group was found that serves a key.
 */
export type ShardingErrorCode = "invalid-option" | "cross-shard" | "unavailable";

export class ShardingError extends QuorateError<ShardingErrorCode> {
  static {
    brandError(this, "ShardingError");
  }

  override readonly name = "ShardingError";
}
