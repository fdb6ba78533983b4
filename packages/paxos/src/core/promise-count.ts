import { type Ballot, isSameBallot } from "./ballot.ts";
import { higherProposal, type Proposal } from "./proposal.ts";
import { hasNode, NOBODY, type NodeSet, withNode } from "./quorum/node-set.ts";
import type { QuorumSystem } from "./quorum/quorum-system.ts";

/** Counts the distinct acceptors that promised one ballot. */
export class PromiseCount<V> {
  readonly ballot: Ballot;
  readonly #quorums: QuorumSystem;
  #promised: NodeSet = NOBODY;
  #highest: Proposal<V> | undefined;

  constructor(quorums: QuorumSystem, ballot: Ballot) {
    this.#quorums = quorums;
    this.ballot = ballot;
  }

  /**
   * Counts a promise, together with the proposal that the acceptor last accepted. Returns false for
   * another ballot, a non-member or a duplicate.
   */
  add(from: string, ballot: Ballot, accepted: Proposal<V> | undefined): boolean {
    if (!isSameBallot(ballot, this.ballot)) return false;
    const promised = withNode(this.#promised, this.#quorums.nodes, from);
    if (promised === this.#promised) return false;
    this.#promised = promised;
    this.#highest = higherProposal(this.#highest, accepted);
    return true;
  }

  has(node: string): boolean {
    return hasNode(this.#promised, this.#quorums.nodes, node);
  }

  get isQuorum(): boolean {
    return this.#quorums.isPhase1Quorum(this.#promised);
  }

  /**
   * The highest-ballot proposal among the promises. By P2c, the proposer must propose its value. If
   * it is undefined after a quorum has promised, any value may be proposed.
   */
  get highest(): Proposal<V> | undefined {
    return this.#highest;
  }
}
