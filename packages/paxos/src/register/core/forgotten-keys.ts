import type { AcceptorState } from "../../core/acceptor-state.ts";
import { type Ballot, higherBallot, isSameBallot } from "../../core/ballot.ts";
import type { Cell } from "./cell.ts";
import type { KeyState } from "./register-record.ts";

/**
 * The fence that an acceptor keeps for all garbage-collected ("forgotten") keys: the highest of
 * their ballots. It replaces each key's promise. A proposal from before a deletion is therefore
 * rejected, and a tombstone left on another acceptor cannot hide a later write.
 *
 * Adapted from the proposer ages of CASPaxos, §3.1, where every proposer must be contacted before a
 * key is removed. Here acceptors enforce the fence, and report it to a proposer that is below it.
 */
export class ForgottenKeys {
  #highest: Ballot;

  constructor(highest: Ballot) {
    this.#highest = highest;
  }

  get highest(): Ballot {
    return this.#highest;
  }

  /** Returns the effective state of a key: its stored state, or the fence if it has none. */
  stateOf(known: KeyState): AcceptorState<Cell> {
    return known ?? { promised: this.#highest, accepted: undefined };
  }

  /** Raises the fence. Returns false if it was already at least as high. */
  raise(ballot: Ballot): boolean {
    const highest = higherBallot(this.#highest, ballot);
    if (highest === this.#highest) return false;
    this.#highest = highest;
    return true;
  }
}

/**
 * Whether a key may be removed: it still holds the tombstone of `ballot`, and no higher ballot was
 * promised. The proposer of a higher ballot may depend on this acceptor's promise.
 */
export function mayForget({ promised, accepted }: AcceptorState<Cell>, ballot: Ballot): boolean {
  return (
    accepted !== undefined &&
    accepted.value.value === undefined &&
    isSameBallot(accepted.ballot, ballot) &&
    isSameBallot(promised, ballot)
  );
}
