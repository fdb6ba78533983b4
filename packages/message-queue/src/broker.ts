import type { RaftNode } from "@quorate/raft";
import { type ProposeOptions, ReplicationError } from "@quorate/replication";
import type { VersionGate } from "@quorate/replication/internal";
import { type Clock, FileSystemError, pause, type Random } from "@quorate/runtime";
import {
  type BackupCalls,
  captureBackup,
  fetchBackup,
  readBackup,
  retainBackup,
} from "./backup/backup-source.ts";
import { CompactionHolds } from "./backup/compaction-holds.ts";
import { RetainedCaptures } from "./backup/retained-captures.ts";
import * as commands from "./core/commands.ts";
import { type Assignment, type Heartbeat, unchangedBy } from "./core/consumer-group.ts";
import { Deadlines } from "./core/deadlines.ts";
import { MAX_UNFINISHED_JOBS } from "./core/job-reading.ts";
import * as queries from "./core/queries.ts";
import {
  type PartitionKey,
  partitionOf,
  type QueueState,
  splitKey,
  stableOf,
} from "./core/state.ts";
import { type Fetched, fetchFrom, findTime, outOfRange, type Timed, type Wanted } from "./fetch.ts";
import {
  Dispatchers,
  type Exchange,
  type ExchangeResponse,
  type WorkerIdentity,
} from "./jobs/dispatcher.ts";
import { countJobs, findJob, type JobLookupCalls } from "./jobs/job-lookup.ts";
import { type CallResponse, unpack, valueOf } from "./packing.ts";
import { hasCode, QueueError } from "./queue-error.ts";
import { type Commands, packCommand, type QueueMachine } from "./storage/queue-machine.ts";
import { ChangeTracker, type TopicChanges, type WatchRequest } from "./topic-changes.ts";

interface FetchRequest extends Wanted {
  /** How long to wait if the partition has no message at the offset. */
  readonly waitMs: number;
  /** Waits for a change in any partition of the topic. */
  readonly watch?: WatchRequest;
}

type FetchResponse = Fetched & { readonly changes?: TopicChanges };

/** The calls that a client can send to the leader, by name. Each has one argument. */
export type Calls = Commands &
  BackupCalls &
  JobLookupCalls &
  typeof queries & {
    exchangeJobs(_: unknown, exchange: Exchange): ExchangeResponse;
    waitForJobs(_: unknown, worker: WorkerIdentity): void;
    fetch(_: unknown, request: FetchRequest): FetchResponse;
    findTime(
      _: unknown,
      wanted: { readonly key: PartitionKey; readonly timeMs: number },
    ): Timed | undefined;
  };
export type Argument<Name extends keyof Calls> = Parameters<Calls[Name]>[1];
export type Result<Name extends keyof Calls> = ReturnType<Calls[Name]>;

export interface BrokerEnvironment {
  readonly clock: Clock;
  readonly random: Random;
}

const QUERIES = new Map(Object.entries(queries));
const READ_TIMEOUT_MS = 5_000;

/** Returns 32 random hexadecimal digits. */
export function randomId(random: Random): string {
  const word = (): string =>
    Math.floor(random.next() * 2 ** 32)
      .toString(16)
      .padStart(8, "0");
  return word() + word() + word() + word();
}

/** One node of the queue. It serves both Quorate's clients and the Kafka handlers. */
export class Broker {
  readonly raft: RaftNode<QueueMachine>;
  readonly env: BrokerEnvironment;
  readonly nodeId: string;
  readonly versions: VersionGate;
  /** The leader, as far as this node knows. */
  leader: string | undefined;
  deadlines: Deadlines = new Deadlines();
  /** Describes corruption that was found in this node's files. */
  damage: string | undefined;
  /** Tests and the simulation lower it. */
  maxUnfinishedJobs: number = MAX_UNFINISHED_JOBS;
  readonly compactionHolds: CompactionHolds = new CompactionHolds();
  readonly retainedCaptures: RetainedCaptures = new RetainedCaptures();
  readonly dispatchers: Dispatchers = new Dispatchers(this);
  /** The long polls, by the partition key, group name or topic ID whose change ends them. */
  readonly #waiting = new Map<string, Set<() => void>>();
  /** By topic ID, for the topics that members watch. */
  readonly #trackers = new Map<string, ChangeTracker>();

  constructor(
    raft: RaftNode<QueueMachine>,
    nodeId: string,
    env: BrokerEnvironment,
    versions: VersionGate,
  ) {
    this.raft = raft;
    this.nodeId = nodeId;
    this.env = env;
    this.versions = versions;
    raft.machine.onChange = (subject) => this.#onChange(subject);
    raft.machine.onJobEnd = (job) => this.dispatchers.onJobEnd(job);
    raft.machine.onReplaced = (key, offset) => this.dispatchers.onReplaced(key, offset);
    raft.machine.onUnreadable = (error) => void this.#unreadable(error);
    raft.onLeader((leader) => this.follow(leader));
    raft.onFailure(() => this.follow(undefined));
  }

  /** The state that this node has applied. It may be stale; see `current`. */
  get state(): QueueState {
    return this.raft.machine.state;
  }

  get leads(): boolean {
    return this.leader === this.nodeId;
  }

  /** Called when the leader changes. Restarts all deadlines and ends all long polls. */
  follow(leader: string | undefined): void {
    this.leader = leader;
    this.deadlines = new Deadlines();
    this.#trackers.clear();
    this.dispatchers.prune(true);
    for (const subject of this.#waiting.keys()) this.#wake(subject);
  }

  requireLeader(): void {
    if (this.leads) return;
    const leader = this.leader ? `the leader is ${this.leader}` : "no leader is known";
    throw new QueueError("not-leader", `${this.nodeId} is not the leader; ${leader}`);
  }

  /**
   * Handles a call of a Quorate client. A call from the network must have passed `parseCall`, and
   * its caller aborts `signal` at the deadline. A command waits that long while this node leads,
   * because a retry would replicate its bytes again.
   */
  async answer(
    name: keyof Calls,
    argument: never,
    signal: AbortSignal,
    timeoutMs: number = Infinity,
  ): Promise<unknown> {
    this.requireLeader();
    if (name === "fetch") return this.#poll(argument, signal);
    if (name === "reconcile") return this.heartbeat(argument);
    if (name === "exchangeJobs") {
      const { group, member } = argument;
      if (this.deadlines.hasExpired(this.state.groups.get(group)?.consumers.get(member)?.leases))
        throw new QueueError("unavailable", "the worker's session has expired");
      this.deadlines.recordContact(group, member);
      return this.dispatchers.of(argument).exchange(argument);
    }
    if (name === "waitForJobs") return this.dispatchers.of(argument).waitForJobs(argument, signal);
    if (name === "countJobs") return countJobs(this, argument);
    if (name === "findJob") return findJob(this, argument);
    if (name === "captureBackup") return captureBackup(this, argument, timeoutMs);
    if (name === "retainBackup") return retainBackup(this, timeoutMs, randomId(this.env.random));
    if (name === "fetchBackup") return fetchBackup(this, argument["token"]);
    if (name === "readBackup") return readBackup(this, argument);
    if (name === "findTime") {
      const { key, timeMs } = argument;
      await this.current();
      return this.findTime(key, timeMs);
    }
    const query = QUERIES.get(name);
    if (query) return query(await this.current(timeoutMs), argument);
    // An unknown command in the log would stop every node that applies it.
    if (!Object.hasOwn(commands, name))
      throw new QueueError("invalid-option", `unknown call ${JSON.stringify(name)}`);
    return this.command(name as keyof Commands, argument, { timeoutMs, signal });
  }

  /**
   * Resolves when a majority has persisted the command and this node has applied it. Commands are
   * applied in the order of the calls.
   *
   * @throws {QueueError} `unknown` if the command may have been applied. Any other code means that
   * it had no effect.
   */
  async command<Name extends keyof Commands>(
    name: Name,
    argument: Argument<Name>,
    options?: ProposeOptions,
  ): Promise<Result<Name>> {
    this.raft.machine.requireCapacity(name);
    const obstacle = this.versions.obstacleTo(name);
    if (obstacle) throw new QueueError("unavailable", obstacle);
    const atMs = Math.floor(this.env.clock.wallTime());
    const command = packCommand(name, atMs, argument, this.versions.usable);
    const outcome = await this.raft.propose(command, options);
    if (outcome.kind === "committed")
      return valueOf(unpack(outcome.result) as CallResponse) as Result<Name>;
    const { kind, reason } = outcome;
    const code = reason === "overloaded" || reason === "too-large" ? reason : "not-leader";
    throw new QueueError(
      kind === "unknown" ? kind : code,
      `the command was not confirmed: ${reason}`,
    );
  }

  /** Linearizable read: the state includes everything that was acknowledged before this call. */
  async current(timeoutMs: number = READ_TIMEOUT_MS): Promise<QueueState> {
    try {
      await this.raft.read(() => {}, { timeoutMs: Math.min(timeoutMs, READ_TIMEOUT_MS) });
      return this.state;
    } catch (cause) {
      if (!(cause instanceof ReplicationError)) throw cause;
      throw new QueueError("unavailable", cause.message, { cause });
    }
  }

  /** Renews a member's session. Only a heartbeat that changes the group is written to the log. */
  async heartbeat(beat: Heartbeat): Promise<Assignment> {
    this.requireLeader();
    this.deadlines.recordContact(beat.group, beat.member);
    // A stale state could assign partitions that the member has already released.
    return unchangedBy(await this.current(), beat) ?? this.command("reconcile", beat);
  }

  /** @throws {QueueError} `out-of-range` for an offset after the end. */
  async fetch(wanted: Wanted): Promise<Fetched> {
    // A new leader may not have applied everything that readers have already seen.
    if (wanted.offset > (this.state.partitions.get(wanted.key)?.end ?? -1)) await this.current();
    const fetched = await this.#fromFiles(fetchFrom(this.raft.machine, wanted));
    if (wanted.offset > fetched.end) throw outOfRange(wanted.offset, fetched);
    return fetched;
  }

  findTime(key: PartitionKey, timeMs: number | "newest"): Promise<Timed | undefined> {
    return this.#fromFiles(findTime(this.raft.machine, key, timeMs));
  }

  /** Resolves when one of these partitions or groups changes, the leader changes, or time is up. */
  async changeOf(subjects: readonly string[], waitMs: number, signal: AbortSignal): Promise<void> {
    let wake!: () => void;
    const woken = new Promise<void>((resolve) => (wake = resolve));
    for (const subject of subjects)
      this.#waiting.getOrInsertComputed(subject, () => new Set()).add(wake);
    await pause(this.env.clock, waitMs, [signal], woken);
    for (const subject of subjects) {
      const waiting = this.#waiting.get(subject);
      if (waiting?.delete(wake) && waiting.size === 0) this.#waiting.delete(subject);
    }
  }

  async #poll(wanted: FetchRequest, signal: AbortSignal): Promise<FetchResponse> {
    const { key, offset, waitMs, watch } = wanted;
    if (watch) {
      const changes = await this.#watch(key, watch, signal);
      return { ...(await this.fetch(wanted)), changes };
    }
    const partition = this.state.partitions.get(key);
    if (waitMs > 0 && partition && offset >= stableOf(partition) && offset <= partition.end)
      await this.changeOf([key], waitMs, signal);
    return this.fetch(wanted);
  }

  async #watch(
    key: PartitionKey,
    { cursor, waitMs }: WatchRequest,
    signal: AbortSignal,
  ): Promise<TopicChanges> {
    const [topicId] = splitKey(key);
    if (!this.#trackers.has(topicId)) partitionOf(await this.current(), key);
    const tracker = this.#trackerOf(topicId);
    if (tracker.isCurrent(cursor)) await this.changeOf([topicId], waitMs, signal);
    return tracker.changesSince(cursor, this.state);
  }

  #trackerOf(topicId: string): ChangeTracker {
    let tracker = this.#trackers.get(topicId);
    if (tracker) return tracker;
    for (const id of this.#trackers.keys())
      if (!this.state.names.has(id)) this.#trackers.delete(id);
    tracker = new ChangeTracker(randomId(this.env.random), topicId);
    this.#trackers.set(topicId, tracker);
    return tracker;
  }

  /** @param subject A partition key or a group name. */
  #onChange(subject: string): void {
    this.#wake(subject);
    this.dispatchers.onChange(subject);
    if (this.#trackers.size === 0 || !this.state.partitions.has(subject)) return;
    const [topicId] = splitKey(subject);
    this.#trackers.get(topicId)?.record(subject);
    this.#wake(topicId);
  }

  #wake(subject: string): void {
    for (const wake of this.#waiting.get(subject) ?? []) wake();
  }

  #fromFiles<T>(reading: Promise<T>): Promise<T> {
    return reading.catch((error: unknown) => Promise.reject(this.#unreadable(error)));
  }

  /** Transfers the leadership if a file is corrupt. Returns the error for the reader. */
  #unreadable(cause: unknown): unknown {
    if (cause instanceof FileSystemError)
      return new QueueError("unavailable", cause.message, { cause });
    if (!hasCode(cause, "damaged")) return cause;
    this.damage = (cause as Error).message;
    if (this.raft.status().voters.length === 1) return cause;
    this.raft.transferLeadership().catch(() => {}); // The next failed read retries it.
    return new QueueError("unavailable", this.damage, { cause });
  }
}
