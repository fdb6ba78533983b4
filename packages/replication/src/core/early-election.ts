import type { Random } from "@quorate/runtime";

/** The first pre-vote comes within this fraction of a heartbeat interval. */
const FIRST_DELAY_FRACTION = 0.25;

interface Timing {
  readonly heartbeatMs: number;
  readonly electionTimeoutMs: number;
}

/** The state of the node that decides whether the election is still needed. */
interface Node {
  readonly leader: string | undefined;
  readonly term: number;
  readonly random: Random;
  readonly options: Timing;
}

/**
 * Schedules the pre-votes of a node that has just started or lost its leader. There may still be a
 * leader, so the node needs the pre-votes of a majority, which a node that hears the leader denies.
 *
 * The other nodes may start or notice the loss a little later, so the pre-vote is repeated with a
 * doubling delay. This ends with a leader, a new term, or a delay of an election timeout.
 */
export class EarlyElection {
  readonly #node: Node;
  /** The term at the start. Undefined if there is no early election. */
  #term: number | undefined;
  #delayMs = 0;
  #remainingMs = 0;

  constructor(node: Node) {
    this.#node = node;
  }

  /** Schedules the first pre-vote, shortly after `notBeforeMs`. */
  start(notBeforeMs: number = 0): void {
    const { term, options, random } = this.#node;
    this.#term = term;
    this.#delayMs = FIRST_DELAY_FRACTION * options.heartbeatMs;
    this.#remainingMs = notBeforeMs + this.#delayMs * random.next();
  }

  /** Gives another node's campaign half an election timeout before the next pre-vote. */
  postpone(): void {
    this.start(this.#node.options.electionTimeoutMs / 2);
  }

  /** Advances time, and returns whether a pre-vote is due. */
  tick(elapsedMs: number): boolean {
    if (!this.#isRunning) this.#term = undefined;
    if (this.#term === undefined || (this.#remainingMs -= elapsedMs) > 0) return false;
    this.#remainingMs = this.#delayMs * (1 + this.#node.random.next());
    this.#delayMs *= 2;
    return true;
  }

  get #isRunning(): boolean {
    const { leader, term, options } = this.#node;
    return term === this.#term && leader === undefined && this.#delayMs < options.electionTimeoutMs;
  }
}
