import { QueueError } from "../queue-error.ts";

/** All that the nodes agree on, but for the messages themselves. It is stored as it stands here. */
export interface QueueState {
  /** By name. */
  readonly topics: Map<string, TopicState>;
  /** Of the topics, by their ids. */
  readonly names: Map<string, string>;
  readonly partitions: Map<PartitionKey, Partition>;
  readonly groups: Map<string, Group>;
  /** By transactional id. */
  readonly transactions: Map<string, Transaction>;
  /** Where Kafka's clients reach each node. */
  readonly brokers: Map<string, BrokerAddress>;
  lastProducer: number;
  /** Producers up to this one may have written what no partition remembers. */
  forgottenProducer: number;
}

/** What a command is given. It either throws before it has changed anything, or is done whole. */
export interface Step {
  readonly state: QueueState;
  /** The leader's wall clock when it was proposed. */
  readonly atMs: number;
  /**
   * The {@link COMMAND_VERSION} of the leader that proposed the command. A command whose effect has
   * changed checks it, so that replaying an older log gives the same state as before.
   */
  readonly version: number;
  /** Has a batch kept, whose first record has this offset. */
  store(key: PartitionKey, offset: number, batch: Buffer): void;
}

/** A topic's id, a slash, and the number: a topic that is made again under its name shares nothing with the old one. */
export type PartitionKey = string;

/** What is removed from a topic. Without any of these, nothing ever is. */
export interface Retention {
  /** Messages that were stored so long ago. */
  readonly ageMs?: number | undefined;
  /** The oldest messages of a partition, as long as so many bytes are left. */
  readonly bytes?: number | undefined;
  /** Messages whose key has a later one (compaction). */
  readonly byKey?: boolean | undefined;
  /** With `byKey`: how long readers still find that a key was deleted. @default a day */
  readonly tombstoneMs?: number | undefined;
}

export interface TopicSettings {
  /** 1 to 10,000. @default 1 */
  readonly partitions?: number | undefined;
  readonly retention?: Retention | undefined;
  /** Of a message, or of a batch of them; up to 8,000,000. @default 1_048_588 */
  readonly maxMessageBytes?: number | undefined;
}

export interface TopicState {
  /** 32 hexadecimal digits. */
  readonly id: string;
  readonly name: string;
  readonly partitions: number;
  readonly retention: Retention;
  readonly maxMessageBytes: number;
  /** The settings that Kafka clients have set, exactly as given, by name. */
  readonly kafkaConfigs?: ReadonlyMap<string, string> | undefined;
}

export interface Partition {
  readonly topic: string;
  readonly index: number;
  /** The first offset that is kept, and the one that the next message gets. */
  start: number;
  end: number;
  /** By their ids; who wrote longest ago comes first. */
  readonly producers: Map<number, Producer>;
  /** The first offsets of open transactions, by producer, rising. */
  readonly open: Map<number, number>;
  /** In the order of their markers. */
  aborted: Aborted[];
  /** The end after the last `restoreBatches`, by which a duplicate of that command is detected. */
  restoredEnd?: number;
  /** The jobs that were recently published with an ID, by that ID, oldest first. */
  jobIds?: Map<string, readonly [offset: number, expiresAtMs: number]>;
}

export interface Producer {
  readonly epoch: number;
  readonly atMs: number;
  /** Its last ones. */
  readonly batches: (readonly [sequence: number, count: number, offset: number])[];
}

/** A transaction whose messages readers skip. */
export interface Aborted {
  readonly producerId: number;
  readonly firstOffset: number;
  readonly marker: number;
  /** No transaction that is aborted later has begun before this offset. */
  readonly stable: number;
}

export interface Transaction {
  readonly producer: number;
  epoch: number;
  /** Its holder may ask for a new one: it has lost an answer or taken too long, and nobody has taken its place. */
  renewableEpoch: number;
  timeoutMs: number;
  phase: "Empty" | "Ongoing" | "CompleteCommit" | "CompleteAbort";
  /** How many were begun. */
  begun: number;
  atMs: number;
  readonly partitions: Map<PartitionKey, true>;
  /** What it commits, by group. */
  readonly offsets: Map<string, Map<PartitionKey, Position>>;
}

/** Has members of one of the two protocols at a time. */
export interface Group {
  /** Kafka's generation, or the newer protocol's group epoch. */
  epoch: number;
  phase: "Empty" | "PreparingRebalance" | "CompletingRebalance" | "Stable";
  protocolType: string;
  /** The assignor. */
  protocol: string;
  readonly classic: Map<string, ClassicMember>;
  /** Which of those assigns. */
  leader: string;
  readonly consumers: Map<string, Consumer>;
  readonly positions: Map<PartitionKey, Position>;
}

export interface Member {
  /** Under which it comes back after a restart (static membership). */
  readonly instance: string | null;
  readonly client: string;
  readonly host: string;
  readonly sessionMs: number;
  readonly rebalanceMs: number;
}

export interface ClassicMember extends Member {
  /** Its metadata, by the assignors that it knows, the best first. Base64, as is the assignment. */
  readonly protocols: Map<string, string>;
  assignment: string;
  hasJoined: boolean;
}

export interface Consumer extends Member {
  /** Drawn when its process started, if it is one of ours. */
  readonly life?: string | undefined;
  topics: readonly string[];
  epoch: number;
  previousEpoch: number;
  /** What it shall have. */
  target: PartitionKey[];
  /** What nobody else may have, each with the epoch in which it got it. */
  readonly held: Map<PartitionKey, number>;
  /** Of these, what it was told to give up. */
  revoking: readonly PartitionKey[];
}

/** How far a group is in a partition. */
export interface Position {
  offset: number;
  readonly metadata: string;
  /** Of the last of our members that took the partition, and the number of its last change. */
  lease?: string;
  change?: number;
  /** Before `offset`, and not done. */
  jobs?: Map<number, JobState>;
}

/** It waits until that time, and no longer than its delay: the clock that has set the time may be ahead. */
export type JobState = readonly [
  attempts: number,
  dueAtMs?: number,
  delayMs?: number,
  interruptions?: number,
];

export interface BrokerAddress {
  readonly host: string;
  readonly port: number;
}

/** Stored with each command. Log entries without a version have version 1. */
export const COMMAND_VERSION = 2;

const MAX_GROUPS = 100_000;
const MAX_MEMBERS = 1_000;

export function emptyState(): QueueState {
  return {
    topics: new Map(),
    names: new Map(),
    partitions: new Map(),
    groups: new Map(),
    transactions: new Map(),
    brokers: new Map(),
    lastProducer: 0,
    forgottenProducer: 0,
  };
}

export function keyOf(topicId: string, index: number): PartitionKey {
  return `${topicId}/${index}`;
}

export function splitKey(key: PartitionKey): readonly [topicId: string, index: number] {
  const [id = "", index] = key.split("/");
  return [id, Number(index)];
}

export function keysOf({ id, partitions }: TopicState): PartitionKey[] {
  return Array.from({ length: partitions }, (_, index) => keyOf(id, index));
}

export function topicOf(state: QueueState, name: string): TopicState {
  const topic = state.topics.get(name);
  if (!topic) throw new QueueError("unknown-topic", `there is no topic ${JSON.stringify(name)}`);
  return topic;
}

export function partitionOf(state: QueueState, key: PartitionKey): Partition {
  const partition = state.partitions.get(key);
  if (partition) return partition;
  throw new QueueError("unknown-topic", "there is no such partition, or its topic was deleted");
}

/** Before it, every transaction has ended (the last stable offset). */
export function stableOf({ open, start, end }: Partition): number {
  return Math.max(start, open.values().next().value ?? end);
}

/** Makes it if it is not there. */
export function groupOf({ groups }: QueueState, name: string): Group {
  let group = groups.get(name);
  if (group) return group;
  if (groups.size >= MAX_GROUPS) {
    throw new QueueError(
      "too-many",
      `there are ${MAX_GROUPS} groups: delete those that are not used`,
    );
  }
  group = {
    epoch: 0,
    phase: "Empty",
    protocolType: "",
    protocol: "",
    classic: new Map(),
    leader: "",
    consumers: new Map(),
    positions: new Map(),
  };
  groups.set(name, group);
  return group;
}

export function sizeOf({ classic, consumers }: Group): number {
  return classic.size + consumers.size;
}

export function requireMemberCapacity(group: Group): void {
  if (sizeOf(group) < MAX_MEMBERS) return;
  throw new QueueError("too-many", `a group has at most ${MAX_MEMBERS} members`);
}

/** The id of the member that is this instance. */
export function memberAs(
  members: ReadonlyMap<string, Member>,
  instance: string | null,
): string | undefined {
  if (instance === null) return undefined;
  return [...members].find(([, member]) => member.instance === instance)?.[0];
}

/** The index of the first item that is far enough, where all behind it are, too; else the length. */
export function firstWhere<T>(items: readonly T[], isFarEnough: (item: T) => boolean): number {
  let from = 0;
  for (let to = items.length; from < to;) {
    const middle = (from + to) >>> 1;
    if (isFarEnough(items[middle]!)) to = middle;
    else from = middle + 1;
  }
  return from;
}
