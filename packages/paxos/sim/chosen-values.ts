import { type Ballot, compareBallots, NO_BALLOT } from "../src/core/ballot.ts";
import type { Write } from "../src/core/persistence.ts";
import type { Proposal } from "../src/core/proposal.ts";
import type { Cell } from "../src/register/core/cell.ts";
import type { Member, RegisterConfig } from "../src/register/core/register-config.ts";
import type { RegisterRecord } from "../src/register/core/register-record.ts";

/** The acceptances of one key on all nodes. */
class KeyHistory {
  /** The highest ballot that each node has accepted since it joined, even if it was wiped later. */
  readonly highest = new Map<string, Ballot>();
  /** The nodes that have durably accepted each ballot. */
  readonly voters = new Map<string, Set<string>>();
  /** The latest proposal known to be chosen. */
  chosen: Proposal<Cell> | undefined;
}

/**
 * Derives the chosen values from the acceptors' writes, and checks that a membership change misses
 * none: when the new members take over, a majority of them has accepted each value or a later one.
 * Client histories reveal a missed key only if its next reader happens to reach no node that has it.
 */
export class ChosenValues {
  readonly #keys = new Map<string, KeyHistory>();
  readonly #configs = new Map<string, RegisterConfig>();
  readonly #checked: () => void;
  #checkedEpoch = 0;

  /** @param checked Called for each value that is checked at the end of a change. */
  constructor(checked: () => void) {
    this.#checked = checked;
  }

  loaded(node: string, config: RegisterConfig): void {
    this.#configs.set(node, config);
  }

  /** Checks a write that starts. Returns a function to call when it is durable. */
  started(node: string, { records }: Write<RegisterRecord>): () => void {
    const votes: (() => void)[] = [];
    for (const record of records) {
      if (record.kind === "config") this.#adopted(node, record.config);
      if (record.kind === "reset")
        for (const each of this.#keys.values()) each.highest.delete(node);
      if (record.kind !== "key") continue;
      const history = this.#keys.get(record.key) ?? new KeyHistory();
      this.#keys.set(record.key, history);
      // A removal follows a chosen tombstone, of which a crash may have hidden some votes.
      if (!record.state) history.chosen = undefined;
      if (!record.state?.accepted) continue;
      const { promised, accepted } = record.state;
      if (compareBallots(promised, accepted.ballot) < 0) {
        throw new Error(`${node} accepted a ballot for "${record.key}" without promising it`);
      }
      if (hasAccepted(history, node, accepted.ballot)) continue;
      history.highest.set(node, accepted.ballot);
      const config = this.#configs.get(node)!;
      votes.push(() => countVote(history, node, accepted, config));
    }
    return () => {
      for (const vote of votes) vote();
    };
  }

  #adopted(node: string, config: RegisterConfig): void {
    this.#configs.set(node, config);
    if (config.epoch <= this.#checkedEpoch) return;
    this.#checkedEpoch = config.epoch;
    if (config.next) return;
    for (const [key, history] of this.#keys) {
      const { chosen } = history;
      if (chosen?.value.value === undefined) continue;
      if (!isMajority(config.members, (each) => hasAccepted(history, each, chosen.ballot))) {
        throw new Error(
          `the copy before epoch ${config.epoch} missed the chosen value of "${key}"`,
        );
      }
      this.#checked();
    }
  }
}

function countVote(
  history: KeyHistory,
  node: string,
  proposal: Proposal<Cell>,
  { members, next = members }: RegisterConfig,
): void {
  const { ballot } = proposal;
  if (compareBallots(ballot, history.chosen?.ballot ?? NO_BALLOT) <= 0) return;
  const name = `${ballot.round}/${ballot.node}/${ballot.incarnation}`;
  const voters = (history.voters.get(name) ?? new Set<string>()).add(node);
  history.voters.set(name, voters);
  const hasVoted = (each: string): boolean => voters.has(each);
  if (isMajority(members, hasVoted) && isMajority(next, hasVoted)) history.chosen = proposal;
}

/** Whether `node` has accepted `ballot` or a higher one. */
function hasAccepted({ highest }: KeyHistory, node: string, ballot: Ballot): boolean {
  return compareBallots(highest.get(node) ?? NO_BALLOT, ballot) >= 0;
}

function isMajority(members: readonly Member[], matches: (node: string) => boolean): boolean {
  return 2 * members.filter(({ node }) => matches(node)).length > members.length;
}
