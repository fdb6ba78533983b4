import { type Ballot, compareBallots, isSameBallot, NO_BALLOT } from "./ballot.ts";
import type { Proposal } from "./proposal.ts";

/**
 * The complete state of an acceptor, which it must remember "even if it fails and then restarts"
 * (Paxos Made Simple, §2.2). "The Part-Time Parliament" calls these nextBal and prevVote.
 */
export interface AcceptorState<V> {
  /** The highest ballot promised. Requests with a lower ballot are rejected. */
  readonly promised: Ballot;
  /** The last proposal accepted. Its ballot is never higher than `promised`. */
  readonly accepted: Proposal<V> | undefined;
}

/** The initial state of an acceptor: nothing promised and nothing accepted. */
export const UNTOUCHED: AcceptorState<never> = { promised: NO_BALLOT, accepted: undefined };

/**
 * Phase 1b: promises not to accept any lower ballot. Returns the next state, or undefined if a
 * higher ballot was promised. In that case, report `state.promised` to the proposer.
 *
 * A duplicate prepare succeeds and returns the same `state` object.
 */
export function promise<V>(state: AcceptorState<V>, ballot: Ballot): AcceptorState<V> | undefined {
  const order = compareBallots(ballot, state.promised);
  if (order < 0) return undefined;
  return order === 0 ? state : { promised: ballot, accepted: state.accepted };
}

/**
 * Phase 2b, P1a: accepts "iff it has not responded to a prepare request having a number greater".
 * Returns the next state, or undefined for a rejection. Accepting also promises the ballot.
 * Otherwise a lower ballot could later overwrite this proposal.
 *
 * A duplicate accept succeeds and returns the same `state` object.
 */
export function accept<V>(
  state: AcceptorState<V>,
  proposal: Proposal<V>,
): AcceptorState<V> | undefined {
  if (compareBallots(proposal.ballot, state.promised) < 0) return undefined;
  const isRepeated = state.accepted && isSameBallot(state.accepted.ballot, proposal.ballot);
  return isRepeated ? state : { promised: proposal.ballot, accepted: proposal };
}
