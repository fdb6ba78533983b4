import type { Entry, LogPosition } from "../core/entry.ts";
import type { StorageIds } from "../identity/identity-record.ts";
import type { NodeOptions } from "./node-options.ts";
import type { SnapshotStore } from "./snapshot/snapshot-store.ts";

/** The entries that a node has stored after `base`. */
export interface StoredLog {
  readonly base: LogPosition;
  readonly lastIndex: number;
  /** Returns the available entries from `from` to `to`, inclusive. */
  slice(from: number, to: number): Iterable<Entry>;
}

/**
 * Returns the effective `maxLogBytesInMemory`. It is unlimited if the storage cannot read entries
 * back.
 */
export function bytesInMemory(
  storage: Pick<LogStorage<unknown, never, unknown>, "read">,
  { maxLogBytesInMemory = 16 * 1024 * 1024 }: Pick<NodeOptions, "maxLogBytesInMemory">,
): number {
  return storage.read ? maxLogBytesInMemory : Number.POSITIVE_INFINITY;
}

/**
 * A node's durable storage. `Recovered` is the state that `load` finds, and `Proof` confirms that a
 * `Write` is durable.
 */
export interface LogStorage<Recovered, Write, Proof> {
  readonly snapshots: SnapshotStore;
  /** Names the directory that holds all of this storage, in errors that advise emptying it. */
  readonly dataLocation?: string;
  /**
   * Stores the storage IDs and the cluster ID. Without it, the driver cannot detect lost data, and
   * the node learns its cluster ID again after each restart.
   */
  readonly storageIds?: StorageIds;
  /** Reads the stored state. Must be called once, before any other method. */
  load(): Promise<Recovered>;
  /**
   * Makes a write durable and resolves to its proof. Writes take effect in call order, even when
   * they overlap.
   *
   * A rejection is final: the node stops and never writes again.
   */
  persist(write: Write): Promise<Proof>;
  /**
   * Estimates the size of a write on disk. A leader whose disk is slower than its followers'
   * rejects proposals while more than `maxUncommittedBytes` are waiting to be written.
   */
  bytesOf?(write: Write): number;
  /**
   * Reads the durable entries from `first` to `last`, inclusive, or none if they have been
   * compacted. Without this method, the whole log since the last snapshot stays in memory.
   */
  read?(first: number, last: number): Promise<readonly Entry[]>;
  /** While this returns true, a snapshot retains only the entries that a responsive follower needs. */
  isLowOnSpace?(): boolean;
  /** Allows the entries before `base` to be deleted. */
  compact(base: LogPosition): Promise<void>;
  close(): Promise<void>;
}
