/**
 * One ordered key space over many replicated stores of `@quorate/kv`. Its ranges split, merge and
 * move while they are read and written.
 *
 * @packageDocumentation
 */
export type { MoveOutcome } from "./core/move.ts";
export type { GroupKv, Groups } from "./groups.ts";
export { hashed, hashedSplits } from "./hashed.ts";
export { inNamespace } from "./namespace.ts";
export {
  createShardAdmin,
  type MoveOptions,
  type ShardAdmin,
  type ShardRange,
  type TidyResult,
} from "./shard-admin.ts";
export {
  createShardedKv,
  type Entry,
  type ShardedKv,
  type ShardedKvOptions,
  type ShardedTransaction,
} from "./sharded-kv.ts";
export { ShardingError, type ShardingErrorCode } from "./sharding-error.ts";
export type { ShardingMetrics } from "./sharding-metrics.ts";
