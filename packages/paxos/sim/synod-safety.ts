import type { AcceptorState } from "../src/core/acceptor-state.ts";
import type { Ballot, Message, Proposal } from "../src/index.ts";
import { compareBallots } from "../src/core/ballot.ts";
import { SynodCluster, type Word } from "../test/synod-cluster.ts";
import type { DrawnQuorums } from "./drawn-quorums.ts";

/** The votes of one ballot, as seen by an observer of all disks. */
interface BallotRecord extends Proposal<Word> {
  /** Every node that ever accepted it durably, even if its disk was wiped later. */
  readonly voters: Set<string>;
}

/** Tests for quorums, independently of the core's implementation. */
type Quorums = Pick<DrawnQuorums, "isPhase1Quorum" | "isPhase2Quorum">;

/** Reports each message at the moment it is sent, before any further write completes. */
export class ObservedSynodCluster extends SynodCluster {
  onSent: (from: string, message: Message<Word>) => void = () => {};

  protected override carryOut(
    id: string,
    { messages }: { readonly messages: readonly { readonly message: Message<Word> }[] },
  ): void {
    for (const { message } of messages) this.onSent(id, message);
  }
}

/**
 * Checks the safety requirements of Paxos Made Simple, §2.1, after every step: "Only a value that
 * has been proposed may be chosen", "Only a single value is chosen", "A process never learns that a
 * value has been chosen unless it actually has been". It observes all disks, and remembers wiped
 * ones.
 *
 * It also checks the conditions from which the proof derives them, which fail in far more runs:
 * acceptors keep their promises (P1a) and report only durable state, a ballot has one value (B1),
 * and that value is safe at the ballot (P2c).
 */
export class SynodSafety {
  readonly #cluster: ObservedSynodCluster;
  readonly #quorums: Quorums;
  readonly #ballots = new Map<string, BallotRecord>();
  /** The last durable state of each acceptor. */
  readonly #durable = new Map<string, AcceptorState<Word>>();
  readonly #proposed = new Set<Word>();
  #chosen: Word | undefined;
  #chosenIn: Ballot | undefined;

  constructor(cluster: ObservedSynodCluster, quorums: Quorums) {
    this.#cluster = cluster;
    this.#quorums = quorums;
    cluster.onDurable = (id, state) => this.#stored(id, state);
    cluster.onSent = (id, message) => this.#sent(id, message);
  }

  get chosen(): Word | undefined {
    return this.#chosen;
  }

  /** The lowest ballot that chose the value. */
  get chosenIn(): Ballot | undefined {
    return this.#chosenIn;
  }

  /** The number of ballots with at least one vote. */
  get ballots(): number {
    return [...this.#ballots.values()].filter(({ voters }) => voters.size > 0).length;
  }

  proposed(value: Word): void {
    this.#proposed.add(value);
  }

  check(id: string): void {
    const learned = this.#cluster.chosenBy(id);
    if (learned !== undefined) this.#requireChosen(id, learned);
  }

  #requireChosen(id: string, learned: Word): void {
    if (learned === this.#chosen) return;
    throw new Error(`${id} has learned ${learned}, and ${this.#chosen ?? "nothing"} is chosen`);
  }

  #stored(id: string, state: AcceptorState<Word>): void {
    const { promised, accepted } = state;
    const before = this.#durable.get(id);
    this.#durable.set(id, state);
    if (before && compareBallots(promised, before.promised) < 0) {
      throw new Error(
        `P1a: the promise of ${id} fell from ${show(before.promised)} to ${show(promised)}`,
      );
    }
    if (before?.accepted && isBelow(accepted?.ballot, before.accepted.ballot)) {
      throw new Error(`${id} has lost its vote in ${show(before.accepted.ballot)}`);
    }
    if (!accepted) return;
    if (compareBallots(accepted.ballot, promised) > 0) {
      throw new Error(`P1a: ${id} voted in ${show(accepted.ballot)} without promising it`);
    }
    const { voters } = this.#recordOf(accepted);
    voters.add(id);
    if (this.#quorums.isPhase2Quorum(voters)) this.#choose(accepted);
  }

  #sent(id: string, message: Message<Word>): void {
    if (message.type === "accept") this.#recordOf(message.proposal);
    else if (message.type === "accepted") this.#requireVote(id, message.proposal);
    else if (message.type === "chosen") this.#requireChosen(id, message.value);
    else if (message.type === "promise") {
      const { ballot, accepted } = message;
      if (!this.#hasPromised(id, ballot)) {
        throw new Error(`${id} reports a promise for ${show(ballot)} that is not durable`);
      }
      if (accepted) this.#requireVote(id, accepted);
      const last = this.#lastVoteBelow(id, ballot);
      if (last && isBelow(accepted?.ballot, last.ballot)) {
        throw new Error(
          `the promise of ${id} for ${show(ballot)} omits its vote in ${show(last.ballot)}`,
        );
      }
    }
  }

  #requireVote(id: string, proposal: Proposal<Word>): void {
    if (this.#recordOf(proposal).voters.has(id)) return;
    throw new Error(`${id} reports a vote in ${show(proposal.ballot)} that is not durable`);
  }

  /** Checks a proposal when it first appears, and compares each later one with it. */
  #recordOf({ ballot, value }: Proposal<Word>): BallotRecord {
    const key = show(ballot);
    const known = this.#ballots.get(key);
    if (known && known.value !== value) throw new Error(`B1: ballot ${key} has two values`);
    if (known) return known;
    if (!this.#proposed.has(value)) throw new Error(`${value} was never proposed`);
    if (!this.#isSafeAt(ballot, value)) throw new Error(`P2c: ${value} is not safe at ${key}`);
    const record = { ballot, value, voters: new Set<string>() };
    this.#ballots.set(key, record);
    return record;
  }

  /** Whether a quorum has promised `ballot`, and its last earlier vote, if any, is for `value`. */
  #isSafeAt(ballot: Ballot, value: Word): boolean {
    const promises = this.#cluster.nodes
      .filter((id) => this.#hasPromised(id, ballot))
      .map((id) => ({ id, vote: this.#lastVoteBelow(id, ballot) }));
    return promises.some(({ vote: highest }) => {
      if (highest && highest.value !== value) return false;
      const quorum = promises.filter(({ vote }) => !vote || !isBelow(highest?.ballot, vote.ballot));
      return this.#quorums.isPhase1Quorum(new Set(quorum.map(({ id }) => id)));
    });
  }

  #hasPromised(id: string, ballot: Ballot): boolean {
    return !isBelow(this.#durable.get(id)?.promised, ballot);
  }

  #lastVoteBelow(id: string, ballot: Ballot): BallotRecord | undefined {
    let last: BallotRecord | undefined;
    for (const record of this.#ballots.values()) {
      const isEarlierVote = record.voters.has(id) && isBelow(record.ballot, ballot);
      if (isEarlierVote && isBelow(last?.ballot, record.ballot)) last = record;
    }
    return last;
  }

  #choose({ ballot, value }: Proposal<Word>): void {
    if (this.#chosen !== undefined && this.#chosen !== value) {
      throw new Error(`both ${this.#chosen} and ${value} are chosen`);
    }
    this.#chosen = value;
    const isLower = !this.#chosenIn || compareBallots(ballot, this.#chosenIn) < 0;
    if (isLower) this.#chosenIn = ballot;
  }
}

/** An absent ballot is below all others. */
function isBelow(a: Ballot | undefined, b: Ballot): boolean {
  return !a || compareBallots(a, b) < 0;
}

function show({ round, node, incarnation }: Ballot): string {
  return `${round}.${node}.${incarnation}`;
}
