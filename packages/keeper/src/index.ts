/**
 * A coordination service that ZooKeeper's clients can use, on Raft or Paxos.
 *
 * @example
 * ```ts fragment
 * await using keeper = await startKeeper({ directory: "data", port: 2181 });
 * ```
 *
 * @packageDocumentation
 */
export { KeeperError, type KeeperErrorCode } from "./keeper-error.ts";
export type { KeeperClient, SessionExpiry } from "./server/clients.ts";
export {
  type Keeper,
  type KeeperMetrics,
  type KeeperOptions,
  startKeeper,
} from "./start-keeper.ts";
