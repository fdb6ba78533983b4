import { type Entries, isAtLeastAsUpToDate } from "@quorate/replication/internal";
import type { LogPosition } from "@quorate/replication/driver";

/*
 * Every message has the sender's accepted epoch. None relies on the order of messages or on a
 * connection: each names the zxids to which it applies.
 */

/** Identifies a transaction and all before it. `term` is its epoch, and `index` its counter. */
export type Zxid = LogPosition;

/** How recent a history is. */
export interface Recency {
  /** The epoch of the last leader with which the node has synchronized. */
  readonly currentEpoch: number;
  readonly last: Zxid;
}

export function isAtLeastAsRecent(history: Recency, other: Recency): boolean {
  if (history.currentEpoch !== other.currentEpoch) return history.currentEpoch > other.currentEpoch;
  return isAtLeastAsUpToDate(history.last, other.last);
}

/** Phase 0: the state of a node that looks for a leader. With a vote, it is also CEPOCH. */
export interface Notification extends Recency {
  readonly type: "notification";
  readonly epoch: number;
  readonly isCandidate: boolean;
  /** Whether the sender's own timer started its election, and not another notification. */
  readonly isInitiator: boolean;
  /** Whether the sender has a recent notification from the receiver. */
  readonly receivesYou: boolean;
  readonly votesForYou: boolean;
}

/** Phase 1, NEWEPOCH. The sender has durably accepted `epoch`, so it never proposes it again. */
export interface NewEpoch {
  readonly type: "new-epoch";
  readonly epoch: number;
  /** Set in a leadership transfer, which a follower of a live leader accepts too. */
  readonly byTransfer: boolean;
}

/** Phase 1, ACK-E: the sender's durable history. It also requests synchronization at any time. */
export interface AckEpoch extends Recency {
  readonly type: "ack-epoch";
  readonly epoch: number;
  /** Whether the receiver's NEWEPOCH made the sender accept `epoch`. True for one receiver only. */
  readonly isPromise: boolean;
  /** The `inquiry` of the ping that it answers, or 0. */
  readonly inquiry: number;
}

/** Phase 2, TRUNC: a history that ends at `reported` shares nothing after `to` with the leader's. */
export interface Truncate {
  readonly type: "truncate";
  readonly epoch: number;
  readonly reported: Zxid;
  readonly to: Zxid;
}

/** Phase 2, NEWLEADER: the epoch's initial history ends at `last`. */
export interface NewLeader {
  readonly type: "new-leader";
  readonly epoch: number;
  readonly last: Zxid;
}

/** DIFF in phase 2 and PROPOSE in phase 3. */
export interface Proposal {
  readonly type: "proposal";
  readonly epoch: number;
  readonly previous: Zxid;
  readonly commitIndex: number;
  readonly entries: Entries;
}

/** The sender durably has the leader's history up to `index`. */
export interface Ack {
  readonly type: "ack";
  readonly epoch: number;
  readonly index: number;
  /** Whether `epoch` is its current epoch. The first such ack is ACK-LD, and only these count. */
  readonly isSynchronized: boolean;
}

/** COMMIT-LD and COMMIT, if no proposal carries them. */
export interface Commit {
  readonly type: "commit";
  readonly epoch: number;
  readonly upTo: Zxid;
}

/** A heartbeat. Its `pong` confirms the leadership for `round`. */
export interface Ping {
  readonly type: "ping";
  readonly epoch: number;
  readonly committed: Zxid;
  readonly round: number;
  /** Unless it is 0, the receiver also reports its history. */
  readonly inquiry: number;
}

export interface Pong {
  readonly type: "pong";
  readonly epoch: number;
  readonly round: number;
}

/** Makes the receiver start phase 1 without an election. */
export interface TakeOver {
  readonly type: "take-over";
  readonly epoch: number;
}

/** The reply to a message of an earlier epoch. */
export interface Outdated {
  readonly type: "outdated";
  readonly epoch: number;
}

/** Only the node that has completed phase 1 of an epoch sends these. */
export type LeaderMessage = Truncate | NewLeader | Proposal | Commit | Ping | TakeOver;

/** A message that can be sent immediately, because it guarantees nothing that a crash could undo. */
export type FreeMessage = LeaderMessage | Notification | Pong | Outdated;

/** A message that can be sent only once the state that it reports is durable. */
export type PromisingMessage = NewEpoch | AckEpoch | Ack;

export type Message = FreeMessage | PromisingMessage;
