import type { LogPosition } from "@quorate/replication/driver";
import type { MessageCodec, Persisted, ReconfigurableCore } from "@quorate/replication/internal";
import type { ExploredDisk } from "./storage/explored-disk.ts";

/** The cluster in which a schedule runs. */
export interface Setup {
  readonly nodes: number;
  /** Number of initial voters. The other nodes can be added later. */
  readonly voters: number;
  /** If set, the limits on entries per message and in flight are about this many entries. */
  readonly batchEntries?: number;
  /** Whether the state machines keep what they have applied across a restart. */
  readonly durableMachines: boolean;
  /** Whether leaders serve reads by lease. */
  readonly leases?: boolean;
  /** Whether each message must survive encoding and decoding. */
  readonly checksCodec?: boolean;
  /** Further options of the cores. */
  readonly options?: object;
}

/** The timing that the cores must be configured with. */
export const TIMING = { electionTimeoutMs: 100, heartbeatMs: 10 } as const;

export interface ExploredMessage {
  readonly type: string;
}

export interface ExploredWrite {
  persisted(): Persisted;
}

export type ExploredCore = ReconfigurableCore<ExploredMessage, ExploredWrite, Persisted> & {
  /** `leader` if the core accepts proposals. */
  readonly role: string;
};

export type ExploredReady = ReturnType<ExploredCore["ready"]>;

/**
 * The role of a message in the shared conditions. A `confirmation` is a reply to a heartbeat that
 * can confirm a read, and a `transfer` makes its receiver campaign.
 */
export type Meaning = "heartbeat" | "confirmation" | "transfer" | { readonly acknowledges: number };

/** The configuration that a node must use. */
export interface InForce {
  /** Index of the latest configuration entry, or 0. */
  readonly index: number;
  /** A quorum has more than half of each of these lists. */
  readonly majorities: readonly (readonly string[])[];
  /** The voters, including those that are being removed. */
  readonly electable: readonly string[];
  readonly learners: readonly string[];
  readonly isChanging: boolean;
}

/** Derives a cluster's configurations from the entries alone. */
export interface Membership {
  /** Called after each step of a core. Throws if the core uses another configuration. */
  inForceAt(core: ExploredCore, ready: ExploredReady): InForce;
  /** Throws unless `members` are those in force at `last`. */
  checkSnapshot?(last: LogPosition, members: Uint8Array | undefined): void;
}

/** Watches one node, and reports what it does as facts for a `Proof`. */
export interface Witness {
  /** Called before each input. A new `core` means that the node has restarted. */
  before(core: ExploredCore): void;
  /** Called after each input, with its output. */
  after(core: ExploredCore, ready: ExploredReady): void;
  /** Called when a write or one of its records has reached the disk, before the core knows of it. */
  stored(write: ExploredWrite): void;
}

/**
 * The conditions on which an algorithm's safety proof rests. Its state must depend only on the set
 * of facts, not on their order.
 */
export interface Proof<Fact> {
  /** Throws if the fact, together with the earlier ones, violates a condition. */
  add(fact: Fact): void;
}

/** Everything that the explorer needs to know about a consensus algorithm. */
export interface ExploredAlgorithm<Fact = unknown> {
  readonly codec: MessageCodec<ExploredMessage>;
  /** `wipes` counts the disks that the cluster has lost, if this one replaces one of them. */
  createDisk(id: string, setup: Setup, wipes?: number): ExploredDisk;
  createMembership(setup: Setup): Membership;
  createWitness(id: string, report: (fact: Fact) => void): Witness;
  createProof(setup: Setup): Proof<Fact>;
  /** A leader's match index for a node, if only acknowledgements can raise it. */
  matchIndexOf?(core: ExploredCore, node: string): number | undefined;
  /** The term that a message reveals to its receiver, or 0 if it reveals none. */
  termOf(message: ExploredMessage): number;
  meaningOf(message: ExploredMessage): Meaning | undefined;
  indexesOf(core: ExploredCore): {
    readonly commitIndex: number;
    readonly firstInMemory: number;
    readonly lastIndex: number;
  };
  /** Whether the node has voted in its term. Only an algorithm with read leases provides it. */
  hasVoted?(core: ExploredCore): boolean;
}

/** The options that all cores share. */
export interface SharedOptions {
  readonly id: string;
  readonly voters: readonly string[];
  readonly electionTimeoutMs: number;
  readonly heartbeatMs: number;
  readonly maxAppendBytes: number;
  readonly maxInflightMessages: number;
  readonly maxInflightBytes: number;
  readonly maxUncommittedBytes: number;
  readonly maxLogBytesInMemory: number;
}

export function coreOptions(id: string, { voters, batchEntries, options }: Setup): SharedOptions {
  return {
    id,
    voters: nodeNames(voters),
    ...TIMING,
    maxAppendBytes: batchEntries ? 12 * batchEntries : 1_000_000,
    maxInflightMessages: batchEntries ?? 256,
    maxInflightBytes: 1_000_000,
    maxUncommittedBytes: 1_000_000,
    maxLogBytesInMemory: Infinity,
    ...options,
  };
}

/** Returns the names of the first `count` nodes. */
export function nodeNames(count: number): string[] {
  return Array.from({ length: count }, (_, at) => `n${at + 1}`);
}
