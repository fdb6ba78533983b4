import { type Ballot, compareBallots } from "./ballot.ts";

/** "A proposal consists of a proposal number and a value" (Paxos Made Simple, §2.2). */
export interface Proposal<V> {
  readonly ballot: Ballot;
  readonly value: V;
}

/**
 * Returns the proposal with the higher ballot. Undefined means that nothing was accepted. Folded
 * over a quorum, this gives MaxVote of "The Part-Time Parliament". B3 and P2c bind the next ballot
 * to that value, rather than to the first or the most frequent one.
 */
export function higherProposal<V>(
  a: Proposal<V> | undefined,
  b: Proposal<V> | undefined,
): Proposal<V> | undefined {
  if (!a || !b) return a ?? b;
  return compareBallots(b.ballot, a.ballot) > 0 ? b : a;
}
