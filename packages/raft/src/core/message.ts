import type { Entries, Members } from "@quorate/replication/internal";
import type { LogPosition } from "@quorate/replication/driver";

/*
 * The messages of "In Search of an Understandable Consensus Algorithm" (Ongaro and Ousterhout,
 * extended version, 2014), figure 2, with the pre-vote and read rounds of Ongaro's dissertation.
 * `term` is the sender's current term, except in a pre-vote, where it is the term in which the node
 * would campaign.
 */

/** Asks whether the receiver would grant a vote (dissertation, §9.6). Changes no term or vote. */
export interface PreVoteRequest {
  readonly type: "pre-vote-request";
  readonly term: number;
  readonly last: LogPosition;
}

export interface PreVoteReply {
  readonly type: "pre-vote-reply";
  /** The requested term if granted, otherwise the voter's own term. */
  readonly term: number;
  readonly granted: boolean;
}

/** RequestVote, §5.2. Guarantees that the candidate's term and its vote for itself are durable. */
export interface VoteRequest {
  readonly type: "vote-request";
  readonly term: number;
  readonly last: LogPosition;
  /** Set in a leadership transfer. Followers may then vote although they have a live leader. */
  readonly byTransfer?: boolean;
}

/** Guarantees that the voter votes for no other candidate in this term. */
export interface VoteGranted {
  readonly type: "vote-granted";
  readonly term: number;
}

export interface VoteDenied {
  readonly type: "vote-denied";
  readonly term: number;
}

/** AppendEntries, §5.3. Without entries it is a probe, which gets the same consistency check. */
export interface AppendRequest {
  readonly type: "append-request";
  readonly term: number;
  readonly previous: LogPosition;
  readonly commitIndex: number;
  readonly entries: Entries;
}

/** Guarantees that the follower's log durably matches the leader's up to `matchIndex`. */
export interface AppendAccepted {
  readonly type: "append-accepted";
  readonly term: number;
  readonly matchIndex: number;
}

/** The follower has no entry at `previousIndex`, or a different one. */
export interface AppendRejected {
  readonly type: "append-rejected";
  readonly term: number;
  readonly previousIndex: number;
  /** The last position up to `previousIndex` where the logs may match (end of §5.3). */
  readonly hint: LogPosition;
}

/** Keeps followers from campaigning. The reply confirms leadership for `readRound` (§6.4). */
export interface Heartbeat {
  readonly type: "heartbeat";
  readonly term: number;
  readonly commitIndex: number;
  readonly readRound: number;
  /** Set by a leader with `readLeases`. */
  readonly asksLease?: true;
}

export interface HeartbeatReply {
  readonly type: "heartbeat-reply";
  readonly term: number;
  readonly readRound: number;
  /** The time from the heartbeat's arrival for which the sender votes for no other node. */
  readonly leaseMs?: number;
}

/**
 * Announces the commit index when no append will carry it. It gets no reply. A version that does
 * not know this message learns of the commit from the next heartbeat.
 */
export interface CommitNotice {
  readonly type: "commit-notice";
  readonly term: number;
  readonly commitIndex: number;
}

/**
 * Asks a follower to stop its timers until the next activity. The leader's log ends at `index`, and
 * all of it is committed and on this follower's disk.
 */
export interface Quiesce {
  readonly type: "quiesce";
  readonly term: number;
  readonly index: number;
}

/** The follower has every entry up to `index`, and has stopped its timers. */
export interface Quiesced {
  readonly type: "quiesced";
  readonly term: number;
  readonly index: number;
}

/** Makes the receiver campaign immediately (dissertation, §3.10). */
export interface TimeoutNow {
  readonly type: "timeout-now";
  readonly term: number;
}

/**
 * InstallSnapshot, §7. It is not sent as a message. The snapshot is streamed separately, and the
 * driver passes this to the core once the snapshot is complete and durable.
 */
export interface InstallSnapshot {
  readonly type: "install-snapshot";
  readonly term: number;
  readonly last: LogPosition;
  /** The members at `last`. Undefined if they are still the initial voters. */
  readonly members?: Members | undefined;
}

/**
 * A message that can be sent immediately, because it guarantees nothing that a crash could undo.
 */
export type FreeMessage =
  | PreVoteRequest
  | PreVoteReply
  | VoteDenied
  | AppendRequest
  | AppendRejected
  | Heartbeat
  | HeartbeatReply
  | CommitNotice
  | TimeoutNow
  | Quiesce
  | Quiesced;

/** A message that can be sent only with proof that the state it reports is durable. */
export type PromisingMessage = VoteRequest | VoteGranted | AppendAccepted;

export type Message = FreeMessage | PromisingMessage;

/** An input to a core from another node. */
export type Received = Message | InstallSnapshot;

const LEADERS_MESSAGES: ReadonlySet<Received["type"]> = new Set([
  "append-request",
  "heartbeat",
  "commit-notice",
  "quiesce",
  "install-snapshot",
]);

/** Whether only a leader sends this type of message. */
export function isFromLeader({ type }: Received): boolean {
  return LEADERS_MESSAGES.has(type);
}
