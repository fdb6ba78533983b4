import { ReplicationError } from "../../replication-error.ts";

/** The membership of a cluster, as stored in a configuration entry. */
export interface Members {
  readonly voters: readonly string[];
  /** The previous voters. Set only in the joint configuration, the first entry of a change. */
  readonly outgoing?: readonly string[];
  /** Non-voting replicas. Omitted if there are none. */
  readonly learners?: readonly string[];
}

/** A set of voters. A quorum is more than half of them: 2 of 3, or 3 of 4. */
class Voters {
  readonly ids: readonly string[];

  constructor(ids: readonly string[]) {
    this.ids = ids;
  }

  get quorum(): number {
    return Math.floor(this.ids.length / 2) + 1;
  }

  /** Whether the voters among `ids` are a quorum. */
  isQuorum(ids: ReadonlySet<string>): boolean {
    let count = 0;
    for (const id of this.ids) if (ids.has(id)) count++;
    return count >= this.quorum;
  }

  /** The largest value that a quorum of the voters has reached. */
  reachedByQuorum(valueOf: (id: string) => number): number {
    // A leader calls this for every reply, and `sort` would cost more than the rest of the work.
    const descending = this.ids.map(valueOf);
    for (let next = 1; next < descending.length; next++) {
      const value = descending[next]!;
      let at = next;
      for (; at > 0 && descending[at - 1]! < value; at--) descending[at] = descending[at - 1]!;
      descending[at] = value;
    }
    return descending[this.quorum - 1]!;
  }
}

/**
 * The voters and learners of a cluster. During a change it is the joint configuration C_old,new,
 * where "agreement (for elections and entry commitment) requires separate majorities from both the
 * old and new configurations" (Raft paper, §6).
 */
export class Configuration {
  readonly members: Members;
  /** All voters, old and new, without duplicates. */
  readonly ids: readonly string[];
  readonly learners: readonly string[];
  readonly #incoming: Voters;
  readonly #outgoing: Voters | undefined;

  constructor(members: Members) {
    const { voters, outgoing, learners = [] } = members;
    this.members = members;
    this.learners = learners;
    this.#incoming = new Voters(voters);
    this.#outgoing = outgoing && new Voters(outgoing);
    this.ids = outgoing ? [...new Set([...voters, ...outgoing])] : voters;
  }

  get isJoint(): boolean {
    return this.#outgoing !== undefined;
  }

  /** The members once a joint configuration has been left. */
  get incoming(): Members {
    return { voters: this.members.voters, learners: this.learners };
  }

  /** Whether `id` is a voter. */
  has(id: string): boolean {
    return this.ids.includes(id);
  }

  /** Whether the voters among `ids` are a quorum. */
  isQuorum(ids: ReadonlySet<string>): boolean {
    return this.#incoming.isQuorum(ids) && (this.#outgoing?.isQuorum(ids) ?? true);
  }

  /** The largest value that a quorum of the voters has reached. */
  reachedByQuorum(valueOf: (id: string) => number): number {
    const reached = this.#incoming.reachedByQuorum(valueOf);
    return this.#outgoing ? Math.min(reached, this.#outgoing.reachedByQuorum(valueOf)) : reached;
  }
}

/** Encodes a configuration entry's payload as JSON, because it is rare and useful to read. */
export function encodeMembers({ voters, outgoing, learners = [] }: Members): Uint8Array {
  const members = { voters, outgoing, ...(learners.length > 0 && { learners }) };
  return new TextEncoder().encode(JSON.stringify(members));
}

/** @throws {ReplicationError} `corrupt` if `bytes` are not a valid configuration. */
export function decodeMembers(bytes: Uint8Array): Members {
  let members: unknown;
  try {
    members = JSON.parse(new TextDecoder().decode(bytes));
  } catch (cause) {
    throw new ReplicationError("corrupt", "a configuration is not valid JSON", { cause });
  }
  if (isMembers(members)) return members;
  throw new ReplicationError("corrupt", "a configuration has an invalid list of members");
}

function isMembers(value: unknown): value is Members {
  if (typeof value !== "object" || value === null) return false;
  const { voters, outgoing, learners } = value as Record<string, unknown>;
  const optional = [outgoing, learners].filter((names) => names !== undefined);
  return [voters, ...optional].every(isNameList);
}

function isNameList(names: unknown): boolean {
  if (!Array.isArray(names) || names.length === 0) return false;
  return names.every((name) => typeof name === "string") && new Set(names).size === names.length;
}
