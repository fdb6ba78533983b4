import { type Ballot, compareBallots, higherBallot, NO_BALLOT } from "../src/core/ballot.ts";
import type { Write } from "../src/core/persistence.ts";
import type { Proposal } from "../src/core/proposal.ts";
import type { Cell, Mark } from "../src/register/core/cell.ts";
import type { Item } from "../src/register/core/item.ts";
import type { Operation } from "../src/register/core/operation.ts";
import type { Member, RegisterConfig } from "../src/register/core/register-config.ts";
import type { RegisterReady } from "../src/register/core/register-core.ts";
import type { KeyState, RegisterRecord } from "../src/register/core/register-record.ts";
import { showVersion, type Version } from "../src/register/core/version.ts";
import { RegisterCluster, text } from "../test/register-cluster.ts";

/** A proposal and its durable votes. A ballot belongs to one key. */
interface BallotRecord extends Proposal<Cell> {
  readonly key: string;
  /** The proposer's configuration. */
  readonly config: RegisterConfig;
  readonly voters: Set<string>;
}

/** An acceptor's durable state. */
interface AcceptorRecord {
  readonly keys: Map<string, KeyState>;
  /** The promise for every key that has no state. */
  fence: Ballot;
}

/** The version of a key that was never written, or was garbage-collected. */
const NO_VERSION = "none";

/**
 * Register cores whose every message, write and outcome is checked against the conditions of the
 * proof of CASPaxos:
 *
 * - An acceptor's promise never decreases, and it reports only durable promises and votes.
 * - A ballot has one value, which derives from the highest vote of a phase-1 quorum.
 * - The chosen values of a key form a chain.
 * - An operation commits only with a version that the durable votes of a quorum have chosen. A
 *   copy may instead rely on the votes of a quorum in any ballots of its epoch.
 */
export class CheckedRegisterCluster extends RegisterCluster {
  readonly #acceptors = new Map<string, AcceptorRecord>();
  readonly #ballots = new Map<string, BallotRecord>();
  /** By ballot: each node that has promised it durably, with its vote at that time. */
  readonly #promises = new Map<string, Map<string, Proposal<Cell> | undefined>>();
  /** The ballot that an accept also requests a promise for, by the ballot of its proposal. */
  readonly #nextBallots = new Map<string, Ballot>();
  /** By key, in the order of their ballots. */
  readonly #chosen = new Map<string, BallotRecord[]>();
  /** The version that each write replaced. */
  readonly #parents = new Map<Version, Version>();
  readonly #proposedVersions = new Set<Version>([NO_VERSION]);
  /** The versions of the chosen values, and their ancestors. */
  readonly #chosenVersions = new Set<Version>([NO_VERSION]);
  /** The version that each attempt of an operation has read or written. */
  readonly #attempts = new Map<Operation, Version[]>();

  override submit(id: string, operation: Operation): Operation {
    const decide = operation.decide.bind(operation);
    const attempts: Version[] = [];
    this.#attempts.set(operation, attempts);
    const observed: Operation["decide"] = (current) => {
      const decision = decide(current);
      if (decision.kind !== "change") {
        attempts.push(versionOf(current.mark));
        return decision;
      }
      const result = (mark: Mark): unknown => {
        attempts.push(versionOf(mark));
        this.#parents.set(versionOf(mark), versionOf(current.mark));
        return decision.result(mark);
      };
      return { ...decision, result };
    };
    // Callers look up the outcome by the operation's identity.
    return super.submit(id, Object.assign(operation, { decide: observed }));
  }

  protected override carryOut(id: string, ready: RegisterReady): void {
    // A proposal to the node's own acceptor appears only in its write.
    for (const record of ready.write?.records ?? []) {
      if (record.kind !== "key" || !record.state?.accepted) continue;
      this.#recordOf(record.key, record.state.accepted);
    }
    for (const { message } of ready.messages) {
      if (message.kind === "items") for (const item of message.items) this.#sent(id, item);
    }
    for (const { operation, outcome } of ready.settled) {
      const attempts = this.#attempts.get(operation)!;
      if (outcome.kind !== "committed" || attempts.some((one) => this.#chosenVersions.has(one))) {
        continue;
      }
      if (operation.kind === "copy" && this.#isRewritten(operation.key, this.core(id).config))
        continue;
      throw new Error(
        `${id} reports version ${attempts.at(-1)} of "${operation.key}", which is not chosen`,
      );
    }
    super.carryOut(id, ready);
  }

  protected override store(id: string, write: Write<RegisterRecord>): void {
    const acceptor = this.#acceptors.get(id) ?? { keys: new Map(), fence: NO_BALLOT };
    this.#acceptors.set(id, acceptor);
    for (const record of write.records) {
      // A node that joins again is a new acceptor.
      if (record.kind === "reset") acceptor.keys.clear();
      else if (record.kind === "key") this.#stored(id, acceptor, record.key, record.state);
      else {
        const fence = record.kind === "config" ? record.config.forgotten : record.ballot;
        acceptor.fence = higherBallot(acceptor.fence, fence);
      }
    }
    super.store(id, write);
  }

  #stored(id: string, { keys, fence }: AcceptorRecord, key: string, state: KeyState): void {
    const before = keys.get(key)?.promised ?? fence;
    const { promised = fence, accepted } = state ?? {};
    keys.set(key, state);
    if (compareBallots(promised, before) < 0) {
      throw new Error(
        `the promise of ${id} for "${key}" fell from ${show(before)} to ${show(promised)}`,
      );
    }
    const promises = this.#promises.get(show(promised)) ?? new Map();
    this.#promises.set(show(promised), promises);
    if (state && (!accepted || compareBallots(accepted.ballot, promised) < 0)) {
      promises.set(id, accepted);
    }
    if (!accepted) return;
    if (compareBallots(accepted.ballot, promised) > 0) {
      throw new Error(`${id} voted in ${show(accepted.ballot)} without promising it`);
    }
    const record = this.#recordOf(key, accepted);
    const { members, next = members } = record.config;
    record.voters.add(id);
    if (isMajority(record.voters, members) && isMajority(record.voters, next)) this.#choose(record);
  }

  #sent(id: string, item: Item): void {
    if (item.type === "accept") {
      this.#recordOf(item.key, item.proposal);
      if (item.next) this.#nextBallots.set(show(item.proposal.ballot), item.next);
    } else if (item.type === "accepted") {
      this.#requireVote(id, item.ballot);
      if (item.promisedNext) this.#requirePromise(id, this.#nextBallots.get(show(item.ballot))!);
    } else if (item.type === "promise" || item.type === "answer") {
      if (item.type === "promise") this.#requirePromise(id, item.ballot);
      if (item.accepted) this.#requireVote(id, item.accepted.ballot);
    }
  }

  #requirePromise(id: string, ballot: Ballot): void {
    // A vote is also a promise, and a duplicate prepare gets a reply after it.
    if (this.#promises.get(show(ballot))?.has(id) || this.#hasVoted(id, ballot)) return;
    throw new Error(`${id} reports a promise for ${show(ballot)} that is not durable`);
  }

  #requireVote(id: string, ballot: Ballot): void {
    if (this.#hasVoted(id, ballot)) return;
    throw new Error(`${id} reports a vote in ${show(ballot)} that is not durable`);
  }

  #hasVoted(id: string, ballot: Ballot): boolean {
    return this.#ballots.get(show(ballot))?.voters.has(id) === true;
  }

  /** Checks a proposal when it first appears, and compares each later one with it. */
  #recordOf(key: string, { ballot, value }: Proposal<Cell>): BallotRecord {
    const known = this.#ballots.get(show(ballot));
    if (known) {
      const isSame = known.key === key && describeCell(known.value) === describeCell(value);
      if (isSame) return known;
      throw new Error(`ballot ${show(ballot)} has two values`);
    }
    const { config } = this.core(ballot.node);
    const record = { key, ballot, value, config, voters: new Set<string>() };
    if (!this.#isSafe(record)) {
      throw new Error(
        `the value of "${key}" in ${show(ballot)} does not derive from the highest vote of a quorum`,
      );
    }
    this.#ballots.set(show(ballot), record);
    this.#proposedVersions.add(versionOf(value.marks[0]));
    return record;
  }

  #isSafe({ ballot, value, config }: BallotRecord): boolean {
    // Skips the writes of this ballot's own batch.
    let base = versionOf(value.marks[0]);
    while (!this.#proposedVersions.has(base)) base = this.#parents.get(base) ?? NO_VERSION;
    const promises = [...(this.#promises.get(show(ballot)) ?? [])];
    return promises.some(([, highest]) => {
      if (versionOf(highest?.value.marks[0]) !== base) return false;
      const quorum = promises.filter(
        ([, vote]) => compareBallots(vote?.ballot ?? NO_BALLOT, highest?.ballot ?? NO_BALLOT) <= 0,
      );
      const nodes = new Set(quorum.map(([id]) => id));
      return isMajority(nodes, config.members) && isMajority(nodes, config.next ?? config.members);
    });
  }

  #isRewritten(key: string, { epoch, members, next = members }: RegisterConfig): boolean {
    const ballots = [...this.#ballots.values()].filter(
      (each) => each.key === key && each.config.epoch === epoch,
    );
    const voters = new Set(ballots.flatMap((each) => Array.from(each.voters)));
    return isMajority(voters, members) && isMajority(voters, next);
  }

  #choose(record: BallotRecord): void {
    const chain = this.#chosen.get(record.key) ?? [];
    if (chain.includes(record)) return;
    const at = chain.filter(({ ballot }) => compareBallots(ballot, record.ballot) < 0).length;
    this.#requireSuccessor(chain[at - 1], record);
    this.#requireSuccessor(record, chain[at]);
    this.#chosen.set(record.key, chain.toSpliced(at, 0, record));
    for (const version of this.#lineageOf(record)) this.#chosenVersions.add(version);
  }

  #requireSuccessor(earlier: BallotRecord | undefined, later: BallotRecord | undefined): void {
    // Garbage collection may end a chain at a tombstone.
    if (!earlier || !later || earlier.value.value === undefined) return;
    if (this.#lineageOf(later).includes(versionOf(earlier.value.marks[0]))) return;
    throw new Error(
      `the value of "${later.key}" that ${show(later.ballot)} chose does not derive from the one ` +
        `that ${show(earlier.ballot)} chose`,
    );
  }

  #lineageOf({ value }: BallotRecord): Version[] {
    const lineage: Version[] = [];
    for (
      let at = versionOf(value.marks[0]);
      at !== NO_VERSION;
      at = this.#parents.get(at) ?? NO_VERSION
    ) {
      lineage.push(at);
    }
    return lineage;
  }
}

/** Independent of the core's quorums. */
function isMajority(nodes: ReadonlySet<string>, members: readonly Member[]): boolean {
  return 2 * members.filter(({ node }) => nodes.has(node)).length > members.length;
}

function versionOf(mark: Mark | undefined): Version {
  return mark ? showVersion(mark) : NO_VERSION;
}

function describeCell({ marks, value }: Cell): string {
  return `${versionOf(marks[0])} ${text(value)}`;
}

function show({ round, node, incarnation }: Ballot): string {
  return `${round}.${node}.${incarnation}`;
}
