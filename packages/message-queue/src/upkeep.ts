import { startTicking } from "@quorate/replication/internal";
import { emitWarning } from "@quorate/runtime/internal";
import { pause, type Timer } from "@quorate/runtime";
import type { Broker } from "./broker.ts";
import { MAX_REPLACED_RANGES } from "./core/job-owners.ts";
import { oldestJob } from "./core/positions.ts";
import {
  keysOf,
  type PartitionKey,
  partitionOf,
  stableOf,
  topicOf,
  type TopicState,
} from "./core/state.ts";
import { minCompactionLagMsOf } from "./core/topic-configs.ts";
import { DEFAULT_TOMBSTONE_MS } from "./core/topics.ts";
import { hasCode, isTransient } from "./queue-error.ts";
import { compact } from "./storage/compaction.ts";

const TICK_MS = 250;
const PRUNE_INTERVAL_MS = 3_600_000;
/** Maximum interval between two rounds while the disk is full. */
const FULL_DISK_INTERVAL_MS = 500;
/** Minimum interval between two warnings about the same group and topic. */
const WARNING_INTERVAL_MS = 3_600_000;

/**
 * The background work of a node. Ticks expire members and transactions and maintain the reserve,
 * which is disk space that is set aside for when the disk is full. Rounds write checkpoints and
 * apply retention and compaction.
 */
export class Upkeep {
  /** The problems of the last round. */
  problems: readonly string[] = [];
  readonly #broker: Broker;
  readonly #fail: (error: Error) => void;
  readonly #stopping = new AbortController();
  readonly #ticker: Timer;
  readonly #rounds: Promise<void>;
  /** The wall time of each recent warning, by its message. */
  readonly #warnedAtMs = new Map<string, number>();
  #sincePruneMs = 0;
  #resizing: Promise<unknown> | undefined;
  #isTrimming = false;
  /** Ends the pause between rounds when the disk fills up. */
  #wake = new AbortController();
  /** No partition needs a visit before `untilMs`, unless the state or the leader changes. */
  #idle = { revision: -1, wasLeader: false, untilMs: 0 };

  /** @param fail Called when the disk fails for a reason other than lack of space. */
  constructor(broker: Broker, intervalMs: number, fail: (error: Error) => void) {
    const { reserve, alarms } = broker.raft.machine.options;
    this.#broker = broker;
    this.#fail = (error) => void (this.#stopping.signal.aborted || fail(error));
    reserve.onNoSpace = () => {
      alarms.report();
      this.#wake.abort();
    };
    this.#ticker = startTicking(broker.env.clock, TICK_MS, (elapsedMs) => this.#tick(elapsedMs));
    this.#rounds = this.#run(intervalMs).catch(this.#fail);
  }

  /** Resolves when the work in progress has finished. */
  async stop(): Promise<void> {
    this.#ticker.cancel();
    this.#stopping.abort();
    await Promise.all([this.#rounds, this.#resizing]);
  }

  #tick(elapsedMs: number): void {
    const broker = this.#broker;
    const { reserve, alarms } = broker.raft.machine.options;
    alarms.report();
    if (reserve.isShort && !reserve.isFull) {
      this.#resizing ??= reserve
        .resize()
        .catch(this.#fail)
        .finally(() => (this.#resizing = undefined));
    }
    broker.retainedCaptures.expire(broker.env.clock.now());
    if (!broker.leads) return;
    broker.dispatchers.prune();
    const { members, transactions } = broker.deadlines.tick(broker.state, elapsedMs);
    const commands = [
      ...members.map((each) => broker.command("removeMembers", each)),
      ...transactions.map((each) => broker.command("expireTransaction", each)),
    ];
    this.#sincePruneMs += elapsedMs;
    if (this.#sincePruneMs >= PRUNE_INTERVAL_MS) {
      this.#sincePruneMs = 0;
      commands.push(broker.command("forgetIdle", {}));
    }
    // A failed command becomes due again.
    void Promise.allSettled(commands);
  }

  async #run(intervalMs: number): Promise<void> {
    const { signal } = this.#stopping;
    const { raft, env } = this.#broker;
    const { reserve } = raft.machine.options;
    for (;;) {
      this.#wake = new AbortController();
      if (reserve.isFull)
        await pause(env.clock, Math.min(intervalMs, FULL_DISK_INTERVAL_MS), [signal]);
      else await pause(env.clock, intervalMs, [signal, this.#wake.signal]);
      if (signal.aborted) return;
      // `isLow` is set when the disk fills up, and stays set until the log is trimmed with space
      // left.
      if ((await raft.machine.checkpoint()) && reserve.isLow) this.#trimLog();
      await this.#cleanTopics();
    }
  }

  /** Frees the log's space after a checkpoint. Raft reports a failure, and the next round retries. */
  #trimLog(): void {
    const { raft } = this.#broker;
    const { reserve } = raft.machine.options;
    if (this.#isTrimming) return;
    this.#isTrimming = true;
    void raft
      .takeSnapshot()
      .then(() => void (reserve.isLow = reserve.isFull))
      .catch(() => {})
      .finally(() => (this.#isTrimming = false));
  }

  async #cleanTopics(): Promise<void> {
    const { raft, env, leads } = this.#broker;
    const { revision, state } = raft.machine;
    const idle = this.#idle;
    const isUnchanged = idle.revision === revision && idle.wasLeader === leads;
    if (isUnchanged && env.clock.wallTime() < idle.untilMs) return;
    const problems = new Set(leads ? this.#reportReplacedLimits() : []);
    let untilMs = Infinity;
    for (const topic of Array.from(state.topics.values())) {
      const { ageMs, bytes, byKey } = topic.retention;
      if (!byKey && (ageMs ?? bytes) === undefined) continue;
      for (const key of keysOf(topic)) {
        if (this.#stopping.signal.aborted) return;
        const nextMs = await this.#cleanPartition(key, problems).catch((error: Error) => {
          if (!isTransient(error) && !hasCode(error, "unknown-topic"))
            problems.add(`cannot apply the retention of "${topic.name}": ${error.message}`);
          return 0;
        });
        untilMs = Math.min(untilMs, nextMs);
      }
    }
    this.problems = [...problems];
    this.#idle = { revision, wasLeader: leads, untilMs };
  }

  /** Returns the time of the next visit that the partition needs if no command changes it. */
  async #cleanPartition(key: PartitionKey, problems: Set<string>): Promise<number> {
    const { state } = this.#broker;
    // A round can take long, so the settings are read again for each partition.
    const topic = topicOf(state, partitionOf(state, key).topic);
    return Math.min(await this.#expire(key, topic, problems), await this.#compact(key, topic));
  }

  /** Only the leader applies age and size limits, because clocks and files differ between nodes. */
  async #expire(key: PartitionKey, topic: TopicState, problems: Set<string>): Promise<number> {
    const broker = this.#broker;
    const { retention } = topic;
    if (!broker.leads || (retention.ageMs ?? retention.bytes) === undefined) return Infinity;
    const log = broker.raft.machine.logOf(key);
    const expired = await log.findExpired(retention, broker.env.clock.wallTime());
    const partition = partitionOf(broker.state, key);
    let offset = Math.min(stableOf(partition), expired.offset);
    const job = offset > partition.start ? oldestJob(broker.state, key) : undefined;
    if (job && job.offset < offset) {
      offset = job.offset;
      const problem = this.#warnIfAbandoned(topic, job.group);
      if (problem) problems.add(problem);
    }
    if (offset > partition.start) await broker.command("dropBefore", { key, offset });
    return expired.nextMs;
  }

  async #compact(key: PartitionKey, topic: TopicState): Promise<number> {
    const { raft, env, state, compactionHolds } = this.#broker;
    const { byKey, tombstoneMs = DEFAULT_TOMBSTONE_MS } = topic.retention;
    if (!byKey) return Infinity;
    // Compaction writes a new segment before it frees the old ones.
    if (raft.machine.options.reserve.isFull) return 0;
    const job = oldestJob(state, key);
    if (this.#broker.leads && job && job.offset < stableOf(partitionOf(state, key)))
      this.#warnIfAbandoned(topic, job.group);
    return compact(raft.machine, key, {
      nowMs: env.clock.wallTime(),
      tombstoneMs,
      minLagMs: minCompactionLagMsOf(topic),
      limit: Math.min(compactionHolds.limitOf(key, env.clock.now()), job?.offset ?? Infinity),
      signal: this.#stopping.signal,
    });
  }

  /**
   * Reports a group that holds back a topic's retention and has no workers for it. Its jobs stay,
   * because a retired group cannot be distinguished from one whose workers are down.
   *
   * @returns The problem, or undefined if the group has such workers.
   */
  #warnIfAbandoned({ name }: TopicState, group: string): string | undefined {
    const { state } = this.#broker;
    const members = [...(state.groups.get(group)?.consumers.values() ?? [])];
    if (members.some(({ topics }) => topics.includes(name))) return undefined;
    const quoted = JSON.stringify(group);
    const advice =
      members.length === 0
        ? "has no workers; start one, or delete the group"
        : "has workers only for other topics; start one for this topic, or stop them and delete the group";
    const problem = `the retention of "${name}" waits for unfinished jobs of the group ${quoted}, which ${advice} and its jobs with deleteGroup(${quoted})`;
    return this.#warn("QUORATE_QUEUE_RETENTION", problem, { topic: name, group });
  }

  /** Reports the partitions with too many replaced jobs. */
  *#reportReplacedLimits(): Generator<string> {
    const { state } = this.#broker;
    for (const { replaced = [], topic, index } of state.partitions.values()) {
      if (replaced.length < MAX_REPLACED_RANGES) continue;
      const problem = `partition ${index} of "${topic}" has ${MAX_REPLACED_RANGES} ranges of replaced jobs and evicts the oldest, which a new or rewound group would run; shorten the topic's retention, or start new groups with from: "latest"`;
      yield this.#warn("QUORATE_QUEUE_REPLACED_LIMIT", problem, { topic });
    }
  }

  #warn(
    code: Parameters<typeof emitWarning>[0],
    problem: string,
    fields: { readonly topic: string; readonly group?: string },
  ): string {
    const nowMs = this.#broker.env.clock.wallTime();
    for (const [each, atMs] of this.#warnedAtMs)
      if (Math.abs(nowMs - atMs) >= WARNING_INTERVAL_MS) this.#warnedAtMs.delete(each);
    if (!this.#warnedAtMs.has(problem)) {
      this.#warnedAtMs.set(problem, nowMs);
      emitWarning(code, problem, fields);
    }
    return problem;
  }
}
