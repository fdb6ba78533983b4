import type { Identity } from "../../core/identity.ts";
import { majorityQuorums } from "../../core/quorum/flexible-quorums.ts";
import { type QuorumSystem, requireNodes } from "../../core/quorum/quorum-system.ts";
import { malformed } from "../../paxos-error.ts";

/**
 * Identifies the data of the node that sent a response. `votes` is whether it may vote
 * in a configuration that does not pin a storage ID for it.
 */
export type StorageIdentity = Pick<Identity, "storageId" | "votes">;

/** A voter in a configuration. */
export interface Voter {
  readonly node: string;
  /**
   * The pinned storage ID: only votes from this data count. If undefined, the data that the node
   * was bootstrapped with counts, but not data that it created after losing that.
   */
  readonly storageId: number | undefined;
}

/** The JSON form of a `Voter`, in configuration entries and state records. */
export interface StoredVoter {
  readonly node: string;
  /** The storage ID. */
  readonly birth?: number | undefined;
}

export function toStoredVoter({ node, storageId }: Voter): StoredVoter {
  return { node, birth: storageId };
}

export function fromStoredVoter({ node, birth }: StoredVoter): Voter {
  return { node, storageId: birth };
}

/** The members that a configuration entry lists. */
export interface Membership {
  readonly voters: readonly Voter[];
  /** The non-voting replicas. Absent if there are none. */
  readonly learners?: readonly string[];
}

/** The voters and learners of a range of slots. */
export class Configuration {
  readonly voters: readonly Voter[];
  readonly learners: readonly string[];
  readonly quorums: QuorumSystem;

  /** @throws {PaxosError} `invalid-option` for no voters, too many, or a repeated name. */
  constructor({ voters, learners = [] }: Membership) {
    this.voters = voters;
    this.learners = learners;
    this.quorums = majorityQuorums(voters.map(({ node }) => node));
  }

  /** The names of the voters. */
  get nodes(): readonly string[] {
    return this.quorums.nodes;
  }

  /** Whether `node` is listed as a voter, whatever data it has. */
  has(node: string): boolean {
    return this.nodes.includes(node);
  }

  /** Whether `node` is a voter or a learner. */
  hasMember(node: string): boolean {
    return this.has(node) || this.learners.includes(node);
  }

  /** Whether votes that `node` casts with this data count. */
  admits(node: string, identity: StorageIdentity): boolean {
    const voter = this.voters.find((known) => known.node === node);
    if (!voter) return false;
    return voter.storageId === undefined ? identity.votes : voter.storageId === identity.storageId;
  }
}

/** Omits an empty list of learners, so that the stored form is the same as in earlier versions. */
export function membershipOf({ voters, learners = [] }: Membership): Membership {
  return learners.length > 0 ? { voters, learners } : { voters };
}

/**
 * Encodes the payload of a configuration entry as a JSON array of voters. The learners are an extra
 * field of the first voter. Versions without learners ignore it, so all versions agree on who
 * votes.
 */
export function encodeMembership({ voters, learners = [] }: Membership): Uint8Array {
  const listed: object[] = voters.map(toStoredVoter);
  if (learners.length > 0) listed[0] = { ...listed[0], learners };
  return new TextEncoder().encode(JSON.stringify(listed));
}

/** @throws {PaxosError} `malformed`, or `invalid-option` if the names cannot form a configuration. */
export function decodeMembership(bytes: Uint8Array): Membership {
  const listed = parseJson(bytes);
  if (!Array.isArray(listed) || !listed.every(isListedVoter)) {
    throw malformed("a configuration is not a list of voters");
  }
  const voters = listed.map(fromStoredVoter);
  requireNodes(voters.map(({ node }) => node));
  return membershipOf({ voters, learners: listed[0]?.learners ?? [] });
}

function parseJson(bytes: Uint8Array): unknown {
  try {
    return JSON.parse(new TextDecoder().decode(bytes));
  } catch {
    throw malformed("a configuration is not valid JSON");
  }
}

function isListedVoter(value: unknown): value is StoredVoter & Pick<Membership, "learners"> {
  if (typeof value !== "object" || value === null) return false;
  const { node, birth = 0, learners = [] } = value as Record<string, unknown>;
  return (
    typeof node === "string" &&
    Number.isSafeInteger(birth) &&
    Array.isArray(learners) &&
    learners.every((name) => typeof name === "string" && name !== "")
  );
}
