import type { Ballot } from "../../core/ballot.ts";
import type { Proposal } from "../../core/proposal.ts";
import type { Cell } from "./cell.ts";

/*
 * The requests and replies between nodes. Each concerns one key. `id` matches a reply to its
 * request, and is not reused after a restart.
 */

/** Phase 1a. */
export interface Prepare {
  readonly type: "prepare";
  readonly id: number;
  readonly key: string;
  readonly ballot: Ballot;
}

/** Phase 2a. If `next` is set, also requests a promise for that ballot (CASPaxos, §2.2.1). */
export interface Accept {
  readonly type: "accept";
  readonly id: number;
  readonly key: string;
  readonly proposal: Proposal<Cell>;
  readonly next: Ballot | undefined;
}

/** Requests the accepted proposal. It needs no promise and no disk write. */
export interface Query {
  readonly type: "query";
  readonly id: number;
  readonly key: string;
}

/** Requests the removal of the key, if it still holds the tombstone of `ballot`. */
export interface Forget {
  readonly type: "forget";
  readonly id: number;
  readonly key: string;
  readonly ballot: Ballot;
}

/** Phase 1b. */
export interface Promised {
  readonly type: "promise";
  readonly id: number;
  readonly ballot: Ballot;
  readonly accepted: Proposal<Cell> | undefined;
  /** The highest round that this acceptor has garbage-collected. */
  readonly forgotten: number;
}

/** Phase 2b. `promisedNext` is true if the acceptor also promised the request's `next` ballot. */
export interface Accepted {
  readonly type: "accepted";
  readonly id: number;
  readonly ballot: Ballot;
  readonly promisedNext: boolean;
}

/** The reply to a `Query`. */
export interface Answer {
  readonly type: "answer";
  readonly id: number;
  readonly accepted: Proposal<Cell> | undefined;
}

/** The reply to `Forget`: the key is durably removed, or a later ballot has superseded `ballot`. */
export interface Forgotten {
  readonly type: "forgotten";
  readonly id: number;
  readonly ballot: Ballot;
}

/** Rejects a request for `ballot`, because a higher ballot was promised. */
export interface Nack {
  readonly type: "nack";
  readonly id: number;
  readonly ballot: Ballot;
  readonly promised: Ballot;
}

export type Request = Prepare | Accept | Query | Forget;
/** A reply that can be sent only after the state it reports is durable. */
export type PromisingReply = Promised | Accepted | Answer | Forgotten;
export type Reply = PromisingReply | Nack;
export type Item = Request | Reply;
