import { setImmediate } from "node:timers/promises";
import { type Clock, pause } from "@quorate/runtime";
import type { Sink } from "../graph/connector.ts";
import { type Change, changesOf, layersOf, parseChangeKey } from "../core/state/changelog.ts";
import type { StoredLayer } from "../core/state/layer.ts";
import type { StateBackend } from "../core/state/state-backend.ts";
import type { Graph } from "../graph/graph.ts";
import type { DroppedByOperator } from "../job/dropped-records.ts";
import { type CheckpointPart, Subtask } from "../run/subtask.ts";
import { StreamError } from "../base/stream-error.ts";
import { v8Codec } from "../checkpoint/v8-codec.ts";
import { KafkaClient } from "../connectors/kafka/kafka-client.ts";
import type { BrokerAddress, KafkaOptions } from "../connectors/kafka/kafka-options.ts";
import type { KafkaSink } from "../connectors/kafka/kafka-sink.ts";
import type { KafkaSource } from "../connectors/kafka/kafka-source.ts";
import { LATEST, offsetAt, type TopicPartition } from "../connectors/kafka/offsets.ts";
import { Outgoing } from "../connectors/kafka/outgoing.ts";
import type { OutgoingRecord } from "../connectors/kafka/produce-api.ts";
import { Producer } from "../connectors/kafka/producer.ts";
import { allChangesFrom, changelogRange, ChangelogWriter, PRODUCER_LIMITS } from "./changelog.ts";
import { Handover } from "./handover.ts";
import { checkPartitionCounts } from "./internal-topics.ts";
import { LoggedRows, positionText } from "./logged-rows.ts";
import type { MessagePosition } from "./repartition-messages.ts";
import { RepartitionTopic, writeOnly } from "./repartition-topic.ts";
import { operatorOf, repartitioned } from "./repartitioned-graph.ts";
import { rowCodec } from "./row-codec.ts";
import type { TaskPlan } from "./task-plan.ts";

export interface TaskOptions {
  readonly connection: KafkaOptions<BrokerAddress>;
  readonly graph: Graph;
  readonly plan: TaskPlan;
  readonly application: string;
  /** Names of the internal topics. */
  readonly changelog: string;
  readonly repartition: string;
  /** The metadata of committed offsets. See `changelogMarker`. */
  readonly marker: string;
  readonly partition: number;
  /** Undefined if state is in memory. */
  readonly state: StateBackend | undefined;
  readonly allowDropped: readonly string[];
  readonly commitEveryMs: number;
  readonly transactionTimeoutMs: number;
  /** Called after each commit, with the records that the task has dropped since it started. */
  readonly onCommitted: (dropped: DroppedByOperator) => void;
  /** Called with the same counts just before the commit. */
  readonly onCommitting: (dropped: DroppedByOperator) => void;
  readonly clock: Clock;
}

/** The changelog does not store key groups, so any number works. */
const KEY_GROUPS = 128;
/** Longest time between two ticks, which fire timers, idle timeouts and call timeouts. */
const POLL_INTERVAL_MS = 50;

/**
 * An instance of the pipeline for one partition. It commits its output, state changes and input
 * positions together, in one Kafka transaction per interval. The transactional ID names the
 * partition, so the partition's next owner aborts this task's open transaction and fences it.
 */
export class Task {
  readonly #options: TaskOptions;
  readonly #client: KafkaClient;
  #producer: Producer;
  /** A separate client, so that fetching the changelog does not block other requests. */
  readonly #restoreClient: KafkaClient;
  readonly #link: RepartitionTopic;
  readonly #writer: ChangelogWriter;
  #subtask: Subtask | undefined;
  #checkpoints = 0;
  /** Whether anything was read or written since the last commit. */
  #isChanged = false;
  /** The sources' progress at the last commit. Idle timeouts change it without any input. */
  #progress = "";
  /** Whether a source or an asynchronous call has delivered something since the last step. */
  #isReady = false;
  #wake: () => void = () => {};

  constructor(options: TaskOptions) {
    const { connection, clock } = options;
    this.#options = options;
    this.#client = new KafkaClient(connection, clock);
    this.#restoreClient = new KafkaClient(connection, clock);
    this.#producer = this.#newProducer();
    this.#writer = new ChangelogWriter(options.changelog, options.partition);
    this.#link = new RepartitionTopic({
      connection,
      clock,
      client: this.#client,
      topic: options.repartition,
      task: options.partition,
      tasks: options.plan.partitions,
      accepts: (edge) => options.plan.edges.has(edge) || this.#isDropped(edge),
      send: (records) => this.#send(records),
    });
  }

  /** Whether an operator or edge of the changelog was removed or made stateless on purpose. */
  #isDropped(id: string): boolean {
    const { allowDropped, graph } = this.#options;
    const operator = operatorOf(id);
    if (!allowDropped.includes(operator)) return false;
    return this.#subtask?.job.isStateless(id) || !graph.some((node) => node.id === operator);
  }

  #newProducer(): Producer {
    const { application, partition, transactionTimeoutMs } = this.#options;
    return new Producer(this.#client, {
      ...PRODUCER_LIMITS,
      transactionTimeoutMs,
      transactionalId: `${application}/${partition}`,
    });
  }

  /**
   * Runs until `signal` aborts, and then commits.
   *
   * @throws {StreamError} The error of an operator, a source or a broker. Uncommitted work has
   * no effect. `isFenced` identifies the error of a task whose partition has a new owner.
   */
  async run(signal: AbortSignal): Promise<void> {
    try {
      await this.#takeOver(signal);
      if (signal.aborted) return;
      const restored = await this.#readChangelog();
      const stored = restored.flatMap(({ operators }) => [...operators.keys()]);
      const subtask = this.#restore(restored, stored);
      this.#subtask = subtask;
      await subtask.open();
      if (stored.some((id) => this.#isDropped(id))) await this.#deleteDropped();
      await this.#restoreClient.close();
      await this.#work(subtask, signal);
      await this.#commit(subtask, true);
    } catch (error) {
      await this.#abortAfter(error);
      throw error;
    } finally {
      await this.#subtask?.close();
      await this.#restoreClient.close();
      await this.#client.close();
    }
  }

  /** An open transaction would block consumers of the output until it times out. */
  async #abortAfter(error: unknown): Promise<void> {
    if (!this.#producer.isOpen || isFenced(error) || hasCode(error, "unavailable")) return;
    // If this fails, the timeout or the partition's next owner aborts the transaction.
    await this.#producer.end("abort").catch(() => {});
  }

  /** Fences the previous owner, so that the end of the changelog is the task's final state. */
  async #takeOver(signal: AbortSignal): Promise<void> {
    await this.#producer.start();
    const client = this.#restoreClient;
    const handover = new Handover({ ...this.#options, client, producer: this.#producer });
    if (!(await handover.isNeeded())) return;
    await handover.run(signal);
    if (signal.aborted) return;
    // The handover's last commit returns before readers can see it. Starting a producer waits until
    // they can, so the restore includes that commit.
    this.#producer = this.#newProducer();
    await this.#producer.start();
  }

  #restore(restored: readonly StoredLayer[], stored: readonly string[]): Subtask {
    const { partition, plan, clock, state } = this.#options;
    const allowDropped = stored.filter((id) => this.#isDropped(id));
    return new Subtask(repartitioned(this.#graph(), plan.edges, this.#link, restored), {
      allowDropped: [...allowDropped, ...this.#options.allowDropped],
      ...(plan.edges.size > 0 && { alignment: this.#link.alignment }),
      program: this.#options.graph,
      codec: rowCodec,
      keyGroups: KEY_GROUPS,
      isLogged: true,
      clock,
      nowMs: clock.wallTime(),
      restored,
      // State files are named by subtask, so each partition acts as one.
      state: state && {
        ...state,
        open: (place) => state.open({ ...place, subtask: partition, subtasks: plan.partitions }),
      },
      onReady: () => {
        this.#isReady = true;
        this.#wake();
      },
    });
  }

  /** Deletes the entries of removed operators with the task's first commit. */
  async #deleteDropped(): Promise<void> {
    const { changelog, partition } = this.#options;
    const range = await changelogRange(this.#restoreClient, changelog, partition);
    const keys = new Set<string>();
    const log = allChangesFrom(
      this.#restoreClient,
      range,
      range.beginOffset,
      this.#writer.chunkCounts,
    );
    for await (const changes of log) {
      for (const { key } of changes) if (this.#isDropped(parseChangeKey(key).id)) keys.add(key);
    }
    const deletions = [...keys].map((key) => ({ key, value: null }));
    this.#isChanged = true;
    await this.#writer.send(this.#producer, deletions);
  }

  async #readChangelog(): Promise<readonly StoredLayer[]> {
    const { changelog, partition, clock, state } = this.#options;
    const client = this.#restoreClient;
    const range = await changelogRange(client, changelog, partition);
    const { chunkCounts } = this.#writer;
    if (state) {
      const { id: topicId } = await client.topic(changelog);
      const nowMs = clock.wallTime();
      return new LoggedRows({
        client,
        range,
        topicId,
        codec: v8Codec,
        nowMs,
        chunkCounts,
      }).layers();
    }
    // The log may be many times the size of the state, until the brokers compact it.
    const live = new Map<string, Change>();
    for await (const fetched of allChangesFrom(client, range, range.beginOffset, chunkCounts)) {
      for (const change of fetched) {
        if (change.value) live.set(change.key, change);
        else live.delete(change.key);
      }
    }
    return layersOf(live.values(), v8Codec);
  }

  /** Adapts the pipeline to read this task's partitions and to write in its transaction. */
  #graph(): Graph {
    const { graph, plan, partition: task } = this.#options;
    return graph.map((node) => {
      if (node.role === "sink") return { ...node, sink: this.#inTransaction(node.sink) };
      if (node.role === "operator" || plan.sharedSources.has(node.id)) return node;
      const share = { task, tasks: plan.partitions };
      return { ...node, source: (node.source as KafkaSource<never>).restrictedTo(share) };
    });
  }

  #inTransaction(sink: Sink<never>): Sink<never> {
    const { encode, topic } = (sink as unknown as KafkaSink<unknown>).options;
    const outgoing = new Outgoing(this.#client, topic, encode);
    return writeOnly(async (records) => this.#send(await outgoing.records(records)));
  }

  #send(records: readonly OutgoingRecord[]): Promise<void> {
    this.#isChanged = true;
    return this.#producer.send(records);
  }

  async #work(subtask: Subtask, signal: AbortSignal): Promise<void> {
    const { clock, commitEveryMs } = this.#options;
    for (let commitAtMs = clock.now() + commitEveryMs; !signal.aborted;) {
      subtask.tick(clock.wallTime());
      const isBusy = await this.#excludeFromIdleTime(subtask, this.#step(subtask));
      this.#isChanged ||= isBusy;
      const waitMs = commitAtMs - clock.now();
      if (waitMs <= 0) {
        await this.#excludeFromIdleTime(subtask, this.#commit(subtask, false));
        commitAtMs = clock.now() + commitEveryMs;
      } else if (!isBusy) {
        await this.#waitUntilReady(Math.min(waitMs, POLL_INTERVAL_MS), signal);
      }
    }
  }

  /** Processes one batch and writes its output. Returns false if there was nothing to do. */
  async #step(subtask: Subtask): Promise<boolean> {
    this.#isReady = false;
    const isBusy = subtask.workOn();
    // Output is invisible until the commit, so write it in large requests.
    if (subtask.isWriteDue && (!isBusy || subtask.isHeld)) return subtask.drain();
    // Let the other tasks and the group's heartbeat run.
    if (isBusy) await setImmediate();
    return isBusy;
  }

  async #waitUntilReady(maxMs: number, signal?: AbortSignal): Promise<void> {
    if (this.#isReady) return;
    const ready = new Promise<void>((resolve) => (this.#wake = resolve));
    await pause(this.#options.clock, maxMs, [signal], ready);
  }

  /** No source is read while the task waits for brokers, so that time must not make one idle. */
  async #excludeFromIdleTime<R>(subtask: Subtask, work: Promise<R>): Promise<R> {
    const { clock } = this.#options;
    const beforeMs = clock.now();
    const result = await work;
    subtask.notRead(clock.now() - beforeMs);
    return result;
  }

  /** Commits output, state and positions atomically. */
  async #commit(subtask: Subtask, isFinal: boolean): Promise<void> {
    const { partition, application, plan, marker, onCommitting, onCommitted } = this.#options;
    const progress = progressOf(subtask);
    if (!this.#isChanged && progress === this.#progress) {
      // An idle task must notice added partitions too, because all new records may go to them.
      if (!isFinal) await this.#checkPartitionCounts("cached");
      return;
    }
    this.#progress = progress;
    const id = ++this.#checkpoints;
    const { layer } = await this.#checkpoint(subtask, id, isFinal);
    if (plan.edges.size > 0) await this.#link.sendLimits();
    this.#isChanged = false;
    await this.#writer.send(this.#producer, changesOf(layer, rowCodec));
    // A restart takes its positions from the changelog. These are for tools that monitor lag.
    await this.#producer.sendOffsets(application, offsetsOf(subtask, partition, plan), marker);
    // Read the position while the transaction is open. After the commit, a new owner may already
    // append.
    const position = await this.#changelogPosition();
    await this.#checkPartitionCounts("fresh");
    onCommitting(subtask.job.dropped());
    await this.#producer.end("commit");
    onCommitted(subtask.job.dropped());
    await subtask.commit(id, position);
    // Update the state files now, in case this partition's next task runs in this process.
    while (subtask.encode());
  }

  /** Sends a barrier through the pipeline, and returns the state at that barrier. */
  async #checkpoint(subtask: Subtask, id: number, isFinal: boolean): Promise<CheckpointPart> {
    subtask.barrier(id, isFinal);
    for (;;) {
      subtask.workOn();
      await subtask.drain();
      // Encode without pausing. Output of records read meanwhile would be in this transaction,
      // although their state would not.
      while (subtask.encode());
      const part = subtask.takePart();
      if (part) return part;
    }
  }

  #checkPartitionCounts(metadata: "cached" | "fresh"): Promise<void> {
    return checkPartitionCounts(this.#client, this.#options.plan.watchedTopics, metadata);
  }

  /**
   * Returns the end of the committed changelog, which state files store. That is where the open
   * transaction starts, so a restore applies its changes again, which is harmless.
   */
  async #changelogPosition(): Promise<string | undefined> {
    const { changelog, partition, clock, state } = this.#options;
    if (!state) return undefined;
    const { id: topicId } = await this.#client.topic(changelog);
    const offset = await offsetAt(this.#client, { topic: changelog, partition }, LATEST);
    return positionText({
      topicId,
      offset,
      atMs: clock.wallTime(),
      chunkCounts: [...this.#writer.chunkCounts],
    });
  }
}

/** Whether a task failed because its partition has a new owner. */
export function isFenced(error: unknown): boolean {
  return hasCode(error, "fenced");
}

function hasCode(error: unknown, code: StreamError["code"]): boolean {
  return error instanceof StreamError && (error.code === code || hasCode(error.cause, code));
}

function progressOf({ job }: Subtask): string {
  return [...job.sources.values()].map(({ watermarkMs, isIdle }) => [watermarkMs, isIdle]).join();
}

/** Returns the task's positions. Those of shared sources are reported by task 0 only. */
function offsetsOf(
  { job }: Subtask,
  task: number,
  plan: TaskPlan,
): ReadonlyMap<TopicPartition, number> {
  const offsets = new Map<TopicPartition, number>();
  for (const source of job.sources.values()) {
    for (const [split, position] of source.ownPositions) {
      const [topic = "", partition] = split.split("/");
      if (Number(partition) % plan.partitions !== task) continue;
      const offset = (position as Partial<MessagePosition>).offset ?? (position as number);
      offsets.set({ topic, partition: Number(partition) }, offset);
    }
  }
  return offsets;
}
