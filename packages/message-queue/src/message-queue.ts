import { createRaftNode, type RaftNode, type RaftOptions, WalStorage } from "@quorate/raft";
import type { StateMachine } from "@quorate/replication";
import { NODE_OPTION_RULES } from "@quorate/replication/driver";
import {
  CleanupStack,
  type FileSystem,
  Listeners,
  makeDurableDirectory,
  systemClock,
  systemFileSystem,
  systemRandom,
} from "@quorate/runtime";
import { lockDataDirectory } from "@quorate/runtime/directory-lock";
import { CLOCK_AND_RANDOM, critical, is, type OptionRules } from "@quorate/runtime/options";
import { MemoryFileSystem } from "@quorate/runtime/testing";
import { createMemoryNetwork } from "@quorate/transport";
import { Broker } from "./broker.ts";
import { LeaderLink, serveCalls } from "./client/leader-link.ts";
import {
  type ClientDependencies,
  type ClientOptions,
  QueueClient,
  validatedClientOptions,
} from "./client/queue-client.ts";
import { QueueError, validate } from "./queue-error.ts";
import { DiskAlarms } from "./storage/disk-alarms.ts";
import { QueueMachine } from "./storage/queue-machine.ts";
import { Reserve } from "./storage/reserve.ts";
import { Upkeep } from "./upkeep.ts";
import { createVersionGate } from "./version-gate.ts";

export interface MessageQueueOptions
  extends ClientOptions, Pick<RaftOptions, "electionTimeoutMs" | "heartbeatMs" | "bootstrap"> {
  /**
   * Data directory. Each node needs its own; it is created if missing and locked while the node runs.
   *
   * @default none: everything is in memory, and is lost when the node stops
   */
  readonly directory?: string;
  /** Names of the initial nodes on the transport. @default only this node */
  readonly voters?: readonly string[];
  /** Same as `voters`, but this node's own name may be left out. Ignored if `voters` is set. */
  readonly peers?: readonly string[];
  /** Interval at which retention and compaction are applied, in ms. @default 60_000 */
  readonly cleanEveryMs?: number;
  /** Log growth after which messages move to segment files; 1 KiB to 64 MiB. @default 8 MiB */
  readonly checkpointBytes?: number;
  /** Approximate maximum size of a segment file; 1 KiB to 256 MiB. @default 64 MiB */
  readonly segmentBytes?: number;
}

export interface MessageQueueDependencies extends Partial<ClientDependencies> {
  /** The directory is locked only on the real disk, encrypted or not. @default systemFileSystem */
  readonly fileSystem?: FileSystem;
}

/** Name of a node that has no transport. */
export const ONLY_NODE = "n1";
const MIB = 1_024 * 1_024;
/** A follower that lags by up to this many checkpoints catches up from the log, not a snapshot. */
const CATCH_UP_CHECKPOINTS = 32;

/** Raft's other options are passed on to it. */
const OPTION_RULES: OptionRules<MessageQueueOptions & Pick<RaftOptions, "readLeases">> = {
  directory: critical(is.nonEmptyString, [
    "dir",
    "path",
    "folder",
    "data",
    "dataDir",
    "dataDirectory",
    "dataPath",
    "file",
    "filename",
    "location",
    "storage",
  ]),
  voters: critical(is.arrayOf(is.nonEmptyString), ["members", "nodes"]),
  peers: is.anything, // Validated only if it is used.
  bootstrap: critical(is.boolean),
  readLeases: is.boolean,
  name: is.string,
  timeoutMs: is.integer({ min: 1 }),
  cleanEveryMs: is.integer({ min: 1 }),
  checkpointBytes: is.integer({ min: 1_024, max: 64 * MIB }),
  segmentBytes: is.integer({ min: 1_024, max: 256 * MIB }),
  ...NODE_OPTION_RULES,
};

/** `name` causes no warning, so that a simulation's environment can be passed. */
const DEPENDENCY_RULES: OptionRules<MessageQueueDependencies & { name?: unknown }> = {
  transport: is.transport("request", "onRequest"),
  ...CLOCK_AND_RANDOM,
  fileSystem: is.fileSystem(),
  name: is.anything,
};

/**
 * Starts a queue node in this process. It does not wait for the other nodes; calls on the queue do.
 *
 * @throws {QueueError} `invalid-option`, `damaged`.
 * @throws {FileSystemError} `in-use` if another node has locked the directory.
 * @throws {ReplicationError} The errors of starting a Raft node.
 */
export async function createMessageQueue(
  options: MessageQueueOptions = {},
  dependencies: MessageQueueDependencies = {},
): Promise<MessageQueue> {
  const settings = validatedOptions(options, dependencies);
  const client = validatedClientOptions(settings);
  const { directory = "/queue", cleanEveryMs = 60_000 } = settings;
  const { clock = systemClock, random = systemRandom } = dependencies;
  const { fileSystem = settings.directory ? systemFileSystem : new MemoryFileSystem() } =
    dependencies;
  const cleanup = new CleanupStack();
  try {
    const { transport = createMemoryNetwork({}, { clock }).transport(ONLY_NODE) } = dependencies;
    if (!dependencies.transport) {
      await transport.start();
      cleanup.add(() => transport.stop());
    }
    await makeDurableDirectory(fileSystem, directory);
    const lock = await lockDataDirectory(fileSystem, directory);
    cleanup.add(() => lock[Symbol.asyncDispose]());

    const hasDisk = settings.directory !== undefined || dependencies.fileSystem !== undefined;
    const reserve = await Reserve.open(fileSystem, hasDisk ? `${directory}/reserve` : undefined);
    const env = { transport, clock, random, fileSystem };
    const raft = await createLog({ ...settings, ...client, directory }, reserve, env);
    const versions = createVersionGate(raft, client.name, env);
    cleanup.add(() => versions.stop());
    const broker = new Broker(raft, transport.nodeId, { clock, random }, versions);
    const nodes = (): readonly string[] => raft.status().voters;
    cleanup.add(serveCalls(broker, transport, client.name));
    cleanup.add(raft.machine.options.alarms.listen(nodes));
    await raft.start();
    const link = new LeaderLink({ ...client, nodes, broker, transport, clock, random });
    return new MessageQueue(link, broker, cleanEveryMs, () => cleanup.run());
  } catch (error) {
    await cleanup.run();
    throw error;
  }
}

function validatedOptions(
  options: MessageQueueOptions,
  dependencies: MessageQueueDependencies,
): MessageQueueOptions {
  const given: { join?: unknown; voters?: unknown } = Object(options);
  if (given.join && !given.voters) {
    throw new QueueError(
      "invalid-option",
      "a queue does not support join; start this node with the initial voters and a transport, " +
        "then call queue.raft.reconfigure({ add: name }) on the leader",
    );
  }
  const [{ peers, ...checked }] = validate.withDependencies(
    "createMessageQueue",
    options,
    OPTION_RULES,
    dependencies,
    DEPENDENCY_RULES,
  );
  if (!checked.voters && peers === undefined) return checked;
  const { transport } = dependencies;
  if (!transport || !checked.directory) {
    const name = checked.voters ? "voters" : "peers";
    const message = `${name} requires a directory, and a transport in the second argument`;
    throw new QueueError("invalid-option", message);
  }
  if (checked.voters) return checked;
  validate.argument("peers", peers, OPTION_RULES.voters);
  return { ...checked, voters: [...new Set([transport.nodeId, ...peers!])].sort() };
}

async function createLog(
  options: MessageQueueOptions & { readonly name: string; readonly directory: string },
  reserve: Reserve,
  { fileSystem, ...env }: Required<MessageQueueDependencies>,
): Promise<RaftNode<QueueMachine>> {
  const { nodeId } = env.transport;
  const {
    name,
    directory,
    voters = [nodeId],
    checkpointBytes = 8 * MIB,
    segmentBytes = 64 * MIB,
    timeoutMs: _timeoutMs,
    cleanEveryMs: _cleanEveryMs,
    ...raftOptions
  } = options;
  const machine = await QueueMachine.open({
    directory: `${directory}/topics`,
    segmentBytes,
    fileSystem,
    clock: env.clock,
    reserve,
    alarms: new DiskAlarms(name, reserve, env),
  });
  const own = { directory: `${directory}/log`, voters };
  const files = new WalStorage(
    { ...own, nodeId, segmentBytes: Math.max(16_384, checkpointBytes) },
    reserve.fileSystemFor("log"),
    env.random,
  );
  const storage = Object.assign(files, { isLowOnSpace: () => reserve.isLow });
  return createRaftNode(
    {
      ...raftOptions,
      ...own,
      group: name,
      snapshotAfterBytes: checkpointBytes,
      maxLogBytesInMemory: checkpointBytes,
      catchUpEntries: 1_000_000,
      catchUpBytes: checkpointBytes * (voters.length === 1 ? 1 : CATCH_UP_CHECKPOINTS),
    },
    { ...env, machine, storage },
  );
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
  readonly #upkeep: Upkeep;
  readonly #release: () => Promise<void>;
  readonly #listeners = new Listeners<[error: Error]>();
  #failure: Error | undefined;
  #closing: Promise<void> | undefined;

  constructor(
    link: LeaderLink,
    broker: Broker,
    cleanEveryMs: number,
    release: () => Promise<void>,
  ) {
    super(link);
    this.raft = broker.raft;
    this.#link = link;
    this.#broker = broker;
    this.#release = release;
    this.#upkeep = new Upkeep(broker, cleanEveryMs, (error) => this.#fail(error));
    this.raft.onFailure((error) => this.#fail(error));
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
      ...raft.explain(),
      ...this.#broker.versions.explain(),
      ...(damage ? [damage] : []),
      ...raft.machine.options.alarms.explain(),
      ...this.#upkeep.problems,
      ...rebalances,
      ...this.#link.explain(),
    ];
  }

  /**
   * Calls `listener` once if the node stops because its disk failed. Without a listener, the error
   * becomes a process warning. Returns a function that unsubscribes.
   */
  onFailure(listener: (error: Error) => void): () => void {
    validate.argument("listener", listener, is.function);
    const unsubscribe = this.#listeners.add(listener);
    if (this.#failure) listener(this.#failure);
    return unsubscribe;
  }

  /**
   * Waits for running jobs and published messages, and stops the node. The directory is released
   * even if this rejects.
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
    if (this.#listeners.size === 0) process.emitWarning(error);
    this.#listeners.emit(error);
  }
}
