import type { ConfirmedRead } from "./ready.ts";

interface Round {
  readonly number: number;
  /** The commit index when the round started, which is after all of its reads arrived. */
  readonly index: number;
  readonly ids: readonly number[];
}

/** Maximum number of unconfirmed rounds. Further reads share the next round. */
const MAX_ROUNDS_IN_FLIGHT = 2;

/**
 * ReadIndex (Raft dissertation, §6.4). A leader serves a read only after a quorum has confirmed its
 * leadership in a round that started *after the read arrived*. All waiting reads share the next
 * round, and never use the index of an earlier one.
 */
export class ReadRounds {
  #waiting: number[] = [];
  #rounds: Round[] = [];
  #number = 0;

  /** Number of the most recent round. Increases within a term. */
  get number(): number {
    return this.#number;
  }

  get isEmpty(): boolean {
    return this.#waiting.length === 0 && this.#rounds.length === 0;
  }

  /** Whether reads are waiting and another round may start. */
  get isDue(): boolean {
    return this.#waiting.length > 0 && this.#rounds.length < MAX_ROUNDS_IN_FLIGHT;
  }

  add(id: number): void {
    this.#waiting.push(id);
  }

  /**
   * Starts a round for all waiting reads. `commitIndex` must cover an entry of the leader's term.
   */
  begin(commitIndex: number): void {
    this.#rounds.push({ number: ++this.#number, index: commitIndex, ids: this.#waiting });
    this.#waiting = [];
  }

  /**
   * Removes and returns the confirmed reads. `reachedByQuorum` returns the latest round that a
   * quorum has acknowledged, which also confirms all earlier rounds.
   */
  takeConfirmed(reachedByQuorum: () => number): ConfirmedRead[] {
    if (this.#rounds.length === 0) return [];
    const reached = reachedByQuorum();
    const confirmed: ConfirmedRead[] = [];
    let done = 0;
    for (const { number, index, ids } of this.#rounds) {
      if (number > reached) break;
      for (const id of ids) confirmed.push({ id, index });
      done++;
    }
    this.#rounds.splice(0, done);
    return confirmed;
  }

  /** Removes and returns all pending reads. Called when the leader steps down. */
  abandon(): number[] {
    const ids = [...this.#rounds.flatMap((round) => round.ids), ...this.#waiting];
    this.#rounds = [];
    this.#waiting = [];
    return ids;
  }
}
