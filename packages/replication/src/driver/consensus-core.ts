import type { Entry, LogPosition } from "../core/entry.ts";
import type { CatchUpBytes } from "../core/progress.ts";

/** What a core wants done, since the last time it was asked. */
export interface Ready<Message, Write> {
  /** To be sent now, in this order; also before `write` is done. */
  readonly messages: readonly { readonly to: string; readonly message: Message }[];
  /** To be made durable; its proof goes to `persisted`. */
  readonly write: Write | undefined;
  /** The state machine is to take over this node's newest snapshot, before `committed` is applied. */
  readonly restore: LogPosition | undefined;
  /** To be applied, in order; the first stands at `firstCommittedIndex`. */
  readonly committed: readonly Entry[];
  readonly firstCommittedIndex: number;
  /** Reads that may be served once their index is applied. */
  readonly reads: readonly ConfirmedRead[];
  /** Reads that will not be confirmed, since this node no longer leads. */
  readonly abandonedReads: readonly number[];
  /** Nodes that need this node's newest snapshot; its end goes to `snapshotSent`. */
  readonly snapshotsToSend: readonly string[];
  /** Entries that nodes need and that are on disk alone; they go to `entriesRead`. */
  readonly entriesToRead?: readonly EntriesToRead[];
}

/** Entries that are to be read from the disk for another node, both ends included. */
export interface EntriesToRead {
  readonly to: string;
  readonly first: number;
  readonly last: number;
}

/** A read that may be served once `index` is applied. */
export interface ConfirmedRead {
  readonly id: number;
  readonly index: number;
}

/** What a core knows of its cluster and of its own log's beginning. */
export interface Standing {
  readonly id: string;
  readonly leader: string | undefined;
  /** Raft's term or Paxos' ballot round. */
  readonly term: number;
  /** What this node's newest snapshot covers. */
  readonly snapshot: LogPosition;
  /** Given by an algorithm that has leases. */
  readonly commitIndex?: number;
}

/**
 * An algorithm that agrees on a log, as a synchronous state machine without I/O: messages, proposals,
 * completed writes and the passing of time go in, and `ready` says what is to be done.
 *
 * What it throws, from any input, is a broken invariant: the node must stop.
 */
export interface ConsensusCore<Message, Write, Proof> {
  readonly server: Standing;
  /** Lets time pass. To be called several times a heartbeat. False when nothing came of it. */
  tick(elapsedMs: number): boolean | void;
  /**
   * Those who wait together with this node for something to do; undefined while time must pass. When one of them
   * dies, or does not answer, `wake` is to be called.
   */
  readonly quiescentWith?: readonly string[] | undefined;
  /** Ends that; somebody was silent for so long. */
  wake?(silentMs?: number): void;
  receive(from: string, message: Message): void;
  /**
   * Adds a copy of a command to the log and returns its index; undefined when this node does not lead,
   * and `overloaded` when too much is uncommitted already. Nothing was done then.
   *
   * `timeoutMs` is how long the caller waits. A core that queues commands may replace one that has
   * waited this long with a no-op, if `mayDrop` is true.
   */
  propose(
    payload: Uint8Array,
    timeoutMs?: number,
    mayDrop?: boolean,
  ): number | "overloaded" | undefined;
  /** Asks to confirm that this node leads; false when it does not. Ends in `reads` or `abandonedReads`. */
  read(id: number): boolean;
  /**
   * Has another voter lead: `to`, or the one that has most. When it is urgent, this node is about to end.
   * False when it does not lead, or nobody could.
   */
  handOver?(to?: string, isUrgent?: boolean): boolean;
  /** True while a leadership transfer makes `propose` return `overloaded`. */
  readonly isTransferring?: boolean;
  /** The state machine held all up to `index` when the node started, which may be beyond its snapshot. */
  appliedBefore?(index: number): void;
  /** Whether the state machine is taking over a snapshot: meanwhile this node does not ask to lead. */
  restoring(isRestoring: boolean): void;
  /** A write, and all before it, are durable. */
  persisted(proof: Proof): void;
  /** Whether a snapshot that a leader of `term` offers would be taken, as far as can be said now. */
  wantsSnapshot(term: number, last: LogPosition): boolean;
  /** One that is not wanted was offered: whoever offers it may not know how far this node is. */
  snapshotDeclined?(from: string, term: number, last: LogPosition): void;
  /** A snapshot that a leader of `term` sent is on disk, with what `membersAt` gave there. */
  snapshotReceived(from: string, term: number, last: LogPosition, members?: Uint8Array): void;
  /** What a snapshot that ends at `index` must say of who votes, for an algorithm that keeps it there. */
  membersAt?(index: number): Uint8Array | undefined;
  /** What `to` is sent ends at `index`, which may not be this node's newest snapshot. */
  snapshotBegun?(to: string, index: number): void;
  snapshotSent(to: string, index: number, arrived: boolean): void;
  /** Entries that `ready` asked for, from `first` on; none when they could not be read. */
  entriesRead?(to: string, first: number, entries: readonly Entry[]): void;
  /**
   * A snapshot of the state at `position`, which is applied, is on disk: what stands before the last
   * `keepEntries` places up to it may be forgotten, or more or less as `keepBytes` says. Returns the
   * place that the log now begins after.
   */
  compact(position: LogPosition, keepEntries: number, keepBytes?: CatchUpBytes): LogPosition;
  /** What is to be done, since the last call. */
  ready(): Ready<Message, Write>;
}

/** A core to those who deal neither in messages nor in writes. */
export type ReadsAndSnapshots = Omit<
  ConsensusCore<unknown, unknown, unknown>,
  "receive" | "persisted" | "ready"
>;

/** Where inputs go in; undefined when the core has stopped for good. */
export interface CoreInput {
  readonly core: ReadsAndSnapshots;
  input<T>(give: (core: ReadsAndSnapshots) => T): T | undefined;
}

/** How messages look on the wire. */
export interface MessageCodec<Message> {
  encode(message: Message): Uint8Array;
  /** Undefined for what no version of this program sends. */
  decode(bytes: Uint8Array): Message | undefined;
}
