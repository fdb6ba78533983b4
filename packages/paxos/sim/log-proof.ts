import type { Proof } from "@quorate/test-kit/explorer";
import { type Ballot, formatBallot } from "../src/core/ballot.ts";
import type { StorageIdentity, Voter } from "../src/log/core/configuration.ts";

/** An entry of a slot. `term` is the round in which it was first proposed. */
export interface Value {
  readonly slot: number;
  readonly term: number;
  /** The entry's bytes, as text. */
  readonly bytes: string;
  /** The new voters, if the entry is a configuration. */
  readonly voters: readonly Voter[] | undefined;
}

/** One disk of a node. A node that was wiped is another acceptor. */
export interface Acceptor extends StorageIdentity {
  readonly node: string;
}

/** Something that a node has done. */
export type LogFact = { readonly by: Acceptor } & (
  | {
      /** The promise is on its disk, or it has reported the promise to a candidate. */
      readonly kind: "promised" | "reported";
      readonly ballot: Ballot;
    }
  | ({
      /** It has sent the value in an accept, put it into its log in memory, or has it on disk. */
      readonly kind: "sent" | "accepted" | "stored";
    } & Proposal)
  | { readonly kind: "decided"; readonly slot: number; readonly term: number }
);

interface Proposal {
  readonly ballot: Ballot;
  readonly value: Value;
}

/** A proposal, and the acceptors that have stored it. */
interface Votes extends Proposal {
  readonly acceptors: Map<number, Acceptor>;
}

/**
 * Checks the conditions of the Paxos proof. A value is *chosen* once a majority of its slot's
 * voters has stored it under one ballot, whether or not any node knows that. `DESIGN.md` names the
 * conditions.
 *
 * Ballots, quorums and configurations are computed here again, so that a bug in the core cannot
 * also hide itself.
 */
export class LogProof implements Proof<LogFact> {
  readonly #window: number;
  /** The voters of each range of slots, in slot order. */
  readonly #configurations: { readonly from: number; readonly voters: readonly Voter[] }[];
  /** The promise on each disk, by storage ID. */
  readonly #promises = new Map<number, { readonly by: Acceptor; readonly ballot: Ballot }>();
  readonly #everPromised = new Set<string>();
  /** The ballot that was promised to a candidate, by storage ID and round. */
  readonly #roundPromises = new Map<string, Ballot>();
  /** The ballot of each stored entry, by storage ID and slot. */
  readonly #storedBallots = new Map<string, Ballot>();
  readonly #proposals = new Map<number, Votes[]>();
  readonly #chosen = new Map<number, Value>();
  /** Every slot up to this one is chosen. */
  #chosenUpTo = 0;

  constructor(voters: readonly string[], window: number) {
    this.#window = window;
    this.#configurations = [
      { from: 0, voters: voters.map((node) => ({ node, storageId: undefined })) },
    ];
  }

  add(fact: LogFact): void {
    const { by } = fact;
    switch (fact.kind) {
      case "promised":
        this.#requireKeptPromise(by, fact.ballot, "promised");
        // A candidate's promise to itself is stored, but never sent.
        if (fact.ballot.node === by.node)
          this.#roundPromises.set(`${by.storageId}/${fact.ballot.round}`, fact.ballot);
        this.#everPromised.add(promiseKey(by, fact.ballot));
        return void this.#promises.set(by.storageId, fact);
      case "reported":
        this.#requireOnePerRound(by, fact.ballot);
        if (this.#everPromised.has(promiseKey(by, fact.ballot))) return;
        throw new Error(
          `${by.node} reports a promise of ${formatBallot(fact.ballot)} that it never stored`,
        );
      case "sent":
        return this.#proposed(by, fact);
      case "accepted":
        // A chosen value may be copied under any ballot, because no other can be chosen.
        return this.#isChosen(fact.value) ? undefined : this.#proposed(by, fact);
      case "stored":
        this.#requireRisingBallot(by, fact);
        return this.#isChosen(fact.value) ? undefined : this.#voted(by, fact);
      case "decided":
        if (this.#chosen.get(fact.slot)?.term === fact.term) return;
        throw new Error(
          `${by.node} marks an entry as decided in slot ${fact.slot} that is not chosen`,
        );
    }
  }

  #proposed({ node }: Acceptor, proposal: Proposal): void {
    const { ballot, value } = proposal;
    const earlier = this.#proposals.get(value.slot) ?? [];
    const where = `in slot ${value.slot} under ballot ${formatBallot(ballot)}`;
    const same = earlier.find((each) => compare(each.ballot, ballot) === 0);
    if (same?.value.bytes === value.bytes) return;
    if (same) throw new Error(`${node} proposes a second value ${where}`);
    if (
      earlier.some((each) => each.value.term === value.term && each.value.bytes !== value.bytes)
    ) {
      throw new Error(`slot ${value.slot} and round ${value.term} identify two entries`);
    }
    const danger = this.#isChosen(value) ? undefined : this.#dangerOf(proposal, earlier);
    if (danger) throw new Error(`${node} proposes an unsafe value ${where}: ${danger}`);
    this.#proposals.set(value.slot, [...earlier, { ballot, value, acceptors: new Map() }]);
  }

  /** Returns why a lower ballot has chosen another value or still can, or undefined if none can. */
  #dangerOf({ ballot, value }: Proposal, earlier: readonly Votes[]): string | undefined {
    const { slot } = value;
    if (slot > this.#chosenUpTo + this.#window) return "the slot's voters are not chosen yet";
    const promises = [...this.#promises.values()];
    const promised = promises.filter((each) => compare(each.ballot, ballot) >= 0);
    if (
      !this.#isMajority(
        slot,
        promised.map(({ by }) => by),
      )
    )
      return "no quorum has promised";
    const rival = earlier.find((other) => {
      if (other.value.bytes === value.bytes || compare(other.ballot, ballot) > 0) return false;
      const neverVoting = promises.filter(
        (each) => compare(each.ballot, other.ballot) > 0 && !other.acceptors.has(each.by.storageId),
      );
      return !this.#isMajority(
        slot,
        neverVoting.map(({ by }) => by),
      );
    });
    return rival && `ballot ${formatBallot(rival.ballot)} has chosen another value, or still can`;
  }

  #voted(by: Acceptor, { ballot, value }: Proposal): void {
    const { slot } = value;
    this.#requireKeptPromise(by, ballot, `accepted slot ${slot} under`);
    const votes = this.#proposals.get(slot)!.find((each) => compare(each.ballot, ballot) === 0)!;
    votes.acceptors.set(by.storageId, by);
    if (!this.#isMajority(slot, [...votes.acceptors.values()])) return;
    if (this.#chosen.has(slot)) throw new Error(`two values are chosen in slot ${slot}`);
    this.#chosen.set(slot, value);
    for (let next; (next = this.#chosen.get(this.#chosenUpTo + 1)); this.#chosenUpTo++) {
      const { voters } = next;
      if (voters) this.#configurations.push({ from: next.slot + this.#window, voters });
    }
  }

  /** A lower ballot would hide a vote of the deciding quorum from later leaders. */
  #requireRisingBallot({ node, storageId }: Acceptor, { ballot, value: { slot } }: Proposal): void {
    const key = `${storageId}/${slot}`;
    if (compare(ballot, this.#storedBallots.get(key) ?? ballot) < 0) {
      throw new Error(`${node} lowers the ballot of its entry in slot ${slot}`);
    }
    this.#storedBallots.set(key, ballot);
  }

  #requireOnePerRound({ node, storageId }: Acceptor, ballot: Ballot): void {
    const key = `${storageId}/${ballot.round}`;
    if (compare(ballot, this.#roundPromises.get(key) ?? ballot) !== 0) {
      throw new Error(`${node} promised two ballots of round ${ballot.round}`);
    }
    this.#roundPromises.set(key, ballot);
  }

  #requireKeptPromise({ node, storageId }: Acceptor, ballot: Ballot, action: string): void {
    const promised = this.#promises.get(storageId)?.ballot;
    if (!promised || compare(ballot, promised) >= 0) return;
    throw new Error(
      `${node} ${action} ballot ${formatBallot(ballot)} after promising ${formatBallot(promised)}`,
    );
  }

  #isChosen({ slot, bytes }: Value): boolean {
    return this.#chosen.get(slot)?.bytes === bytes;
  }

  #isMajority(slot: number, acceptors: readonly Acceptor[]): boolean {
    const { voters } = this.#configurations.findLast(({ from }) => from <= slot)!;
    const present = voters.filter(({ node, storageId }) =>
      acceptors.some(
        (each) =>
          each.node === node &&
          (storageId === undefined ? each.votes : each.storageId === storageId),
      ),
    );
    return 2 * present.length > voters.length;
  }
}

function promiseKey({ storageId }: Acceptor, { round, node, incarnation }: Ballot): string {
  return `${storageId}/${round}/${node}/${incarnation}`;
}

export function compare(a: Ballot, b: Ballot): number {
  if (a.round !== b.round) return a.round - b.round;
  return a.node === b.node ? a.incarnation - b.incarnation : a.node < b.node ? -1 : 1;
}
