import {
  type ConfiguredLog,
  type ConsensusCore,
  type Entry,
  payloadOf,
  type Persisted,
} from "@quorate/replication/internal";
import type { Random } from "@quorate/runtime";

export const NODES = ["A", "B", "C", "D", "E"] as const;
export type NodeId = (typeof NODES)[number];

export const ELECTION_TIMEOUT_MS = 300;

/** The options that all cores share. The limits are too high to be reached. */
export const CORE_OPTIONS = {
  voters: NODES,
  electionTimeoutMs: ELECTION_TIMEOUT_MS,
  heartbeatMs: 100,
  maxAppendBytes: 1_000_000,
  maxInflightMessages: 64,
  maxInflightBytes: 1_000_000,
  maxUncommittedBytes: 1_000_000,
} as const;

export interface LogCell {
  /** Undefined for a no-op. */
  readonly value: string | undefined;
  /** The entry's term, or the round of the ballot in which this node accepted it. */
  readonly term: number;
  readonly termLabel: string;
}

/** A copy of a core's state, in the same form for all algorithms. */
export interface NodeState {
  readonly id: NodeId;
  readonly role: "follower" | "pre-candidate" | "candidate" | "leader";
  /** The term, or the round of the promised ballot. */
  readonly term: number;
  readonly termLabel: string;
  readonly votedFor?: string | undefined;
  /** The first element is entry 1. A Paxos log can have gaps. */
  readonly log: readonly (LogCell | undefined)[];
  /** The number of entries that this node knows to be committed. */
  readonly committed: number;
}

export interface Sent<Message> {
  readonly to: NodeId;
  readonly message: Message;
}

export interface MessageLabel {
  readonly text: string;
  readonly topic: "pre-vote" | "election" | "entry" | "heartbeat";
  readonly kind: "request" | "reply" | "refusal";
}

/** A message that a node has handled, and its effects. */
export interface Receipt<Message> {
  readonly from: NodeId;
  readonly message: Message;
  readonly before: NodeState;
  readonly after: NodeState;
  /** The first message that the node sent back. */
  readonly reply: Message | undefined;
}

/** A sentence about a node. Notes with the same sentence are merged; see `mergeNotes`. */
export interface Note {
  readonly node: NodeId;
  /** `{}` stands for the names of the nodes. */
  readonly sentence: string;
}

/** One start of a node: a shipped core whose disk completes every write immediately. */
export interface Replica<Message> {
  readonly core: Pick<ConsensusCore<Message, never, Persisted>, "tick" | "receive" | "propose">;
  state(): NodeState;
  /** Persists the core's writes, and returns the messages that it sends. */
  flush(): readonly Sent<Message>[];
}

/** Everything that differs between the algorithms in the playground. */
export interface Protocol<Message> {
  readonly words: {
    readonly name: string;
    readonly term: string;
    readonly entry: string;
    readonly committed: string;
  };
  /** Creates an empty disk, and returns a function that starts a node from it. */
  install(id: NodeId): (random: Random) => Replica<Message>;
  label(message: Message): MessageLabel;
  explainReceipt(receipt: Receipt<Message>): Note;
  /** The sentence for a node that has just become a candidate or the leader. */
  explainPromotion(state: NodeState): string;
}

/** Drains a core: stores each write, confirms it, and collects the messages. */
export function flushCore<Message, Write extends { persisted(): Persisted }>(
  core: Pick<ConsensusCore<Message, Write, Persisted>, "ready" | "persisted">,
  store: (write: Write) => void,
): readonly Sent<Message>[] {
  const sent: Sent<Message>[] = [];
  for (;;) {
    const { messages, write } = core.ready();
    sent.push(...messages.map(({ to, message }) => ({ to: to as NodeId, message })));
    if (!write && messages.length === 0) return sent;
    if (!write) continue;
    store(write);
    core.persisted(write.persisted());
  }
}

export function valueOf(entry: Entry): string | undefined {
  return entry.kind === "command" ? new TextDecoder().decode(payloadOf(entry)) : undefined;
}

/** The state of a node whose terms are plain numbers and whose log has no gaps: Raft or Zab. */
export function stateOf(
  id: NodeId,
  core: {
    readonly role: NodeState["role"];
    readonly server: { term: number; commitIndex: number; log: ConfiguredLog };
  },
): NodeState {
  const { term, commitIndex: committed } = core.server;
  const log = Array.from(core.server.log.slice(1)).map((entry) => ({
    value: valueOf(entry),
    term: entry.term,
    termLabel: String(entry.term),
  }));
  return { id, role: core.role, term, termLabel: String(term), log, committed };
}
