import type { ByteString } from "../byte-string.ts";
import type { Entry } from "../history/entry.ts";
import type { Records } from "./records.ts";

/**
 * Read access to an engine's versions. Ranges follow the conventions of `Range`. An engine that
 * copies values may stop early once the returned values exceed `maxBytes`. It still returns a
 * range's second entry, if there is one, because that is how the caller detects further keys.
 */
export interface StoreReads {
  /** The current number of keys. */
  readonly size: number;
  /** Returns the current version of a key, or undefined if the key does not exist. */
  get(key: ByteString): Entry | undefined;
  /** Returns the current versions in a range, in ascending key order, at most `max`. */
  range(key: ByteString, rangeEnd: ByteString, max?: number, maxBytes?: number): Entry[];
  /** Returns the current versions in a range, in descending key order, at most `max`. */
  rangeDown(key: ByteString, rangeEnd: ByteString, max: number, maxBytes?: number): Entry[];
  /** Counts the current keys in a range. */
  count(key: ByteString, rangeEnd: ByteString): number;
  /** Same as `range`, at a revision that is not before the compacted one. */
  rangeAt(
    revision: number,
    key: ByteString,
    rangeEnd: ByteString,
    max?: number,
    maxBytes?: number,
  ): Entry[];
  /**
   * Returns the changes from `revision` onward in write order, including tombstones. Stops after
   * the revision that reaches `max` changes. `revision` must not be before the compacted one.
   */
  changes(revision: number, max: number, maxBytes?: number): Entry[];
}

/** The result of `sweep`. */
export interface Swept {
  readonly removed: readonly Entry[];
  /** Everything before this revision has been swept. */
  readonly upTo: number;
}

/** A point-in-time view of the versions, for a snapshot. */
export interface StoreView {
  /** Each key's last version before the swept revision, if it has one. */
  base(): Iterable<Entry>;
  /** The unswept changes from revision `from` onward, in write order. */
  changes(from: number): Iterable<Entry>;
  /** Releases the view's resources. It must not be read afterwards. */
  release(): void;
}

/**
 * Storage for the versions of keys. The store decides what to write, and the engine only stores and
 * retrieves it. Reads and writes are synchronous, and reads see the writes of the open transaction.
 */
export interface StoreEngine extends StoreReads {
  /** Maximum key size in bytes. */
  readonly maxKeyBytes: number;
  /** Undefined if the engine is not persistent. */
  readonly records: Records | undefined;
  /** The directory that holds the data, for error messages. */
  readonly stateDirectory?: string | undefined;
  /**
   * Set while too many batches wait to become durable. The log applies nothing until it settles.
   */
  readonly backlog?: Promise<void> | undefined;
  /**
   * Runs `run`, whose changes become durable atomically. Calls may be nested. If `isLogged`, a log
   * can replay the changes, so they may become durable later.
   */
  batch<R>(run: () => R, isLogged?: boolean): R;
  /** Resolves when all earlier changes are on disk. */
  flush(): Promise<void>;
  /** Creates an empty engine, which replaces this one when its `adopt` is called. Flush first. */
  fresh(): StoreEngine;
  /**
   * Atomically replaces the engine whose `fresh` created this one, and discards that engine's data.
   */
  adopt(): void;
  close(): Promise<void>;
  /** Appends a version to its key, and to the end of the change log. */
  write(entry: Entry): void;
  /** Commits the open transaction. */
  commit(): void;
  /** Undoes the writes since the last `commit`. */
  rollback(): void;
  /**
   * Removes the next batch of history that reads and watches from revision `below` onward do not
   * need. Takes the oldest changes out of the change log, in whole revisions until there are at
   * least `max`. For each such change, removes the key's earlier versions, and the change itself if
   * it is a tombstone.
   */
  sweep(below: number, max: number): Swept;
  /** Adds an already swept version. The engine must have no other version of its key. */
  load(entry: Entry): void;
  view(): StoreView;
}
