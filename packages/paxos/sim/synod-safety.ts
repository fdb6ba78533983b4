import { type Ballot, compareBallots } from "../src/index.ts";
import type { SynodCluster, Word } from "../test/synod-cluster.ts";

/** The votes of one ballot, as seen by an observer of all disks. */
interface BallotRecord {
  readonly value: Word;
  /** Every node that ever accepted it durably, even if its disk was wiped later. */
  readonly voters: Set<string>;
}

/**
 * Checks the safety requirements of Paxos Made Simple, §2.1, after every step: "Only a value that
 * has been proposed may be chosen", "Only a single value is chosen", "A process never learns that a
 * value has been chosen unless it actually has been". It observes all disks, and remembers wiped
 * ones.
 */
export class SynodSafety {
  readonly #cluster: SynodCluster;
  /** Tests for a phase-2 quorum, independently of the core's implementation. */
  readonly #isQuorum: (members: ReadonlySet<string>) => boolean;
  readonly #ballots = new Map<string, BallotRecord>();
  readonly #proposed = new Set<Word>();
  #chosen: Word | undefined;
  #chosenIn: Ballot | undefined;

  constructor(cluster: SynodCluster, isQuorum: (members: ReadonlySet<string>) => boolean) {
    this.#cluster = cluster;
    this.#isQuorum = isQuorum;
    cluster.onDurable = (id, { accepted }) => {
      if (accepted) this.#voted(id, accepted.ballot, accepted.value);
    };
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
    return this.#ballots.size;
  }

  proposed(value: Word): void {
    this.#proposed.add(value);
  }

  check(id: string): void {
    const learned = this.#cluster.chosenBy(id);
    if (learned === undefined || learned === this.#chosen) return;
    throw new Error(`${id} has learned ${learned}, and ${this.#chosen ?? "nothing"} is chosen`);
  }

  #voted(id: string, ballot: Ballot, value: Word): void {
    if (!this.#proposed.has(value)) throw new Error(`${value} was never proposed`);
    const key = `${ballot.round}.${ballot.node}.${ballot.incarnation}`;
    const record = this.#ballots.get(key) ?? { value, voters: new Set<string>() };
    if (record.value !== value) throw new Error(`B1: ballot ${key} has two values`);
    this.#ballots.set(key, record);
    record.voters.add(id);
    if (this.#isQuorum(record.voters)) this.#choose(ballot, value);
  }

  #choose(ballot: Ballot, value: Word): void {
    if (this.#chosen !== undefined && this.#chosen !== value) {
      throw new Error(`both ${this.#chosen} and ${value} are chosen`);
    }
    this.#chosen = value;
    const isLower = !this.#chosenIn || compareBallots(ballot, this.#chosenIn) < 0;
    if (isLower) this.#chosenIn = ballot;
  }
}
