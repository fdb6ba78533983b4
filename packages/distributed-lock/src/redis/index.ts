/**
 * Locks stored in Redis 7 or later, through ioredis or node-redis. A failover can lose a held lock,
 * so use this store to avoid duplicate work, not where a second holder would corrupt data.
 *
 * @packageDocumentation
 */
import type { CoordinationStore } from "../store/coordination-store.ts";
import type { IoredisClient, RedisClient, RedisSentinelClient } from "./redis-client.ts";
import { RedisStore, type RedisStoreDependencies, type RedisStoreOptions } from "./redis-store.ts";

export type {
  IoredisClient,
  RedisClient,
  RedisScriptArguments,
  RedisSentinelClient,
  RedisSubscriber,
} from "./redis-client.ts";
export type { RedisStoreDependencies, RedisStoreOptions } from "./redis-store.ts";
export { StoreError, type StoreErrorCode } from "../store/store-error.ts";

/**
 * Creates a store on a Redis server, a Sentinel deployment or one shard of a cluster. When a caller
 * first has to wait, the store opens one more connection with `client.duplicate()`.
 *
 * `close()`, or its alias `stop()`, rejects all waits with `stopped` and closes that connection. It
 * leaves `client` open and does not release locks, so stop the locks first.
 *
 * The store's `guarantees` are:
 * - `fifo`: contenders are served in order.
 * - No `quorum`: replication is asynchronous, so a failover can lose a lock and admit two holders.
 * - No `fencing`: a failover can also lose the last token. The next token is the server's time in
 *   microseconds, which exceeds the lost ones only if the new primary's clock is not behind.
 * - `clockDependent`: sessions expire by the server's wall clock.
 *
 * @param client An ioredis `Redis` or `Cluster`, or a node-redis client on which `connect()` is
 * called before the first lock is used.
 * @throws A `StoreError` with the code `invalid-option` for any other client or an invalid option.
 */
export function createRedisStore(
  client: RedisClient | RedisSentinelClient | IoredisClient,
  options: RedisStoreOptions = {},
  dependencies: RedisStoreDependencies = {},
): CoordinationStore & AsyncDisposable & { close(): Promise<void>; stop(): Promise<void> } {
  return new RedisStore(client, options, dependencies);
}
// Loads the main entry point's types, so that an app's declarations can name them.
export type {} from "../index.ts"; // oxlint-disable-line unicorn/require-module-specifiers
