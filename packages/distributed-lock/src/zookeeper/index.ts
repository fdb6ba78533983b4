/**
 * A lock store on ZooKeeper 3.5 or later, using npm `node-zookeeper-client`.
 *
 * @packageDocumentation
 */
import type { CoordinationStore } from "../store/coordination-store.ts";
import type { ConnectZooKeeper } from "./zookeeper-client.ts";
import {
  ZooKeeperStore,
  type ZooKeeperStoreDependencies,
  type ZooKeeperStoreOptions,
} from "./zookeeper-store.ts";

export type {
  ConnectZooKeeper,
  ZooKeeperClient,
  ZooKeeperStat,
  ZooKeeperTransaction,
} from "./zookeeper-client.ts";
export type { ZooKeeperStoreDependencies, ZooKeeperStoreOptions } from "./zookeeper-store.ts";
export { StoreError, type StoreErrorCode } from "../store/store-error.ts";

/**
 * Creates a lock store on a ZooKeeper ensemble. Its `stop` method, and the equivalent `close`,
 * aborts all waits and closes all sessions and connections.
 *
 * The store provides `fencing`, `fifo` and `quorum`, and does not depend on wall clocks. A token is
 * the ID of the transaction (zxid) that created the contender's node. One empty node per lock name
 * remains after use.
 *
 * Each lock session is a ZooKeeper session of this process, so only the store object that opened it
 * can renew it, join with it or close it. The store closes a session that is not renewed in time.
 *
 * @param connect Creates a client that is not connected yet. The store calls it once per session
 * and once for reads and watches, and connects and closes each client. Leave the client's `retries`
 * at its default of 0, because the locks decide what to retry.
 * @throws {StoreError} `invalid-option` if `connect` or an option is invalid. If `connect` returns
 * an unsupported client, the store's methods reject with that code.
 */
export function createZooKeeperStore(
  connect: ConnectZooKeeper,
  options: ZooKeeperStoreOptions = {},
  dependencies: ZooKeeperStoreDependencies = {},
): CoordinationStore & AsyncDisposable & { stop(): Promise<void>; close(): Promise<void> } {
  return new ZooKeeperStore(connect, options, dependencies);
}
// Loads the main entry point's types, so that an app's declarations can name them.
export type {} from "../index.ts"; // oxlint-disable-line unicorn/require-module-specifiers
