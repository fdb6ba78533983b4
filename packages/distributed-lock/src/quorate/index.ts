/**
 * A lock store on `@quorate/kv`, which runs inside your own processes and needs no other server.
 *
 * @example
 * ```ts
 * import { createLocks } from "@quorate/distributed-lock";
 * import { createQuorateStore } from "@quorate/distributed-lock/quorate";
 * import { startLocalKv } from "@quorate/kv/local"; // In production, use connectKv().
 *
 * await using kv = await startLocalKv();
 * await using locks = createLocks(createQuorateStore(await kv.client()));
 * await locks.mutex("orders/7").run(({ token }) => console.log(`held under token ${token}`));
 * ```
 *
 * @packageDocumentation
 */
import type { CoordinationStore, StoreCall } from "../store/coordination-store.ts";
import {
  type QuorateClient,
  QuorateStore,
  type QuorateStoreDependencies,
  type QuorateStoreOptions,
} from "./quorate-store.ts";

export type {
  QuorateClient,
  QuorateStoreDependencies,
  QuorateStoreOptions,
} from "./quorate-store.ts";
export { StoreError, type StoreErrorCode } from "../store/store-error.ts";

/** A lock store on `@quorate/kv`. */
export interface QuorateCoordinationStore extends CoordinationStore, AsyncDisposable {
  /** Returns the names of all queues that have contenders. Costs one linearizable read each. */
  queues(call?: StoreCall): Promise<readonly string[]>;
  /**
   * Aborts all waits and rejects later calls. Does not stop the client, and leaves open sessions to
   * expire. Idempotent.
   */
  stop(): Promise<void>;
  /** Same as `stop`. */
  close(): Promise<void>;
}

/**
 * Creates a lock store on a `@quorate/kv` cluster. Stop the store before you stop the client.
 *
 * The store provides `fencing`, `fifo` and `quorum`, and does not depend on wall clocks. A token is
 * the create revision of the contender's key, which never decreases in a failover. A session is a
 * lease, which the leader times in whole seconds on its monotonic clock. A new leader restarts the
 * TTL, so a dead holder's lock may be released later than its TTL, but never earlier.
 *
 * @param client A client from `connectKv`, `createKvClient` or the `client` method of a local
 * store.
 * @throws {StoreError} `invalid-option` if the client or an option is invalid.
 */
export function createQuorateStore(
  client: QuorateClient,
  options: QuorateStoreOptions = {},
  dependencies: QuorateStoreDependencies = {},
): QuorateCoordinationStore {
  return new QuorateStore(client, options, dependencies);
}
// Loads the main entry point's types, so that an app's declarations can name them.
export type {} from "../index.ts"; // oxlint-disable-line unicorn/require-module-specifiers
