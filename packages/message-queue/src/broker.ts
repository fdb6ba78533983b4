import type { RaftNode } from "@quorate/raft";
import { type ProposeOptions, ReplicationError } from "@quorate/replication";
import { type Clock, FileSystemError, pause, type Random } from "@quorate/runtime";
import { type BackupCalls, captureBackup, readBackup } from "./backup/backup-source.ts";
import { CompactionHolds } from "./backup/compaction-holds.ts";
import * as commands from "./core/commands.ts";
import { type Assignment, type Heartbeat, unchangedBy } from "./core/consumer-group.ts";
import { Deadlines } from "./core/deadlines.ts";
import * as queries from "./core/queries.ts";
import { COMMAND_VERSION, type PartitionKey, type QueueState, stableOf } from "./core/state.ts";
import { type Fetched, fetchFrom, findTime, outOfRange, type Timed, type Wanted } from "./fetch.ts";
import { type CallResponse, pack, unpack, valueOf } from "./packing.ts";
import { hasCode, QueueError } from "./queue-error.ts";
import type { Commands, QueueMachine } from "./storage/queue-machine.ts";

/** All that a client can ask of the leader, each by a name and with one argument. */
export type Calls = Commands &
  BackupCalls &
  typeof queries & {
    fetch(_: unknown, wanted: Wanted & { readonly waitMs: number }): Fetched;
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
const TIMEOUT_MS = 5_000;
/** Beyond it, producers wait until the disk has caught up. */
const MAX_UNWRITTEN_BYTES = 256 * 1_024 * 1_024;

/** 32 hexadecimal digits. */
export function randomId(random: Random): string {
  const word = (): string =>
    Math.floor(random.next() * 2 ** 32)
      .toString(16)
      .padStart(8, "0");
  return word() + word() + word() + word();
}

/** One node of the queue, as its clients see it: our own, and Kafka's. */
export class Broker {
  readonly raft: RaftNode<QueueMachine>;
  readonly env: BrokerEnvironment;
  readonly nodeId: string;
  /** Who leads, as far as this node knows. */
  leader: string | undefined;
  deadlines: Deadlines = new Deadlines();
  /** What was found wrong with this node's files. */
  damage: string | undefined;
  readonly compactionHolds: CompactionHolds = new CompactionHolds();
  readonly #waiting = new Map<string, Set<() => void>>();

  constructor(raft: RaftNode<QueueMachine>, nodeId: string, env: BrokerEnvironment) {
    this.raft = raft;
    this.nodeId = nodeId;
    this.env = env;
    raft.machine.onChange = (subject) => this.#wake(subject);
    raft.machine.onUnreadable = (error) => void this.#unreadable(error);
    raft.onLeader((leader) => this.follow(leader));
    raft.onFailure(() => this.follow(undefined));
  }

  /** As far as it is applied here. */
  get state(): QueueState {
    return this.raft.machine.state;
  }

  get leads(): boolean {
    return this.leader === this.nodeId;
  }

  follow(leader: string | undefined): void {
    this.leader = leader;
    this.deadlines = new Deadlines();
    for (const subject of this.#waiting.keys()) this.#wake(subject);
  }

  requireLeader(): void {
    if (!this.leads)
      throw new QueueError("not-leader", `${this.leader ?? "nobody"} leads, not ${this.nodeId}`);
  }

  /** What our own clients ask. */
  async answer(
    name: keyof Calls,
    argument: never,
    signal: AbortSignal,
    timeoutMs: number = TIMEOUT_MS,
  ): Promise<unknown> {
    this.requireLeader();
    if (name === "fetch") return this.#poll(argument, signal);
    if (name === "reconcile") return this.heartbeat(argument);
    if (name === "captureBackup") return captureBackup(this, timeoutMs);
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
    return this.command(name as keyof Commands, argument, { timeoutMs });
  }

  /**
   * Resolves when a majority has the command on its disks, and it is applied. Commands are applied in the order of the calls.
   *
   * @throws {QueueError} `unknown`; any other says that nothing was done.
   */
  async command<Name extends keyof Commands>(
    name: Name,
    argument: Argument<Name>,
    options?: ProposeOptions,
  ): Promise<Result<Name>> {
    const addsMessages = name === "append" || name === "restoreBatches";
    if (addsMessages && this.raft.machine.unwrittenBytes > MAX_UNWRITTEN_BYTES) {
      throw new QueueError("overloaded", "messages come faster than the disk takes them");
    }
    const command = [name, Math.floor(this.env.clock.wallTime()), argument, COMMAND_VERSION];
    const outcome = await this.raft.propose(pack(command), options);
    if (outcome.kind === "committed")
      return valueOf(unpack(outcome.result) as CallResponse) as Result<Name>;
    const { kind, reason } = outcome;
    const refusal = reason === "overloaded" || reason === "too-large" ? reason : "not-leader";
    throw new QueueError(kind === "unknown" ? kind : refusal, `the log says ${reason}`);
  }

  /** The state with all that was acknowledged before this call. */
  async current(timeoutMs: number = TIMEOUT_MS): Promise<QueueState> {
    try {
      await this.raft.read(() => {}, { timeoutMs });
      return this.state;
    } catch (cause) {
      if (!(cause instanceof ReplicationError)) throw cause;
      throw new QueueError("unavailable", cause.message, { cause });
    }
  }

  async heartbeat(beat: Heartbeat): Promise<Assignment> {
    this.requireLeader();
    this.deadlines.heard(beat.group, beat.member);
    // An older state might give a member back what it has given up.
    return unchangedBy(await this.current(), beat) ?? this.command("reconcile", beat);
  }

  /** @throws {QueueError} `out-of-range` for an offset behind the end. */
  async fetch(wanted: Wanted): Promise<Fetched> {
    // A new leader may not have applied all that its readers have seen.
    if (wanted.offset > (this.state.partitions.get(wanted.key)?.end ?? -1)) await this.current();
    const fetched = await this.#fromFiles(fetchFrom(this.raft.machine, wanted));
    if (wanted.offset > fetched.end) throw outOfRange(wanted.offset, fetched);
    return fetched;
  }

  findTime(key: PartitionKey, timeMs: number | "newest"): Promise<Timed | undefined> {
    return this.#fromFiles(findTime(this.raft.machine, key, timeMs));
  }

  /** Resolves when one of these partitions or groups changes, another node leads, or the time is over. */
  async changeOf(subjects: readonly string[], waitMs: number, signal: AbortSignal): Promise<void> {
    let wake!: () => void;
    const woken = new Promise<void>((resolve) => (wake = resolve));
    for (const subject of subjects)
      this.#waiting.set(subject, (this.#waiting.get(subject) ?? new Set()).add(wake));
    await pause(this.env.clock, waitMs, [signal], woken);
    for (const subject of subjects) {
      const waiting = this.#waiting.get(subject);
      if (waiting?.delete(wake) && waiting.size === 0) this.#waiting.delete(subject);
    }
  }

  async #poll(wanted: Argument<"fetch">, signal: AbortSignal): Promise<Fetched> {
    const { key, offset, waitMs } = wanted;
    const partition = this.state.partitions.get(key);
    if (partition && offset >= stableOf(partition) && offset <= partition.end)
      await this.changeOf([key], waitMs, signal);
    return this.fetch(wanted);
  }

  #wake(subject: string): void {
    for (const wake of this.#waiting.get(subject) ?? []) wake();
  }

  #fromFiles<T>(reading: Promise<T>): Promise<T> {
    return reading.catch((error: unknown) => Promise.reject(this.#unreadable(error)));
  }

  /** Another node has a sound copy: it shall lead. Returns what the reader is told. */
  #unreadable(cause: unknown): unknown {
    if (cause instanceof FileSystemError)
      return new QueueError("unavailable", cause.message, { cause });
    if (!hasCode(cause, "damaged")) return cause;
    this.damage = (cause as Error).message;
    if (this.raft.status().voters.length === 1) return cause;
    this.raft.transferLeadership().catch(() => {}); // the next reader tries again
    return new QueueError("unavailable", this.damage, { cause });
  }
}
