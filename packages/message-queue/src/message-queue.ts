import { createRaftNode, type RaftNode, type RaftOptions, WalStorage } from "@quorate/raft";
import type { StateMachine } from "@quorate/replication";
import {
  CleanupStack,
  type FileSystem,
  Listeners,
  makeDurableDirectory,
  systemClock,
  systemFileSystem,
  systemRandom,
} from "@quorate/runtime";
import { lockDataDirectory } from "@quorate/runtime/folder-lock";
import { critical, is, type OptionRules } from "@quorate/runtime/options";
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
import { QueueError, requireInteger, validate } from "./queue-error.ts";
import { QueueMachine } from "./storage/queue-machine.ts";
import { Upkeep } from "./upkeep.ts";

export interface MessageQueueOptions
  extends ClientOptions, Pick<RaftOptions, "electionTimeoutMs" | "heartbeatMs" | "bootstrap"> {
  /** Where this node keeps everything; made when it does not exist. @default none: in memory */
  readonly directory?: string;
  /** The nodes with which the queue begins, by their names on the transport. @default this one alone */
  readonly voters?: readonly string[];
  /** How often retention is applied. @default 60_000 */
  readonly cleanEveryMs?: number;
  /** Messages move from the log to their partitions' files after so many bytes. @default 8 MiB */
  readonly checkpointBytes?: number;
  /** Of such a file, roughly. Retention frees whole files. @default 64 MiB */
  readonly segmentBytes?: number;
}

export interface MessageQueueDependencies extends Partial<ClientDependencies> {
  /** The directory is locked only on the real disk, encrypted or not. @default systemFileSystem */
  readonly fileSystem?: FileSystem;
}

/** `name` causes no warning, so that a simulation's environment can be passed. */
const DEPENDENCY_RULES: OptionRules<MessageQueueDependencies & { name?: unknown }> = {
  transport: critical(is.object("a Transport", ["request", "onRequest"])),
  clock: is.object("a Clock", ["now", "setTimer"]),
  random: is.object("a Random", ["next"]),
  fileSystem: critical(is.object("a FileSystem", ["open", "list"]), ["fs"]),
  name: is.anything,
};

/** Of a node without a transport. */
export const ONLY_NODE = "n1";
const MIB = 1_024 * 1_024;
/** A node that is so many checkpoints behind still catches up from the log; beyond, it is sent everything. */
const CATCH_UP_CHECKPOINTS = 32;

/**
 * Starts a node of a queue in this process. It does not wait for the other nodes; calls do.
 *
 * @throws {QueueError} `invalid-option`, `damaged`; {FileSystemError} `in-use`; {ReplicationError} as a node of Raft.
 */
export async function createMessageQueue(
  options: MessageQueueOptions = {},
  dependencies: MessageQueueDependencies = {},
): Promise<MessageQueue> {
  const cleanup = new CleanupStack();
  try {
    validate.options("createMessageQueue", dependencies, DEPENDENCY_RULES);
    // Ignoring a misplaced `fileSystem` could store messages unencrypted.
    if (Reflect.get(options, "fileSystem") && !dependencies.fileSystem) {
      const message = "fileSystem is not an option; pass it in the second argument";
      throw new QueueError("invalid-option", message);
    }
    const { cleanEveryMs = 60_000 } = options;
    const { clock = systemClock, random = systemRandom } = dependencies;
    const client = validatedClientOptions(options);
    requireInteger("cleanEveryMs", cleanEveryMs, 1);
    if (options.voters && !(dependencies.transport && options.directory)) {
      throw new QueueError(
        "invalid-option",
        "a node among voters needs a directory and a transport",
      );
    }
    const { transport = createMemoryNetwork({}, { clock }).transport(ONLY_NODE) } = dependencies;
    if (!dependencies.transport) {
      await transport.start();
      cleanup.add(() => transport.stop());
    }
    const { directory = "/queue" } = options;
    if (directory === "") throw new QueueError("invalid-option", "directory must not be empty");
    const { fileSystem = options.directory ? systemFileSystem : new MemoryFileSystem() } =
      dependencies;
    await makeDurableDirectory(fileSystem, directory);
    const lock = await lockDataDirectory(fileSystem, directory);
    cleanup.add(() => lock[Symbol.asyncDispose]());

    const raft = await createLog(
      { ...options, ...client, directory },
      { transport, clock, random, fileSystem },
    );
    const broker = new Broker(raft, transport.nodeId, { clock, random });
    cleanup.add(serveCalls(broker, transport, client.name));
    await raft.start();
    const nodes = (): readonly string[] => raft.status().voters;
    const link = new LeaderLink({ ...client, nodes, broker, transport, clock, random });
    return new MessageQueue(link, broker, cleanEveryMs, () => cleanup.run());
  } catch (error) {
    await cleanup.run();
    throw error;
  }
}

async function createLog(
  options: MessageQueueOptions & { readonly name: string; readonly directory: string },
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
  requireInteger("checkpointBytes", checkpointBytes, 1_024, 64 * MIB);
  requireInteger("segmentBytes", segmentBytes, 1_024, 256 * MIB);
  const machine = await QueueMachine.open({
    directory: `${directory}/topics`,
    segmentBytes,
    fileSystem,
  });
  const own = { directory: `${directory}/log`, voters };
  const storage = new WalStorage(
    { ...own, nodeId, segmentBytes: Math.max(16_384, checkpointBytes) },
    fileSystem,
    env.random,
  );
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

/** A node of a queue, and a client of the whole. */
export class MessageQueue extends QueueClient {
  /** For `status`, `metrics`, and to change the nodes: `reconfigure`, `transferLeadership`, `admitWithoutData`. */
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

  /** For what serves it to others. */
  static partsOf(queue: MessageQueue): { readonly broker: Broker; readonly link: LeaderLink } {
    return { broker: queue.#broker, link: queue.#link };
  }

  /** In words: what is wrong with this node, and what holds up groups. Empty when nothing does. */
  explain(): string[] {
    if (this.#failure) return [`the node has stopped: ${this.#failure.message}`];
    const { damage, state } = this.#broker;
    const waits = [...state.groups].flatMap(([name, { phase, classic, consumers }]) => {
      const late = [
        ...[...classic.values()].filter(
          ({ hasJoined }) => phase === "PreparingRebalance" && !hasJoined,
        ),
        ...[...consumers.values()].filter(({ revoking }) => revoking.length > 0),
      ];
      return late.map(
        ({ host }) =>
          `the group ${JSON.stringify(name)} waits for a member on ${host} to give up partitions`,
      );
    });
    return [
      ...this.raft.explain(),
      ...(damage ? [damage] : []),
      ...this.#upkeep.troubles,
      ...waits,
    ];
  }

  /** Told when the node has closed by itself, since its disk has failed or is full. Returns what ends that. */
  onFailure(listener: (error: Error) => void): () => void {
    const unsubscribe = this.#listeners.add(listener);
    if (this.#failure) listener(this.#failure);
    return unsubscribe;
  }

  override close(): Promise<void> {
    return (this.#closing ??= this.#close());
  }

  async #close(): Promise<void> {
    await super.close();
    await this.raft.stop();
    this.#broker.follow(undefined);
    await this.#upkeep.stop();
    await this.#release();
  }

  #fail(error: Error): void {
    if (this.#failure) return;
    this.#failure = error;
    this.#link.close(`the node has stopped: ${error.message}`);
    // At once, so that another one leads while jobs come to their ends.
    void Promise.allSettled([this.raft.stop(), this.close()]);
    if (this.#listeners.size === 0) process.emitWarning(error);
    this.#listeners.emit(error);
  }
}
