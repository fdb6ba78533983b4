import type { Entries } from "@quorate/replication/internal";
import type { Ballot } from "../../core/ballot.ts";
import type { StorageIdentity } from "./configuration.ts";
import type { DecidedConfiguration } from "./configurations.ts";
import type { AcceptedSlot } from "./slot-log.ts";

/*
 * The messages of "Paxos Made Simple" (Lamport, 2001), §2.2 and §3, each covering many slots, plus
 * messages for pre-votes, heartbeats, reads and catching up. The `storageIdentity` field of a response identifies
 * the sender's data.
 */

/**
 * Pre-vote request: would the receiver promise a ballot of this round? It changes no state. The
 * receiver also sends any decided slots that the sender is missing.
 */
export interface Canvass {
  readonly type: "canvass";
  readonly round: number;
  /** The last slot that the sender knows to be decided. */
  readonly decided: number;
}

export interface CanvassReply {
  readonly type: "canvass-reply";
  /** The round of the request. */
  readonly round: number;
  readonly granted: boolean;
  readonly promised: Ballot;
  readonly storageIdentity: StorageIdentity;
}

/**
 * Phase 1a for all slots starting at `from`. Repeated with a later `from`, it requests the next
 * chunk.
 */
export interface Prepare {
  readonly type: "prepare";
  readonly ballot: Ballot;
  readonly from: number;
}

/** Phase 1b: a promise for all slots, with one chunk of the accepted entries starting at `from`. */
export interface Promised {
  readonly type: "promise";
  readonly ballot: Ballot;
  readonly storageIdentity: StorageIdentity;
  readonly from: number;
  /** The first slot of the next chunk, or 0 if this is the last chunk. */
  readonly next: number;
  readonly accepted: readonly AcceptedSlot[];
}

/** Declines a prepare, because the slots up to `base` are decided and no longer in memory. */
export interface Trimmed {
  readonly type: "trimmed";
  readonly ballot: Ballot;
  readonly base: number;
}

/**
 * Rejects a message of `ballot`, because a higher ballot or another of the same round was promised.
 */
export interface Nack {
  readonly type: "nack";
  readonly ballot: Ballot;
  readonly promised: Ballot;
}

/** Phase 2a for the slots starting at `first`. The slots up to `decided` are decided. */
export interface Accept {
  readonly type: "accept";
  readonly ballot: Ballot;
  readonly first: number;
  readonly entries: Entries;
  readonly decided: number;
}

/** Phase 2b: every slot up to `match` is accepted in this ballot, or known to be decided. */
export interface Accepted {
  readonly type: "accepted";
  readonly ballot: Ballot;
  readonly storageIdentity: StorageIdentity;
  readonly match: number;
}

/** Reports a gap between the sender's `match` and the `first` slot of an accept. */
export interface Missing {
  readonly type: "missing";
  readonly ballot: Ballot;
  readonly storageIdentity: StorageIdentity;
  readonly first: number;
  readonly match: number;
}

/**
 * Suppresses elections, announces the decided slots, and checks that the receiver still follows.
 */
export interface Heartbeat {
  readonly type: "heartbeat";
  readonly ballot: Ballot;
  readonly decided: number;
  readonly readRound: number;
}

export interface HeartbeatReply {
  readonly type: "heartbeat-reply";
  readonly ballot: Ballot;
  readonly storageIdentity: StorageIdentity;
  readonly decided: number;
  readonly readRound: number;
}

/**
 * Announces that the leader has stepped down. The receiver with `isSuccessor` campaigns
 * immediately.
 */
export interface TakeOver {
  readonly type: "take-over";
  readonly ballot: Ballot;
  readonly isSuccessor: boolean;
}

/** All configurations decided up to slot `upTo`. Sent before a snapshot, which contains none. */
export interface KnownConfigurations {
  readonly type: "configurations";
  readonly upTo: number;
  readonly configurations: readonly DecidedConfiguration[];
}

/** Decided slots for a lagging node. This is the Success message of "The Part-Time Parliament". */
export interface Chosen {
  readonly type: "chosen";
  /** Consecutive slots. */
  readonly decided: readonly AcceptedSlot[];
}

/** A node's note to itself that the configurations decided up to `upTo` are on its disk. */
export interface Recorded {
  readonly type: "recorded";
  readonly upTo: number;
}

/** A node's note to itself that its disk now marks the slots up to `decided` as decided. */
export interface DecidedRecorded {
  readonly type: "decided-recorded";
  readonly decided: number;
}

export type LeaderMessage = Accept | Heartbeat;

/** A message that can be sent immediately, because it promises nothing that a crash could undo. */
export type FreeMessage =
  | Canvass
  | CanvassReply
  | Prepare
  | Trimmed
  | Nack
  | LeaderMessage
  | TakeOver
  | KnownConfigurations
  | Chosen
  | Missing
  | HeartbeatReply;

/** A message that can be sent only after the state that it reports is persisted. */
export type PromisingMessage = Promised | Accepted;

export type Message = FreeMessage | PromisingMessage;

/** Tells the node itself that a promise of `round` is on its disk. */
interface RoundRecorded {
  readonly type: "round-recorded";
  readonly round: number;
}

/** A message that waits for a disk write. */
export type Withheld = PromisingMessage | Recorded | DecidedRecorded | RoundRecorded;

/**
 * Returns the highest round that a message mentions. A message without a round always follows one
 * that has a round.
 */
export function roundOf(message: Message): number | undefined {
  switch (message.type) {
    case "canvass":
      return message.round;
    case "canvass-reply":
    case "nack":
      return message.promised.round;
    case "configurations":
    case "chosen":
      return undefined;
    default:
      return message.ballot.round;
  }
}
