import { join } from "node:path";
import { type Clock, type FileSystem, pause, systemFileSystem } from "@quorate/runtime";
import { serialQueue } from "@quorate/runtime/internal";
import { is, type OptionRules } from "@quorate/runtime/options/internal";
import { MemoryFileSystem } from "@quorate/runtime/testing";
import { createMemoryNetwork } from "@quorate/transport";
import type { Consensus } from "../../member/consensus.ts";
import { MEMBER_DEPENDENCY_RULES } from "../../member/member-options.ts";
import { ReplicationError, validate } from "../../replication-error.ts";
import type { Replicated } from "../api/replicated.ts";
import type { HistoryOptions } from "../archive/history-options.ts";
import { newestBackup } from "../backups/location.ts";
import { connect } from "../client/connect.ts";
import type { ReplicatedClient } from "../client/replicated-client.ts";
import {
  type ActionCalls,
  type Actions,
  type Definition,
  DEFINITION_RULES,
  toProgram,
} from "../definition/definition.ts";
import { replicateWith } from "../node/replicate.ts";
import { Replica } from "../replica/replica.ts";
import { advanceTime, type TestMember } from "./advance-time.ts";
import { TestClock } from "./test-clock.ts";

/** Three nodes in one process, with an in-memory network and disks. Their backups are real files. */
export interface TestCluster<State, A, Q = object> extends AsyncDisposable {
  /** `restart` replaces an element of this array. */
  readonly nodes: readonly [
    Replicated<State, A, Q>,
    Replicated<State, A, Q>,
    Replicated<State, A, Q>,
  ];
  /** Disconnects the node at this position from the other two, and from the client. */
  isolate(position: number): void;
  /** Reconnects all nodes. */
  heal(): void;
  /** Stops the node at this position, if it runs, and starts it again from its disk. */
  restart(position: number): Promise<Replicated<State, A, Q>>;
  /** Same, but with another definition from now on, as one step of a deployment. */
  restart<NewState extends object, NewA extends Actions<NewState>, NewQ extends object = object>(
    position: number,
    definition: Definition<NewState, NewA> & { readonly queries?: NewQ | undefined },
  ): Promise<Replicated<NewState, NewA, NewQ>>;
  /**
   * Deploys a definition as an orchestrator would: restarts one node at a time with it, and waits
   * for its `health().isCaughtUp`. Resolves with this cluster, in the new types, once all serve.
   *
   * @throws {ReplicationError} `version-mismatch` if the migration fails, after which the remaining
   * nodes keep the old definition; `unavailable` if there is no leader for `timeoutMs`, or one node
   * takes more than ten minutes.
   */
  upgrade<NewState extends object, NewA extends Actions<NewState>, NewQ extends object = object>(
    definition: Definition<NewState, NewA> & { readonly queries?: NewQ | undefined },
  ): Promise<TestCluster<NewState, NewA, NewQ>>;
  /** Stops the client and all nodes. */
  stop(): Promise<void>;
  /** A client like that of `connect`. It stops with the cluster. */
  readonly client: ReplicatedClient<{ actions: A & object }> & { readonly queries: ActionCalls<Q> };
  /**
   * Moves `this.now` forward, and resolves once every connected node has run the timers that are
   * due by then, including those that they schedule. Each sees its own time as `this.now`.
   * Real time continues to pass between calls, and `Date` is not changed.
   *
   * @throws {ReplicationError} `stopped`; `unavailable` if the time cannot move for `timeoutMs`,
   * as without a majority. The timers up to that point have run.
   */
  advance(durationMs: number): Promise<void>;
}

export interface TestClusterOptions<
  State extends object,
  A extends Actions<State>,
> extends Definition<State, A> {
  /** Same as in `replicate`. */
  readonly timeoutMs?: number | undefined;
  /** Same as in `replicate`. @default false */
  readonly history?: boolean | HistoryOptions | undefined;
  /** The backup that the cluster starts with: a file, or the newest in a directory. It is only read. */
  readonly restoreFrom?: string | undefined;
  /** Reads and writes backups. For encrypted ones, pass one that has the key. @default the disk */
  readonly fileSystem?: FileSystem | undefined;
}

type AnyDefinition = Definition<object, Actions<object>>;
type AnyOptions = TestClusterOptions<object, Actions<object>>;
type AnyNode = Replicated<object, Actions<object>>;

const RULES: OptionRules<AnyOptions> = {
  ...DEFINITION_RULES,
  timeoutMs: is.anything,
  history: is.anything,
  restoreFrom: is.nonEmptyString,
  fileSystem: MEMBER_DEPENDENCY_RULES.fileSystem,
};
const ADDRESSES = ["node-0:1", "node-1:1", "node-2:1"];
const CLIENT = "client";
const DURATION = is.integer({ min: 0 });
const POSITION = is.integer({ min: 0, max: ADDRESSES.length - 1 });
const FAST_ELECTIONS = { heartbeatMs: 20, electionTimeoutMs: 150 };
const MAX_UPGRADE_STEP_MS = 10 * 60_000;

/**
 * Starts a test cluster on the given algorithm, and resolves when its nodes are ready. Applications
 * call `replicateInMemory` of `@quorate/raft` or `@quorate/paxos` instead.
 */
export async function replicateInMemoryWith<
  State extends object,
  A extends Actions<State>,
  Q extends object = object,
>(
  consensus: Consensus,
  options: TestClusterOptions<State, A> & { readonly queries?: Q | undefined },
): Promise<TestCluster<State, A, Q>> {
  const checked = validate.options<AnyOptions>("replicateInMemory", options as never, RULES);
  const {
    timeoutMs = 10_000,
    history,
    restoreFrom,
    fileSystem = systemFileSystem,
    ...first
  } = checked;
  const definitions = ADDRESSES.map((): AnyDefinition => first);
  const clock = new TestClock();
  const network = createMemoryNetwork({}, { clock });
  const isolated = new Set<number>();
  const disks = ADDRESSES.map(() => new MemoryFileSystem());
  const nodes: AnyNode[] = [];
  const replicas = new Map<number, Replica>();
  let client: ReplicatedClient<AnyDefinition> | undefined;
  const enqueue = serialQueue();
  const start = async (position: number): Promise<AnyNode> => {
    const place = { directory: "/data", listen: ADDRESSES[position], peers: ADDRESSES };
    const createNode: Consensus["createNode"] = (settings, dependencies) => {
      if (dependencies.machine instanceof Replica) replicas.set(position, dependencies.machine);
      return consensus.createNode(settings, dependencies);
    };
    nodes[position] = await replicateWith(
      { ...consensus, createNode },
      {
        ...definitions[position]!,
        ...place,
        timeoutMs,
        history,
        serveClients: true,
        log: FAST_ELECTIONS,
      },
      {
        clock,
        fileSystem: disks[position],
        createTransport: (address) => network.transport(address),
      },
      { backupFileSystem: fileSystem },
    );
    return nodes[position];
  };
  const heal = (): void => {
    isolated.clear();
    network.heal();
  };
  const members = (): TestMember[] => {
    if (replicas.size === 0) throw new ReplicationError("stopped", "the cluster has stopped");
    return [...replicas]
      .filter(([position]) => !isolated.has(position))
      .map(([position, replica]) => ({
        node: nodes[position] as AnyNode & TestMember["node"],
        replica,
      }));
  };
  const stop = async (): Promise<void> => {
    heal();
    await client?.stop();
    await Promise.all(nodes.map((node) => node.stop()));
    replicas.clear();
  };
  const allReady = (): Promise<unknown> =>
    Promise.all(nodes.map((node) => node.ready({ timeoutMs: 30_000 })));
  const restart = async (position: number, definition?: AnyDefinition): Promise<AnyNode> => {
    validate.argument("position", position, POSITION);
    if (definition !== undefined) definitions[position] = checkDefinition("restart", definition);
    await nodes[position]!.stop();
    return start(position);
  };
  try {
    for (const position of ADDRESSES.keys()) await start(position);
    await allReady();
    if (restoreFrom !== undefined)
      await nodes[0]!.restore(await backupIn(fileSystem, restoreFrom)).then(allReady);
    client = await connect<AnyDefinition>(
      { nodes: ADDRESSES, timeoutMs },
      { clock: new TestClock(), createTransport: () => network.transport(CLIENT) },
    );
  } catch (error) {
    await stop();
    throw error;
  }
  // The types of the nodes and the client are those of the definition that the caller last gave.
  const cluster: Record<keyof TestCluster<State, A, Q>, unknown> = {
    nodes,
    client,
    async advance(durationMs: number) {
      validate.argument("durationMs", durationMs, DURATION);
      const parts = { clock, members, timeoutMs, retryMs: FAST_ELECTIONS.heartbeatMs };
      await enqueue(() => advanceTime(parts, durationMs));
    },
    isolate(position: number) {
      validate.argument("position", position, POSITION);
      isolated.add(position);
      const address = ADDRESSES[position]!;
      for (const other of [...ADDRESSES, CLIENT])
        if (other !== address) network.partition(address, other);
    },
    heal,
    restart,
    async upgrade(definition: AnyDefinition) {
      checkDefinition("upgrade", definition);
      for (const position of ADDRESSES.keys())
        await untilCaughtUp(await restart(position, definition), clock, timeoutMs);
      await allReady();
      return cluster;
    },
    stop,
    [Symbol.asyncDispose]: stop,
  };
  return cluster as TestCluster<State, A, Q>;
}

/** Returns the path of the newest scheduled backup, if `path` is a directory with any. */
async function backupIn(fileSystem: FileSystem, path: string): Promise<string> {
  const newest = newestBackup(await fileSystem.list(path).catch(() => []));
  return newest ? join(path, newest) : path;
}

/** Throws for an invalid definition, before a node is stopped for it. */
function checkDefinition(caller: string, definition: AnyDefinition): AnyDefinition {
  toProgram(validate.options(caller, definition, DEFINITION_RULES));
  return definition;
}

async function untilCaughtUp(node: AnyNode, clock: Clock, timeoutMs: number): Promise<void> {
  const endMs = clock.now() + MAX_UPGRADE_STEP_MS;
  let leaderMs = clock.now();
  while (!node.health().isCaughtUp) {
    if (node.status().leader !== undefined) leaderMs = clock.now();
    try {
      node.readLocal(() => {});
    } catch (error) {
      const isLate = clock.now() > Math.min(leaderMs + timeoutMs, endMs);
      if (isLate || (error as ReplicationError).code !== "unavailable") throw error;
    }
    await pause(clock, FAST_ELECTIONS.heartbeatMs);
  }
}
