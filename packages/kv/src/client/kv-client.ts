import type { ReadConsistency } from "@quorate/replication";
import type { BackupPart } from "../backup/export-backup.ts";
import type { BytesLike } from "../byte-string.ts";
import type { Lease } from "../lease/lease-table.ts";
import type { KvMachineOptions } from "../machine-options.ts";
import type { Delete, Put, Range, Transaction } from "../operation.ts";
import type {
  AdvanceRevisionResult,
  CompactResult,
  ConfigureResult,
  DeleteResult,
  DisarmResult,
  KeyValue,
  PutResult,
  RangeResult,
  RevokeLeaseResult,
  TransactionResult,
} from "../operation-result.ts";
import type { KeyRange } from "../prefix.ts";
import type { TimeToLive } from "../protocol/protocol.ts";
import type { CacheOptions, KvCache } from "./cache/kv-cache.ts";
import type { CallOptions } from "./client-options.ts";
import type { RestoreOptions } from "./import-parts.ts";
import type { KvLease } from "./lease/client-lease.ts";
import type { GrantLeaseOptions } from "./lease/client-leases.ts";
import type { ExtendedKvWatch, KvWatch, WatchOptions } from "./watch/kv-watch.ts";
import type { WriteOutcome } from "./write-outcome.ts";
import type { KvClientMetrics } from "./call-metrics.ts";

/** Options that every read accepts. */
export interface ReadCallOptions extends CallOptions {
  /** A `stale` read needs no quorum but may miss recent writes. @default "linearizable" */
  readonly consistency?: ReadConsistency;
}

export type PutOptions = CallOptions & Omit<Put, "kind" | "key" | "value">;
export type DeleteOptions = CallOptions & Pick<Delete, "prevKv">;
export type RangeOptions = ReadCallOptions & Omit<Range, "kind" | "key" | "rangeEnd">;

/**
 * A client of a replicated store. Strings passed as keys and values are encoded as UTF-8. Keys and
 * values in results are copies, which you can modify or retain.
 *
 * A write is retried within a session until its deadline, and is applied at most once. Cluster
 * failures are reported in its `WriteOutcome`; the promise rejects with `invalid-option` for an
 * invalid argument. Concurrent writes may be applied in any order, so await one write to order it
 * before another.
 *
 * Calls made in the same turn of the event loop share a message, up to 256 of them, if they have
 * the same kind, consistency and timeout. That is much cheaper than sending them one by one. An
 * idle client sends its first calls without waiting for the rest of the turn.
 *
 * Small byte arrays in results share Node.js's buffer pool, so pass `new Uint8Array(value)` to a
 * worker thread. A client can have 100,000 watches.
 */
export interface KvClient extends AsyncDisposable {
  /** Sets the value of a key. */
  put(key: BytesLike, value: BytesLike, options?: PutOptions): Promise<WriteOutcome<PutResult>>;
  /** Deletes a key or a range of keys. */
  delete(keys: BytesLike | KeyRange, options?: DeleteOptions): Promise<WriteOutcome<DeleteResult>>;
  /** Atomically runs the operations of one branch, at one revision. See `Transaction`. */
  transaction(
    transaction: Omit<Transaction, "kind">,
    options?: CallOptions,
  ): Promise<WriteOutcome<TransactionResult>>;
  /**
   * Returns a key's entry, or undefined if the key does not exist.
   *
   * @throws Same as `range`.
   */
  get(key: BytesLike, options?: ReadCallOptions): Promise<KeyValue | undefined>;
  /**
   * Returns the entries in a key range.
   *
   * @throws {KvError} `unavailable`, `overloaded`, `stopped`, `invalid-option`, or a
   *   `CommandErrorCode`.
   * @throws The signal's reason, if it aborts.
   */
  range(keys: KeyRange, options?: RangeOptions): Promise<RangeResult>;
  /**
   * Runs a read-only transaction, for example to read several ranges at one revision. It adds
   * nothing to the log.
   *
   * @throws Same as `range`, and `not-a-read` if the transaction contains a write.
   */
  read(
    transaction: Omit<Transaction, "kind">,
    options?: ReadCallOptions,
  ): Promise<TransactionResult>;
  /**
   * Watches a key or a range for changes. See `KvWatch`. All watches of a client share one stream
   * to one node, which need not be the leader.
   *
   * @throws {KvError} `invalid-option`, `empty-key`.
   */
  watch(keys: BytesLike | KeyRange, options?: WatchOptions): KvWatch;
  /**
   * Grants a lease. By default, the client renews it until it is lost or revoked, or until the
   * client stops.
   *
   * @throws {KvError} A `WriteRejection`, or `unknown` if the lease may have been granted. Such a
   *   lease expires on its own.
   * @throws The signal's reason, if it aborts.
   */
  grantLease(options: GrantLeaseOptions): Promise<KvLease>;
  /** Revokes a lease of any client, and deletes its keys in one revision. */
  revokeLease(id: number, options?: CallOptions): Promise<WriteOutcome<RevokeLeaseResult>>;
  /**
   * Returns a lease's remaining time and keys, or undefined if the lease does not exist.
   *
   * @throws Same as `range`.
   */
  timeToLive(id: number, options?: CallOptions): Promise<TimeToLive | undefined>;
  /**
   * Returns all leases in the store, ordered by ID.
   *
   * @throws Same as `range`.
   */
  leases(options?: CallOptions): Promise<readonly Lease[]>;
  /** Discards the history before a revision. See `Compact`. */
  compact(revision: number, options?: CallOptions): Promise<WriteOutcome<CompactResult>>;
  /**
   * Exports a backup part, like `KvStateMachine.exportFrom`. It contains every write acknowledged
   * before the call. Read it promptly and to its end, because a node holds resources for it until
   * then. No attempt starts after `timeoutMs`, but a running attempt may finish later.
   *
   * @throws {KvError} `compacted`, `future-revision`, `unavailable`, `stopped`.
   * @throws The signal's reason, if it aborts.
   */
  exportFrom(revision: number, options?: CallOptions): Promise<BackupPart>;
  /**
   * Restores a backup, given as a full part followed by its incremental parts. The store must never
   * have been written to, and no other client may write during the restore. Keys keep their
   * revisions and versions, leases keep their IDs, and the store gets the backup's ID.
   * The history of keys is not restored. If the restore
   * fails partway, start again with an empty store.
   *
   * @returns The store's revision, which is above all that it has issued. See `skipRevisions`.
   * @throws {KvError} Before anything is written: `truncated`, `corrupt`, `wrong-part`,
   *   `unsupported-version`, `compacted`, `future-revision`, `no-space`. Later: `unknown`, or a
   *   `WriteRejection` such as `not-empty`.
   */
  importFrom(
    parts: readonly AsyncIterable<Uint8Array>[],
    options?: RestoreOptions,
  ): Promise<number>;
  /** Clears the quota alarm, so that writes are no longer rejected with `no-space`. */
  disarm(options?: CallOptions): Promise<WriteOutcome<DisarmResult>>;
  /**
   * Stops the client. Calls in flight finish their current attempt but are not retried, so this
   * resolves within `attemptTimeoutMs`. Watches fail and leases are lost with `stopped`, and caches
   * stop. Calling it again has no effect.
   *
   * A transport that you passed in is not stopped.
   */
  stop(): Promise<void>;
}

/**
 * The client that `createKvClient` returns. It adds strings and caches to `KvClient`, which is the
 * smaller interface for wrappers and test doubles to implement.
 */
export interface ExtendedKvClient extends KvClient {
  /**
   * The ID of the store that replied most recently. Backups and restores carry it, so it changes
   * only if the store is wiped or replaced by another. Undefined until a node has reported one.
   */
  readonly storeId: string | undefined;
  /**
   * An opaque name of the store's current history. It changes when the store is wiped, restored or
   * recovered, and once when an upgraded cluster first gets an ID. Undefined until a node has
   * reported one.
   */
  readonly history: string | undefined;
  metrics(): KvClientMetrics;
  /**
   * Returns a key's value decoded as UTF-8, or undefined if the key does not exist.
   *
   * @throws Same as `range`.
   */
  getString(key: BytesLike, options?: ReadCallOptions): Promise<string | undefined>;
  /**
   * Returns all keys that start with `prefix` and their values, decoded as UTF-8, in key order.
   * They are read in one request, so use `scan` for more than 8 MiB.
   *
   * @throws Same as `range`.
   */
  getStrings(prefix: BytesLike, options?: ReadCallOptions): Promise<Map<string, string>>;
  watch(keys: BytesLike | KeyRange, options?: WatchOptions): ExtendedKvWatch;
  /**
   * Loads all keys that start with `prefix` into memory and keeps them current. See `KvCache`.
   *
   * @throws Same as `range`, and `result-too-large` if the keys exceed `maxBytes`.
   */
  cache(prefix: BytesLike, options?: CacheOptions): Promise<KvCache>;
  /**
   * Raises the store's revision to at least `revision` (up to 3 * 2^46), so that fencing tokens continue
   * above those of a store that this one replaces. Earlier history is compacted. Every node must
   * run a release that has this method.
   */
  advanceRevision(
    revision: number,
    options?: CallOptions,
  ): Promise<WriteOutcome<AdvanceRevisionResult>>;
  /**
   * Changes the given settings on all replicas, and returns all settings. A higher `quotaBytes`
   * also clears the quota alarm. Rejected with `unsupported-version` while a node may run 0.2.0.
   */
  configure(
    settings: KvMachineOptions,
    options?: CallOptions,
  ): Promise<WriteOutcome<ConfigureResult>>;
  /**
   * Gives the store the ID of a backup whose keys were copied into it.
   *
   * @internal
   */
  adoptStoreId(storeId: string, options?: CallOptions): Promise<WriteOutcome<unknown>>;
  /**
   * Requests all nodes to delay writes for `holdMs`, or with 0 to resume them. Best effort.
   *
   * @internal
   */
  holdWrites(holdMs: number): void;
}
