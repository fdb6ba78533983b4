import type { RaftNode } from "@quorate/raft";
import type { StateMachine } from "@quorate/replication";
import type { Member } from "@quorate/replication/member";
import { CleanupStack, Listeners, emitNodeFailure } from "@quorate/runtime/internal";
import { type FileSystem, systemClock, systemFileSystem, systemRandom } from "@quorate/runtime";
import { is } from "@quorate/runtime/options/internal";
import { MemoryFileSystem } from "@quorate/runtime/testing";
import { outsideTraces } from "@quorate/runtime/tracing/internal";
import type { Transport } from "@quorate/transport";
import { Broker } from "./broker.ts";
import { LeaderLink, serveCalls } from "./client/leader-link.ts";
import { QueueClient } from "./client/queue-client.ts";
import { JobMetrics } from "./jobs/job-metrics.ts";
import { nodeMetrics, type QueueMetrics } from "./node/node-metrics.ts";
import { asQueueNode, type QueueNode } from "./node/queue-node.ts";
import {
  type MessageQueueDependencies,
  type MessageQueueOptions,
  type QueueNodeOptions,
  queueSettings,
} from "./node/queue-options.ts";
import { startLog } from "./node/start-log.ts";
import { createVersionGate } from "./node/version-gate.ts";
import { hasCode, validate } from "./queue-error.ts";
import type { QueueMachine } from "./storage/queue-machine.ts";
import { Upkeep } from "./upkeep.ts";

/**
 * Starts a queue node in this process. With `join`, it resolves once the node is a member.
 * Otherwise it does not wait for the other nodes; calls on the queue do.
 *
 * @throws {QueueError} `invalid-option`, `damaged`.
 * @throws {FileSystemError} `in-use` if another node has locked the directory.
 * @throws The errors of `startMember` from `@quorate/replication/member`.
 */
export function createMessageQueue(
  options: QueueNodeOptions,
  dependencies?: MessageQueueDependencies & { readonly transport?: undefined },
): Promise<QueueNode>;
/** Without `listen`, starts a node that runs alone, or on the given `transport`. */
export function createMessageQueue(
  options?: MessageQueueOptions,
  dependencies?: MessageQueueDependencies,
): Promise<MessageQueue>;
export function createMessageQueue(
  options: MessageQueueOptions = {},
  dependencies: MessageQueueDependencies = {},
): Promise<MessageQueue> {
  return outsideTraces(() => startNode(options, dependencies));
}

async function startNode(
  options: MessageQueueOptions,
  dependencies: MessageQueueDependencies,
): Promise<MessageQueue> {
  const settings = queueSettings(options, dependencies);
  const { name, timeoutMs, cleanEveryMs, directory = "/queue" } = settings;
  const { clock = systemClock, random = systemRandom, fileSystem: given } = dependencies;
  const fileSystem = given ?? (settings.directory ? systemFileSystem : new MemoryFileSystem());
  const hasDisk = settings.directory !== undefined || given !== undefined;
  const cleanup = new CleanupStack();
  let parts!: { readonly broker: Broker; readonly link: LeaderLink };
  const beforeStart = (raft: RaftNode<QueueMachine>, transport: Transport): void => {
    const versions = createVersionGate(raft, name, { transport, clock });
    cleanup.add(() => versions.stop());
    const broker = new Broker(raft, transport.nodeId, { clock, random }, versions);
    const voters = (): readonly string[] => raft.status().voters;
    cleanup.add(serveCalls(broker, transport, name));
    cleanup.add(raft.machine.options.alarms.listen(voters));
    // A member calls only the leader of its own log: a wiped peer may run a separate queue.
    const nodes = settings.member ? () => [transport.nodeId] : voters;
    const link = new LeaderLink({ name, timeoutMs, nodes, broker, transport, clock, random });
    parts = { broker, link };
  };
  try {
    const member = await startLog(
      { ...settings, directory, hasDisk },
      { ...dependencies, clock, random, fileSystem, cleanup, beforeStart },
    );
    const release = (): Promise<void> => cleanup.run();
    const { link, broker } = parts;
    const queue = new MessageQueue(link, broker, cleanEveryMs, release, member, given);
    return member ? asQueueNode(queue, link, member) : queue;
  } catch (error) {
    await cleanup.run();
    throw error;
  }
}

/** A node of a queue. It is also a client of the whole queue. */
export class MessageQueue extends QueueClient {
  /**
   * The node's Raft log. It offers `status` and `metrics`, and changes the membership with
   * `reconfigure`, `transferLeadership` and `admitWithoutData`.
   */
  readonly raft: RaftNode<StateMachine>;
  readonly #link: LeaderLink;
  readonly #broker: Broker;
  readonly #member: Member | undefined;
  readonly #upkeep: Upkeep;
  readonly #jobMetrics: JobMetrics;
  readonly #release: () => Promise<void>;
  readonly #listeners = new Listeners<[error: Error]>();
  #failure: Error | undefined;
  #closing: Promise<void> | undefined;

  constructor(
    link: LeaderLink,
    broker: Broker,
    cleanEveryMs: number,
    release: () => Promise<void>,
    member?: Member,
    fileSystem?: FileSystem,
  ) {
    super(link, fileSystem);
    this.#member = member;
    this.raft = broker.raft;
    this.#link = link;
    this.#broker = broker;
    this.#release = release;
    this.#jobMetrics = new JobMetrics(broker);
    this.#upkeep = new Upkeep(broker, cleanEveryMs, (error) => {
      // A member that leaves stops its machine before the queue closes.
      if (!hasCode(error, "closed")) this.#fail(error);
    });
    if (member) member.onError((error) => this.#fail(error));
    else this.raft.onFailure((error) => this.#fail(error));
  }

  /** Returns the parts that the Kafka server needs. @internal */
  static partsOf(queue: MessageQueue): { readonly broker: Broker; readonly link: LeaderLink } {
    return { broker: queue.#broker, link: queue.#link };
  }

  /** Describes this node's problems and any blocked rebalances, one per line. Empty if healthy. */
  explain(): string[] {
    if (this.#failure) return [`the node has stopped: ${this.#failure.message}`];
    const { damage, state, raft } = this.#broker;
    const rebalances = [...state.groups].flatMap(([name, { phase, classic, consumers }]) => {
      const describe = (host: string, action: string): string =>
        `the group ${JSON.stringify(name)} waits for a member on ${JSON.stringify(host)} to ${action}`;
      return [
        ...[...classic.values()]
          .filter(({ hasJoined }) => phase === "PreparingRebalance" && !hasJoined)
          .map(({ host }) => describe(host, "rejoin")),
        ...[...consumers.values()]
          .filter(({ revoking }) => revoking.length > 0)
          .map(({ host }) => describe(host, "release its revoked partitions")),
      ];
    });
    return [
      ...(this.#member ?? raft).explain(),
      ...this.#broker.versions.explain(),
      ...(damage ? [damage] : []),
      ...raft.machine.options.alarms.explain(),
      ...this.#upkeep.problems,
      ...rebalances,
      ...this.#link.explain(),
    ];
  }

  /**
   * Returns the metrics of this node's log and of the messages that it has published. From its
   * second call on, `renderMetrics` adds the job counts of all groups if this node is the leader.
   */
  override metrics(): QueueMetrics {
    const log = (this.#member ?? this.raft).metrics();
    return nodeMetrics(log, super.metrics(), this.explain().length, this.#jobMetrics);
  }

  /**
   * Calls `listener` once if the node stops because its disk failed or it was removed. Without a
   * listener, the error is logged or becomes a process warning. Returns a function that
   * unsubscribes.
   */
  onFailure(listener: (error: Error) => void): () => void {
    validate.argument("listener", listener, is.function);
    const unsubscribe = this.#listeners.add(listener);
    if (this.#failure) listener(this.#failure);
    return unsubscribe;
  }

  /**
   * Waits for running jobs, subscribers' commits and published messages, and stops the node. The
   * directory is released even if this rejects.
   */
  override close(): Promise<void> {
    return (this.#closing ??= this.#close());
  }

  #close(): Promise<void> {
    // The steps run from last to first, and continue after a failure.
    const steps = new CleanupStack();
    steps.add(() => this.#release());
    steps.add(() => this.#broker.follow(undefined));
    steps.add(() => this.#stopLog());
    steps.add(() => super.close());
    return steps.run();
  }

  /** Raft waits for a checkpoint, and only stopping the machine ends its wait for disk space. */
  async #stopLog(): Promise<void> {
    const { raft } = this.#broker;
    const results = await Promise.allSettled([
      raft.stop(),
      this.#upkeep.stop(),
      raft.machine.stop(),
    ]);
    for (const result of results) if (result.status === "rejected") throw result.reason;
  }

  #fail(error: Error): void {
    if (this.#failure) return;
    this.#failure = error;
    this.#link.close(`the node has stopped: ${error.message}`);
    // Raft stops immediately, so that another node can lead while the running jobs finish.
    void Promise.allSettled([this.raft.stop(), this.close()]);
    if (this.#listeners.size === 0)
      emitNodeFailure(error.message, { node: this.#broker.nodeId, err: error });
    this.#listeners.emit(error);
  }
}
