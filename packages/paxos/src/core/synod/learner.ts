import type { Outbox } from "@quorate/replication/internal";
import { AcceptCount } from "../accept-count.ts";
import { compareBallots, isSameBallot } from "../ballot.ts";
import type { Proposal } from "../proposal.ts";
import type { QuorumSystem } from "../quorum/quorum-system.ts";
import type { FreeMessage, PromisingMessage } from "./message.ts";

/** The acceptances received for one ballot. */
interface BallotTally<V> {
  readonly value: V;
  readonly count: AcceptCount;
}

/** The dependencies of a learner. */
export interface LearnerParts<V> {
  readonly quorums: QuorumSystem;
  readonly outbox: Outbox<FreeMessage<V>, PromisingMessage<V>>;
  /**
   * Initial interval between queries to the acceptors, in ms. Doubles up to 16 times this value.
   */
  readonly retransmitMs: number;
}

/**
 * Maximum number of ballots tracked. Beyond it, the lowest is evicted. That can delay learning
 * until the next ballot, but never gives a wrong result.
 */
const MAX_BALLOTS = 16;
const MAX_PAUSE_FACTOR = 16;

/**
 * Learns the chosen value by counting acceptances. It polls the acceptors, because any message may
 * be lost. If too many acceptors are unreachable, only a new proposal may reveal the value (Paxos
 * Made Simple, §2.3).
 */
export class Learner<V> {
  readonly #parts: LearnerParts<V>;
  #tallies: BallotTally<V>[] = [];
  #chosen: { readonly value: V } | undefined;
  #unconfirmed: { readonly value: V } | undefined;
  #pauseMs: number;
  #remainingMs: number;

  constructor(parts: LearnerParts<V>) {
    this.#parts = parts;
    this.#pauseMs = parts.retransmitMs;
    this.#remainingMs = parts.retransmitMs;
  }

  /** The chosen value, or undefined until it is known. It never changes afterwards. */
  get chosen(): { readonly value: V } | undefined {
    return this.#chosen;
  }

  /** The value of the highest ballot that was reported before the last poll, but by no quorum. */
  get unconfirmed(): { readonly value: V } | undefined {
    return this.#unconfirmed;
  }

  /** Counts an acceptor's report that it accepted `proposal`. */
  accepted(from: string, proposal: Proposal<V>): void {
    if (this.#chosen) return;
    const { count, value } = this.#ballotOf(proposal);
    count.add(from, proposal.ballot);
    if (count.isQuorum) this.choose(value);
  }

  /** Records that `value` is chosen. */
  choose(value: V): void {
    this.#chosen ??= { value };
    this.#tallies = [];
    this.#unconfirmed = undefined;
  }

  tick(elapsedMs: number): void {
    this.#remainingMs -= elapsedMs;
    if (this.#chosen || this.#remainingMs > 0) return;
    this.#unconfirmed = this.#tallies[0];
    const { quorums, outbox, retransmitMs } = this.#parts;
    for (const node of quorums.nodes) outbox.send(node, { type: "learn" });
    this.#pauseMs = Math.min(2 * this.#pauseMs, MAX_PAUSE_FACTOR * retransmitMs);
    this.#remainingMs = this.#pauseMs;
  }

  #ballotOf({ ballot, value }: Proposal<V>): BallotTally<V> {
    const known = this.#tallies.find(({ count }) => isSameBallot(count.ballot, ballot));
    if (known) return known;
    const tally = { value, count: new AcceptCount(this.#parts.quorums, ballot) };
    this.#tallies.push(tally);
    this.#tallies.sort((a, b) => compareBallots(b.count.ballot, a.count.ballot));
    this.#tallies.length = Math.min(this.#tallies.length, MAX_BALLOTS);
    return tally;
  }
}
