import type { Entries } from "./entries.ts";
import type { LogPosition } from "./entry.ts";

/** The work that a core has produced since the last call of `ready`. */
export interface Ready<Message, Write> {
  /** Messages to send now, in order. They need not wait for `write`. */
  readonly messages: readonly { readonly to: string; readonly message: Message }[];
  /** State to persist. Pass the resulting proof to `persisted`. */
  readonly write: Write | undefined;
  /** If set, restore this node's newest snapshot before applying `committed`. */
  readonly restore: LogPosition | undefined;
  /** Entries to apply, in order. The first has the index `firstCommittedIndex`. */
  readonly committed: Entries;
  readonly firstCommittedIndex: number;
  /** Reads that may be served once their index is applied. */
  readonly reads: readonly ConfirmedRead[];
  /** Reads that will not be confirmed, because this node is no longer the leader. */
  readonly abandonedReads: readonly number[];
  /** Nodes that need this node's newest snapshot. Report the result to `snapshotSent`. */
  readonly snapshotsToSend: readonly string[];
  /** Entries that other nodes need and that are only on disk. Pass them to `entriesRead`. */
  readonly entriesToRead?: readonly EntriesToRead[];
  /** Followers that were found to have lost acknowledged entries. */
  readonly losses?: readonly Loss[] | undefined;
}

/** A follower whose log is shorter than it has acknowledged. */
export interface Loss {
  readonly node: string;
  readonly acknowledgedIndex: number;
  /** The follower's log matches the leader's up to this index at most. */
  readonly retainedIndex: number;
}

/** An inclusive range of entries to read from disk for another node. */
export interface EntriesToRead {
  readonly to: string;
  readonly first: number;
  readonly last: number;
}

/** A read that may be served once `index` is applied. */
export interface ConfirmedRead {
  readonly id: number;
  readonly index: number;
  /** The time from the read's arrival for which a quorum votes for no other leader. */
  readonly leaseMs?: number;
}

/** The result of a change that a leader accepted. */
export interface ChangeEnd {
  readonly id: number;
  /**
   * Log index of the new configuration. Undefined if the change was rejected or leadership lost.
   */
  readonly index: number | undefined;
  /** Set if the change was rejected before any part of it reached the log. */
  readonly rejected?: "no-quorum";
}
