import type { Ballot } from "../ballot.ts";
import type { Proposal } from "../proposal.ts";

/*
 * The messages of "Paxos Made Simple" (Lamport, 2001), §2.2 and §2.3. Brackets give their names in
 * "The Part-Time Parliament" (Lamport, 1998), §2.3.
 */

/**
 * Phase 1a [NextBallot]: requests "a promise never again to accept a proposal numbered less than
 * n".
 */
export interface Prepare {
  readonly type: "prepare";
  readonly ballot: Ballot;
}

/**
 * Phase 1b [LastVote]: the promise, "with the highest-numbered proposal (if any)" accepted so far.
 */
export interface Promised<V> {
  readonly type: "promise";
  readonly ballot: Ballot;
  readonly accepted: Proposal<V> | undefined;
}

/** Phase 2a [BeginBallot]. */
export interface Accept<V> {
  readonly type: "accept";
  readonly proposal: Proposal<V>;
}

/** Phase 2b [Voted]: sent to the proposer, and to every learner that requests it. */
export interface Accepted<V> {
  readonly type: "accepted";
  readonly proposal: Proposal<V>;
}

/** Rejects a prepare or accept for `ballot`, because the higher ballot `promised` exists (§2.2). */
export interface Nack {
  readonly type: "nack";
  readonly ballot: Ballot;
  readonly promised: Ballot;
}

/** A learner's request for the accepted proposal, which it may have missed (§2.3). */
export interface Learn {
  readonly type: "learn";
}

/** [Success]: announces the chosen value. Any node that knows the value may send it. */
export interface Chosen<V> {
  readonly type: "chosen";
  readonly value: V;
}

/** A message that can be sent immediately, because it promises nothing that a crash could undo. */
export type FreeMessage<V> = Prepare | Accept<V> | Nack | Learn | Chosen<V>;

/** A message that can be sent only with proof that the state it reports is durable. */
export type PromisingMessage<V> = Promised<V> | Accepted<V>;

export type Message<V> = FreeMessage<V> | PromisingMessage<V>;
