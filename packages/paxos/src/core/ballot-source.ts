import { invariant } from "@quorate/replication/internal";
import { type Ballot, compareBallots, NO_BALLOT } from "./ballot.ts";

/**
 * Generates unique, increasing ballots for one incarnation of a node. It needs no disk write,
 * because the incarnation is persisted before the first ballot. All proposers of a node share one
 * source.
 */
export class BallotSource {
  readonly #node: string;
  readonly #incarnation: number;
  #highest: Ballot = NO_BALLOT;

  constructor({ node, incarnation }: Pick<Ballot, "node" | "incarnation">) {
    this.#node = node;
    this.#incarnation = incarnation;
  }

  /** Records a ballot of another node, so that `next` returns a higher one. */
  observe(ballot: Ballot): void {
    if (compareBallots(ballot, this.#highest) > 0) this.#highest = ballot;
  }

  /** Returns a ballot higher than every ballot generated or observed so far. */
  next(): Ballot {
    const round = this.#highest.round + 1;
    invariant(Number.isSafeInteger(round), "the ballot round exceeds the largest safe integer");
    this.#highest = { round, node: this.#node, incarnation: this.#incarnation };
    return this.#highest;
  }
}
