import type {
  Entry,
  LogPosition,
  Persisted,
  ReconfigurableCore,
} from "@quorate/replication/driver";
import type { Random } from "@quorate/runtime";

/** The cluster in which a schedule runs. */
export interface Setup {
  readonly nodes: number;
  /** Number of initial voters. The other nodes can be added later. */
  readonly voters: number;
  /** The algorithm's limits on entries per message and in flight are about this many entries. */
  readonly batchEntries: number;
  /** Whether the state machines keep what they have applied across a restart. */
  readonly durableMachines: boolean;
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

/** The contents of one node's disk. */
export interface ExploredDisk {
  /** Creates a core from the stored state. */
  start(random: Random): ExploredCore;
  complete(write: ExploredWrite): void;
  storeSnapshot(last: LogPosition, members: Uint8Array | undefined): void;
  /** Whether the disk has another entry at this index, or is missing a configuration. */
  contradicts(index: number, applied: Entry): boolean;
}

/** Watches one node, and reports what it does as facts for a `Proof`. */
export interface Witness {
  /** Called before each input. A new `core` means that the node has restarted. */
  before(core: ExploredCore): void;
  /** Called after each input, with its output. */
  after(core: ExploredCore, ready: ReturnType<ExploredCore["ready"]>): void;
  /** Called when a write has reached the disk, before the core knows of it. */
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
  createDisk(id: string, setup: Setup): ExploredDisk;
  createWitness(id: string, report: (fact: Fact) => void): Witness;
  createProof(setup: Setup): Proof<Fact>;
  /** The term that a message reveals to its receiver, or 0 if it reveals none. */
  termOf(message: ExploredMessage): number;
}

/** Returns the names of the first `count` nodes. */
export function nodeNames(count: number): string[] {
  return Array.from({ length: count }, (_, at) => `n${at + 1}`);
}
