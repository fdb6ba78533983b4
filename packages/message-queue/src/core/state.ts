import { QueueError } from "../queue-error.ts";
import type { JobIdTable } from "./job-ids.ts";
import type { AppendedJobs } from "./producers.ts";

/**
 * The replicated state, except for the messages. Checkpoints and snapshots store it in this shape,
 * so a field must never be renamed.
 */
export interface QueueState {
  /** Topics by name. */
  readonly topics: Map<string, TopicState>;
  /** Topic names by topic ID. */
  readonly names: Map<string, string>;
  readonly partitions: Map<PartitionKey, Partition>;
  readonly groups: Map<string, Group>;
  /** Kafka transactions by transactional ID. */
  readonly transactions: Map<string, Transaction>;
  /** The address that each node advertises to Kafka clients. */
  readonly brokers: Map<string, BrokerAddress>;
  /** The most recently assigned producer ID. */
  lastProducer: number;
  /** Producers up to this ID may have been evicted from a partition, and may start at any sequence. */
  forgottenProducer: number;
  /** The deletion times of recently deleted topics, by name. */
  deletedTopics?: Map<string, number>;
}

/** The context of a command. A command either throws before any change or is applied completely. */
export interface Step {
  readonly state: QueueState;
  /** The leader's wall clock when the command was proposed. */
  readonly atMs: number;
  /**
   * The {@link COMMAND_VERSION} that the nodes used when the command was proposed. A command whose
   * effect has changed checks it, so that an older log or an older node gives the same state.
   */
  readonly version: number;
  /** Stores a batch whose first record has this offset. */
  store(key: PartitionKey, offset: number, batch: Buffer): void;
  /** Called when a later version has replaced the job at this offset. */
  onReplaced?(key: PartitionKey, offset: number): void;
}

/** `TOPIC_ID/INDEX`. With the ID, a recreated topic shares nothing with the deleted one. */
export type PartitionKey = string;

/**
 * Rules for removing a topic's messages. Without a rule, messages are retained forever. No rule
 * removes a job that a group of workers has not finished.
 */
export interface Retention {
  /** Removes messages this many ms after they were stored, regardless of their timestamps. */
  readonly ageMs?: number | undefined;
  /** Removes the oldest messages of a partition, leaving at least this many bytes. */
  readonly bytes?: number | undefined;
  /** Enables compaction, which removes a message once a later one has the same key. */
  readonly byKey?: boolean | undefined;
  /** With `byKey`: how long a tombstone (a `null` value) stays readable, in ms. @default a day */
  readonly tombstoneMs?: number | undefined;
}

/** Settings for `createTopic` and `changeTopic`. */
export interface TopicSettings {
  /** Number of partitions, from 1 to 10,000. It can be increased but not decreased. @default 1 */
  readonly partitions?: number | undefined;
  /** @default messages are retained forever */
  readonly retention?: Retention | undefined;
  /** Maximum size of a message or a batch, up to 8,000,000 bytes. @default 1_048_588 */
  readonly maxMessageBytes?: number | undefined;
}

export interface TopicState {
  /** A random ID of 32 hexadecimal digits. A recreated topic gets a new one. */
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
  /** The first retained offset. */
  start: number;
  /** The offset of the next message. */
  end: number;
  /** Idempotent producers by ID, least recently active first. */
  readonly producers: Map<number, Producer>;
  /** The first offset of each open transaction, by producer ID, in ascending order of offsets. */
  readonly open: Map<number, number>;
  /** Aborted transactions, in the order of their abort markers. */
  aborted: Aborted[];
  /** The end after the last `restoreBatches`, by which a duplicate of that command is detected. */
  restoredEnd?: number;
  /** The job IDs of the whole topic. Only partition 0 has them. */
  jobIdTable?: JobIdTable | undefined;
  /** The dead letters that each recent request resolved, by request ID, oldest first. */
  resolveRequests?: Map<string, readonly number[]>;
  /** In ascending order. Use it through `replaced-ranges.ts`. */
  replaced?: ReplacedRange[];
  /** Use it through `long-delays.ts`. */
  delayRuns?: DelayRun[];
  /** Whether a message from `keysKnownFrom` on has had a key. Use it through `message-keys.ts`. */
  hasKeys?: true;
  keysKnownFrom?: number;
}

/** A number of consecutive jobs with a long delay, and the latest of their due times. */
export type DelayRun = readonly [count: number, latestDueAtMs: number];

/**
 * Jobs that later ones have replaced, from `first` up to but not including `end`, and how many of
 * them had a long delay (over a minute).
 */
export type ReplacedRange = readonly [first: number, end: number, longDelays: number];

export interface Producer {
  readonly epoch: number;
  readonly atMs: number;
  /** The producer's most recent batches, for detecting retries. */
  readonly batches: (readonly [sequence: number, count: number, offset: number])[];
  /** From the result of the last batch, so that a retry of it gets the same result. */
  readonly skipped?: AppendedJobs["skipped"];
  readonly replacements?: readonly number[];
}

/** A transaction whose messages readers skip. */
export interface Aborted {
  readonly producerId: number;
  readonly firstOffset: number;
  readonly marker: number;
  /** Every transaction that is aborted later began at or after this offset. */
  readonly stable: number;
}

export interface Transaction {
  readonly producer: number;
  epoch: number;
  /**
   * A producer with this older epoch may still request a new one: it lost a response or timed out,
   * and no other producer has replaced it.
   */
  renewableEpoch: number;
  timeoutMs: number;
  phase: "Empty" | "Ongoing" | "CompleteCommit" | "CompleteAbort";
  /** Number of transactions begun under this transactional ID. */
  begun: number;
  atMs: number;
  readonly partitions: Map<PartitionKey, true>;
  /** The positions that take effect when the transaction commits, by group. */
  readonly offsets: Map<string, Map<PartitionKey, Position>>;
}

/** A consumer group. Its members all use the classic protocol or all use KIP-848. */
export interface Group {
  /** The classic protocol's generation, or the group epoch of KIP-848. */
  epoch: number;
  phase: "Empty" | "PreparingRebalance" | "CompletingRebalance" | "Stable";
  protocolType: string;
  /** The name of the assignor. */
  protocol: string;
  readonly classic: Map<string, ClassicMember>;
  /** The ID of the classic member that computes the assignment. */
  leader: string;
  /** Members that use KIP-848, which include Quorate's subscribers and workers. */
  readonly consumers: Map<string, Consumer>;
  readonly positions: Map<PartitionKey, Position>;
  /**
   * The number of `dispatchJobs` commands so far, for each topic whose messages are its jobs. A
   * dispatch that was planned at another count is stale.
   */
  dispatches?: Map<string, number>;
  /** The topics on which the worker that joined last was ordered. */
  orderedTopics?: Map<string, true>;
}

export interface Member {
  /** The instance ID under which a static member rejoins after a restart. */
  readonly instance: string | null;
  readonly client: string;
  readonly host: string;
  readonly sessionMs: number;
  readonly rebalanceMs: number;
}

export interface ClassicMember extends Member {
  /** The member's metadata in Base64, by assignor, most preferred first. */
  readonly protocols: Map<string, string>;
  /** The assignment that the group's leader computed, in Base64. */
  assignment: string;
  hasJoined: boolean;
}

export interface Consumer extends Member {
  /** The random incarnation ID of a Quorate client. Kafka clients have none. The name is stored. */
  readonly life?: string | undefined;
  topics: readonly string[];
  epoch: number;
  previousEpoch: number;
  /** The target assignment. */
  target: PartitionKey[];
  /** The partitions that the member owns, each with the epoch in which it was assigned. */
  readonly held: Map<PartitionKey, number>;
  /** The owned partitions that the member must release. */
  revoking: readonly PartitionKey[];
  /** Set for a worker, which holds jobs instead of partitions. */
  readonly leases?: Leases | undefined;
}

export interface Leases {
  /** The worker's limit of attempts. */
  readonly attempts: number;
  /** The number of the last grant of jobs. */
  grants: number;
  /** By lease ID. An ordered worker keeps the lease of a job that another has finished meanwhile. */
  readonly held: Map<string, HeldJob>;
  readonly isOrdered?: true;
  /**
   * Set if another worker of the same process has died with jobs since the last grant. One of those
   * may have caused the crash, so it is not blamed on this worker's job.
   */
  wasNotAlone?: true;
}

export type HeldJob = readonly [key: PartitionKey, offset: number, keyHash: number, grant: number];

/** A group's progress in a partition. */
export interface Position {
  /** The next offset to read. A Kafka client may commit a negative one to reset the group. */
  offset: number;
  /** With a negative `offset`: the start or end of the partition at the time of the reset. */
  resetOffset?: number;
  readonly metadata: string;
  /** The ID of the most recent lease. */
  lease?: string;
  /** The number of the last `advance` within that lease. */
  change?: number;
  /** The unfinished jobs that the group has read, by their offsets. */
  jobs?: Map<number, JobState>;
  ahead?: ReadAhead;
  /** Whether each cancelled job had a long delay, by offset, in the order of cancellation. */
  cancelled?: Map<number, boolean>;
  /** The offset at which the group's workers started, if they skipped earlier messages. */
  firstOffset?: number;
  buried?: BuriedJobs;
}

/** The jobs that most recently became dead letters. */
export interface BuriedJobs {
  /** From this offset on, `offsets` lists every job that became a dead letter. */
  completeFrom: number;
  readonly offsets: number[];
}

/**
 * A group at its limit of unfinished jobs reads on beyond its position, but skips the messages with
 * a long delay (over a minute) and returns to them later.
 */
export interface ReadAhead {
  /** The offset up to which it has read in this way. */
  readonly offset: number;
  /** The number of messages that it has skipped. */
  readonly deferred: number;
}

/**
 * An unfinished job. It waits until `dueAtMs` but at most `delayMs`, because the clock that set the
 * time may be ahead. `interruptions` counts the workers that died since its last failed attempt.
 * Use it through `job-state.ts`.
 */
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

/** The highest version that this node can apply. Log entries without a version have version 1. */
export const COMMAND_VERSION = 8;

export const MAX_GROUPS = 100_000;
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
  const at = key.indexOf("/");
  return [key.slice(0, at), Number(key.slice(at + 1))];
}

export function keysOf({ id, partitions }: TopicState): PartitionKey[] {
  return Array.from({ length: partitions }, (_, index) => keyOf(id, index));
}

export function topicOf(state: QueueState, name: string): TopicState {
  const topic = state.topics.get(name);
  if (!topic)
    throw new QueueError("unknown-topic", `the topic ${JSON.stringify(name)} does not exist`);
  return topic;
}

export function partitionOf(state: QueueState, key: PartitionKey): Partition {
  const partition = state.partitions.get(key);
  if (partition) return partition;
  throw new QueueError("unknown-topic", "the partition does not exist, or its topic was deleted");
}

/** Returns the last stable offset, before which every transaction has finished. */
export function stableOf({ open, start, end }: Partition): number {
  return Math.max(start, open.values().next().value ?? end);
}

/** Returns a group, creating it if necessary. */
export function groupOf({ groups }: QueueState, name: string): Group {
  let group = groups.get(name);
  if (group) return group;
  if (groups.size >= MAX_GROUPS) {
    throw new QueueError(
      "too-many",
      `a queue has at most ${MAX_GROUPS} groups; delete unused ones`,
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

/** Returns the ID of the static member with this instance ID. */
export function memberAs(
  members: ReadonlyMap<string, Member>,
  instance: string | null,
): string | undefined {
  if (instance === null) return undefined;
  return [...members].find(([, member]) => member.instance === instance)?.[0];
}

/** Binary search: returns the index of the first matching item, or the length if none matches. */
export function firstWhere<T>(items: readonly T[], matches: (item: T) => boolean): number {
  let from = 0;
  for (let to = items.length; from < to;) {
    const middle = (from + to) >>> 1;
    if (matches(items[middle]!)) to = middle;
    else from = middle + 1;
  }
  return from;
}
