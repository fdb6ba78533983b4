import type { MembershipChange } from "@quorate/replication/driver";
import { learnersAfter, namesAfter } from "@quorate/replication/internal";
import type { Configuration, Membership, StorageIdentity, Voter } from "./configuration.ts";

/** Returns undefined for a node that has not responded to this leader. */
type IdentityOf = (node: string) => StorageIdentity | undefined;

/** Computes the configuration that a `MembershipChange` leads to. */
export class ConfigurationChange {
  readonly #before: Configuration;
  readonly #added: string | undefined;
  readonly #voters: readonly string[];
  readonly #learners: readonly string[];

  constructor(change: MembershipChange, before: Configuration) {
    this.#before = before;
    this.#added = "add" in change ? change.add : undefined;
    this.#voters = namesAfter(change, before.nodes);
    this.#learners = learnersAfter(change, before.nodes, before.learners);
  }

  /** The voters and learners after the change. */
  get members(): readonly string[] {
    return [...this.#voters, ...this.#learners];
  }

  /**
   * The voters that must catch up before their votes count. A voter that is added again is one of
   * them, because it may have lost its data.
   */
  get newVoters(): readonly string[] {
    return this.#voters.filter((node) => node === this.#added || !this.#before.has(node));
  }

  /**
   * Pins each new voter to its current data. Returns undefined until all of them have responded.
   */
  membership(identityOf: IdentityOf): Membership | undefined {
    const { newVoters } = this;
    const voters: Voter[] = [];
    for (const node of this.#voters) {
      const identity = identityOf(node);
      const existing = this.#before.voters.find((voter) => voter.node === node);
      if (existing && !newVoters.includes(node)) voters.push(pinned(existing, identity));
      else if (identity) voters.push({ node, storageId: identity.storageId });
      else return undefined;
    }
    return { voters, learners: this.#learners };
  }
}

/**
 * Returns the same members with each voter pinned to its current data, so that a voter that later
 * loses its data stops counting. Returns undefined if no further voter can be pinned.
 */
export function pinnedMembership(
  latest: Configuration,
  identityOf: IdentityOf,
): Membership | undefined {
  const voters = latest.voters.map((voter) => pinned(voter, identityOf(voter.node)));
  const hasChanged = voters.some(({ storageId }, at) => storageId !== latest.voters[at]!.storageId);
  return hasChanged ? { voters, learners: latest.learners } : undefined;
}

function pinned(voter: Voter, identity: StorageIdentity | undefined): Voter {
  if (voter.storageId !== undefined || !identity?.votes) return voter;
  return { node: voter.node, storageId: identity.storageId };
}
