import { type Ballot, compareBallots } from "../../core/ballot.ts";
import { NOBODY, type NodeSet, withNode } from "../../core/quorum/node-set.ts";
import type { QuorumSystem } from "../../core/quorum/quorum-system.ts";

/**
 * Detects from repeated queries that other proposers have done the work of a `copy` operation, which
 * might never win a ballot against a faster node that writes the key without a pause.
 *
 * If an acceptor's ballot rises between two replies of one epoch, it has accepted a proposal of that
 * epoch. Such a proposal outranks all those of earlier epochs, and derives from their chosen values.
 */
export class RewriteTally {
  readonly #quorums: QuorumSystem;
  readonly #first = new Map<string, Ballot>();
  #rewritten: NodeSet = NOBODY;

  constructor(quorums: QuorumSystem) {
    this.#quorums = quorums;
  }

  /** Records the ballot that an acceptor has durably accepted. */
  add(from: string, ballot: Ballot): void {
    const first = this.#first.getOrInsert(from, ballot);
    if (compareBallots(ballot, first) <= 0) return;
    this.#rewritten = withNode(this.#rewritten, this.#quorums.nodes, from);
  }

  /** Whether a quorum has accepted proposals of this epoch. */
  get isQuorum(): boolean {
    return this.#quorums.isPhase2Quorum(this.#rewritten);
  }
}
