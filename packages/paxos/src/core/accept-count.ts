import { type Ballot, isSameBallot } from "./ballot.ts";
import { hasNode, NOBODY, type NodeSet, withNode } from "./quorum/node-set.ts";
import type { QuorumSystem } from "./quorum/quorum-system.ts";

/**
 * Counts the distinct acceptors that accepted the proposal of one ballot. A value is chosen when a
 * quorum accepts it *in the same ballot*. Acceptances of equal values in different ballots do not
 * add up.
 */
export class AcceptCount {
  readonly ballot: Ballot;
  readonly #quorums: QuorumSystem;
  #accepted: NodeSet = NOBODY;

  constructor(quorums: QuorumSystem, ballot: Ballot) {
    this.#quorums = quorums;
    this.ballot = ballot;
  }

  /** Counts an acceptance. Returns false for another ballot, a non-member or a duplicate. */
  add(from: string, ballot: Ballot): boolean {
    if (!isSameBallot(ballot, this.ballot)) return false;
    const accepted = withNode(this.#accepted, this.#quorums.nodes, from);
    if (accepted === this.#accepted) return false;
    this.#accepted = accepted;
    return true;
  }

  has(node: string): boolean {
    return hasNode(this.#accepted, this.#quorums.nodes, node);
  }

  /** Whether the ballot's value is chosen. */
  get isQuorum(): boolean {
    return this.#quorums.isPhase2Quorum(this.#accepted);
  }
}
