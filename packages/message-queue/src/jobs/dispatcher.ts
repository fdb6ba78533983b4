import { pause, type Timer } from "@quorate/runtime";
import { outsideTraces } from "@quorate/runtime/tracing/internal";
import type { Broker } from "../broker.ts";
import {
  type GroupJob,
  isRevision,
  type JobLocation,
  leaseId,
  leasesOn,
  type Report,
} from "../core/job-leases.ts";
import type { NewRecord } from "../core/record-batch.ts";
import type { JobState, PartitionKey } from "../core/state.ts";
import { hasCode, QueueError } from "../queue-error.ts";
import { type Grant, JobPlanner, type LeasedJob } from "./job-planner.ts";
import { Trials } from "./trials.ts";

export interface WorkerIdentity {
  readonly group: string;
  readonly topic: string;
  readonly member: string;
}

/** A worker's heartbeat. It reports results and asks for up to `slots` jobs. */
export interface Exchange extends WorkerIdentity, Report {
  readonly slots: number;
}

/** Tuples take half the bytes of objects. The message is absent if it has been deleted. */
export type GrantedJob = readonly [
  ...JobLocation,
  state: JobState,
  message?: readonly [
    NewRecord["key"],
    NewRecord["value"],
    NewRecord["headers"],
    timestampMs: number,
    isPinned?: true,
  ],
];

export interface ExchangeResponse {
  /** The number of the worker's last grant. Absent if the group has removed the worker. */
  readonly grant?: number;
  readonly jobs: readonly GrantedJob[];
  readonly missed?: Grant["missed"] | undefined;
}

interface Request {
  readonly exchange: Exchange;
  readonly resolve: (response: ExchangeResponse) => void;
  readonly reject: (error: unknown) => void;
}

/** Results in one exchange. A round takes no further exchange once it has this many. */
export const MAX_RESULTS = 5_000;
/** Exchanges that may wait for a round. A worker has one, and a few more after timeouts. */
const MAX_REQUESTS = 10_000;
/** Maximum duration of `waitForJobs`. */
const WAIT_MS = 4_000;

/**
 * Serves the workers of one group and topic on the leader. It works in rounds: all waiting
 * exchanges become one command, so they share a sync.
 */
export class Dispatcher {
  readonly #broker: Broker;
  readonly #group: string;
  readonly #topic: string;
  readonly #trials: Trials;
  readonly #requests: Request[] = [];
  /** The workers with free slots, longest waiting first. */
  readonly #idle = new Set<{ readonly member: string; wake: () => void }>();
  #planner: JobPlanner | undefined;
  #dueTimer: Timer | undefined;
  #isBusy = false;

  constructor(broker: Broker, group: string, topic: string, trials: Trials) {
    this.#broker = broker;
    this.#trials = trials;
    this.#group = group;
    this.#topic = topic;
  }

  get isUnused(): boolean {
    return !this.#isBusy && leasesOn(this.#broker.state, this.#group, this.#topic).size === 0;
  }

  exchange(exchange: Exchange): Promise<ExchangeResponse> {
    if (this.#requests.length >= MAX_REQUESTS)
      throw new QueueError("overloaded", `${MAX_REQUESTS} requests for jobs are waiting`);
    return new Promise((resolve, reject) => {
      this.#requests.push({ exchange, resolve, reject });
      if (!this.#isBusy) void outsideTraces(() => this.#serve());
    });
  }

  /** Resolves when the worker should ask for jobs. Only latency depends on it, as heartbeats ask too. */
  async waitForJobs({ member }: WorkerIdentity, signal: AbortSignal): Promise<void> {
    if (!this.#isBusy && this.#hasJobsFor(member)) return;
    const waiter = { member, wake: (): void => {} };
    const woken = new Promise<void>((resolve) => (waiter.wake = resolve));
    this.#idle.add(waiter);
    await pause(this.#broker.env.clock, WAIT_MS, [signal], woken);
    this.#idle.delete(waiter);
  }

  /** Called while a command changes the group, or adds messages to a partition. */
  onChange(key?: PartitionKey): void {
    if (key) this.#planner?.unread.add(key);
    // The command has not finished yet, and a round wakes the workers when it ends.
    if (!this.#isBusy && this.#idle.size > 0) queueMicrotask(() => this.#wakeOne());
  }

  onJobEnd({ key, offset }: GroupJob): void {
    this.#planner?.endTurn(key, offset);
  }

  onReplaced(key: PartitionKey, offset: number): void {
    this.#planner?.onReplaced(key, offset);
  }

  stop(): void {
    this.#dueTimer?.cancel();
    this.#planner = undefined;
    for (const { wake } of this.#idle) wake();
  }

  async #serve(): Promise<void> {
    this.#isBusy = true;
    while (this.#requests.length > 0) {
      let results = 0;
      const count = this.#requests.findIndex(
        ({ exchange }) => (results += exchange.results.length) >= MAX_RESULTS,
      );
      const requests = this.#requests.splice(0, count + 1 || Infinity);
      try {
        const responses = await this.#round(requests.map(({ exchange }) => exchange));
        for (const [at, { resolve }] of requests.entries()) resolve(responses[at]!);
        this.#wake(Infinity);
      } catch (error) {
        this.#planner = undefined;
        // Workers outlive the deletion of their topic, because it may be created again.
        const isDeleted = hasCode(error, "unknown-topic");
        const reason = isDeleted ? new QueueError("unavailable", "the topic was deleted") : error;
        for (const { reject } of requests) reject(reason);
      }
    }
    this.#isBusy = false;
    this.#dueTimer?.cancel();
    const dueInMs = this.#planner?.waiting.nextDueInMs ?? Infinity;
    if (dueInMs > 0 && dueInMs < WAIT_MS)
      this.#dueTimer = this.#broker.env.clock.setTimer(Math.ceil(dueInMs), () => this.#wakeOne());
  }

  async #round(exchanges: readonly Exchange[]): Promise<ExchangeResponse[]> {
    const broker = this.#broker;
    const group = this.#group;
    const topic = this.#topic;
    const planner = this.#currentPlanner() ?? (await this.#newPlanner());
    if (!planner) return exchanges.map(() => ({ jobs: [] }));
    const grants = new Map<string, Grant>();
    for (const exchange of exchanges) {
      const { member, received, slots } = exchange;
      // A worker gets no further grant until it has received the last one.
      if (planner.workers.get(member)?.grants === received && !grants.has(member))
        grants.set(member, await planner.plan(exchange, slots));
    }
    const { revision, intakes } = planner;
    const reports = exchanges
      .filter(({ results }) => results.length > 0)
      .map(({ member, received, results }) => ({ member, received, results }));
    const granted = [...grants.values()]
      .filter(({ jobs }) => jobs.length > 0)
      .map(({ member, jobs }) => ({
        member,
        jobs: jobs.map(({ key, offset, keyHash }) => [key, offset, keyHash] as const),
      }));
    if (reports.length + intakes.length + granted.length === 0) {
      // A deposed leader must not confirm a session.
      await broker.current();
      planner.nextRound([]);
    } else {
      const dispatch = { group, topic, ...revision, reports, intakes, grants: granted };
      const waiting = await broker.command("dispatchJobs", dispatch);
      if (waiting) {
        planner.revision = { ...revision, dispatches: revision.dispatches + 1 };
        planner.nextRound(waiting);
        for (const { results } of reports)
          for (const [key, offset] of results) planner.endTurn(key, offset);
      } else {
        // The plan was outdated, so the command applied only the reports.
        this.#planner = undefined;
        grants.clear();
      }
    }
    const consumers = broker.state.groups.get(group)?.consumers;
    const responses: ExchangeResponse[] = [];
    for (const { member, received } of exchanges) {
      const leases = consumers?.get(member)?.leases;
      const grant = grants.get(member);
      if (!leases) responses.push({ jobs: [] });
      else {
        const number = leases.grants;
        const jobs = number === received ? [] : (grant?.jobs ?? (await planner.lastGrant(leases)));
        // A late success or a cancellation may have ended a job since it was chosen.
        const open = jobs.filter(({ key, offset }) => leases.held.has(leaseId(key, offset)));
        responses.push({ grant: number, jobs: open.map(toTuple), missed: grant?.missed });
      }
    }
    return responses;
  }

  #currentPlanner(): JobPlanner | undefined {
    const planner = this.#planner;
    const group = this.#broker.state.groups.get(this.#group);
    const isCurrent =
      planner?.group === group && planner && isRevision(group, this.#topic, planner.revision);
    return isCurrent && !planner.isMostlyReplaced ? planner : undefined;
  }

  async #newPlanner(): Promise<JobPlanner | undefined> {
    // A new leader may not have applied everything yet.
    const { groups } = await this.#broker.current();
    if (!groups.has(this.#group)) return undefined;
    const planner = new JobPlanner(this.#broker, this.#group, this.#topic, this.#trials);
    this.#planner = planner;
    await planner.load();
    return planner;
  }

  #hasJobsFor(member: string): boolean {
    return this.#currentPlanner()?.hasJobsFor(member) ?? true;
  }

  /** One worker is woken for a new job. If jobs remain after its round, the others are woken too. */
  #wakeOne(): void {
    if (!this.#isBusy) this.#wake(1);
  }

  #wake(count: number): void {
    for (const waiter of this.#idle) {
      if (!this.#hasJobsFor(waiter.member)) continue;
      this.#idle.delete(waiter);
      waiter.wake();
      if (--count === 0) return;
    }
  }
}

function toTuple({ key, offset, state, record }: LeasedJob): GrantedJob {
  if (!record) return [key, offset, state];
  const message = [record.key, record.value, record.headers, record.timestampMs] as const;
  return [key, offset, state, record.isPinned ? [...message, true] : message];
}

/** The dispatchers of the current leadership. */
export class Dispatchers {
  readonly #broker: Broker;
  /** By topic, then by group. */
  readonly #all = new Map<string, Map<string, Dispatcher>>();
  readonly #trials = new Trials();

  constructor(broker: Broker) {
    this.#broker = broker;
  }

  of({ group, topic }: WorkerIdentity): Dispatcher {
    const groups = this.#all.getOrInsertComputed(topic, () => new Map());
    return groups.getOrInsertComputed(
      group,
      () => new Dispatcher(this.#broker, group, topic, this.#trials),
    );
  }

  /** @param subject A partition key or a group name. */
  onChange(subject: string): void {
    if (this.#all.size === 0) return;
    const partition = this.#broker.state.partitions.get(subject);
    if (!partition) for (const groups of this.#all.values()) groups.get(subject)?.onChange();
    else for (const each of this.#all.get(partition.topic)?.values() ?? []) each.onChange(subject);
  }

  onJobEnd(job: GroupJob): void {
    const topic = this.#broker.state.partitions.get(job.key)?.topic ?? "";
    this.#all.get(topic)?.get(job.group)?.onJobEnd(job);
  }

  onReplaced(key: PartitionKey, offset: number): void {
    const topic = this.#broker.state.partitions.get(key)?.topic ?? "";
    for (const each of this.#all.get(topic)?.values() ?? []) each.onReplaced(key, offset);
  }

  /** Stops the dispatchers that have no workers, or all of them. */
  prune(isAll: boolean = false): void {
    this.#trials.prune(isAll);
    for (const [topic, groups] of this.#all) {
      for (const [group, dispatcher] of groups) {
        if (!isAll && !dispatcher.isUnused) continue;
        dispatcher.stop();
        groups.delete(group);
      }
      if (groups.size === 0) this.#all.delete(topic);
    }
  }
}
