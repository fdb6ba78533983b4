import { join } from "node:path";
import type { KvStateMachine } from "@quorate/kv";
import { createRegisterNode, LogRegisterStorage } from "@quorate/paxos/register";
import { RaftHost } from "@quorate/raft";
import { ReplicationError } from "@quorate/replication";
import { type FileSystem, systemFileSystem } from "@quorate/runtime";
import { leaveRoomForBuffers } from "@quorate/runtime/heap";
import type { Transport } from "@quorate/transport";
import { makeDurableDirectory } from "@quorate/wal";
import { ClusterError } from "../cluster-error.ts";
import { lockFolder } from "../supervisor/folder-lock.ts";
import type { LeadsReport } from "./cluster-health.ts";
import { runSupervised } from "../supervisor/supervised-program.ts";
import { COORDINATION } from "./coordination.ts";
import { createShard, type LogContext, type Replication, type ShardOptions } from "./create-shard.ts";
import { KnownNodes } from "./known-nodes.ts";
import { type OptionalParts, optionalParts, QUEUE } from "./optional-parts.ts";
import { damagesInWords, type NodeDamage, type NodePart, NodeParts } from "./node-parts.ts";
import { openNodeFiles } from "./node-keys.ts";
import type { NodeStart } from "./node-processes.ts";
import { type Numbers, serveNodeReports } from "./node-report.ts";
import { serveVotes, type ShardNode, type VotingLog } from "./node-votes.ts";
import { CONFIG, ConfigNode, type ConfigRules, freeSettings } from "./shared-config.ts";

/** For so long a node waits until a shard that it has restored answers, before it restores the next. */
const SERVES_WITHIN_MS = 600;
/** Of the register's log, which holds one value: a start reads the last file to its end. */
const CONFIG_SEGMENT_BYTES = 1_024 * 1_024;
/** Between nodes, for the shards that have no work; those that have some send heartbeats of their own. */
const SIGNS_OF_LIFE = { heartbeatMs: 200, suspectAfterMs: 600 };
/** Where the shards have their data that share a log. */
const SHARED_FOLDER = "raft";

/** What a node is told when it is started, and what it is made of. */
export interface NodeOptions<C = unknown> extends NodeStart, OptionalParts {
  /** The names of its stores; the same on all nodes, and as long as the cluster lives. */
  readonly shards: readonly string[];
  /** @default "multi-raft" */
  readonly replication?: Replication;
  /**
   * Of the configuration that all nodes share.
   *
   * @default any name may be set to any text
   */
  readonly config?: ConfigRules<C>;
  /** What the report of each shard has beside the number of its keys. */
  readonly count?: (store: KvStateMachine) => Numbers;
  /**
   * Builds the replicated log of each shard and of the coordination store. The node starts and
   * stops the returned log, and serves the key-value store on it.
   *
   * @default Raft or Paxos, according to `replication`
   */
  readonly createLog?: (context: LogContext) => ShardNode;
}

/** A node, and by what it keeps its data. */
type StoredNode<C> = NodeOptions<C> & Pick<ShardOptions, "fileSystem">;

/**
 * The folder of a shard's data, or of the configuration's, in its node's.
 *
 * @internal
 */
export function folderOf(part: string, replication: Replication): string {
  return replication === "multi-raft" && part !== CONFIG && part !== QUEUE ? SHARED_FOLDER : part;
}

/** A node that takes part in its cluster, unless its data is damaged. */
export interface StartedNode {
  /** Empty, or the node neither votes nor serves. */
  readonly damages: readonly NodeDamage[];
  readonly nodes: KnownNodes;
  /** Told of each shard that this node is elected to lead. */
  onLeads(listener: (shard: string) => void): void;
  /** Told once for each part that had to stop by itself, also of those that did so before the call. */
  onFailure(listener: (error: Error) => void): () => void;
  stop(): Promise<void>;
}

/** The life of a node in a process that `NodeProcesses` starts, or anybody else. */
export async function runNode<C>(options: NodeOptions<C>): Promise<void> {
  leaveRoomForBuffers();
  await runSupervised(async (supervisor) => {
    const node = await startNode(options);
    const { damages, nodes } = node;
    if (damages.length > 0) {
      const error = new ClusterError("node-failed", damagesInWords(damages));
      return supervisor.halt(damages, error);
    }
    node.onFailure(supervisor.fail);
    node.onLeads((leads) => supervisor.report({ leads } satisfies LeadsReport));
    return { told: nodes.told, stop: () => node.stop() };
  });
}

/**
 * One node: a member of each shard's group, of the coordination store's, and of the configuration's register, over
 * one transport and in one folder.
 *
 * @param connected the nodes over a transport that has been started, in place of one of its own; it is stopped, too
 * @throws {ClusterError} `already-running`.
 */
export async function startNode<C>(
  options: NodeOptions<C>,
  connected?: KnownNodes,
): Promise<StartedNode> {
  const { nodeId, clusterId, directory, nodes: peers, keys } = options;
  await makeDurableDirectory(systemFileSystem, directory);
  const lock = await lockFolder(directory);
  const listen = peers[nodeId] ?? { port: 0 };
  const nodes = connected ?? KnownNodes.connect({ nodeId, clusterId, listen, peers });
  const { transport } = nodes;
  if (!connected) await transport.start();
  const fileSystem = await openNodeFiles(directory, keys, transport);
  const host = await openHost(options, transport, fileSystem);
  const { parts, shards } = createParts({ ...options, fileSystem }, nodes, host);
  return {
    damages: await parts.start(),
    nodes,
    onLeads: (listener) => {
      for (const [name, log] of shards) {
        if (log.status().role === "leader") listener(name);
        log.onLeader((leader) => leader === nodeId && listener(name));
      }
    },
    onFailure: (listener) => parts.onFailure(listener),
    stop: async () => {
      await parts.stop();
      if (host instanceof RaftHost) await host.stop();
      await transport.stop();
      await lock[Symbol.asyncDispose]();
    },
  };
}

/** For shards that share a log; an error when that is damaged, and undefined where each has its own. */
async function openHost(
  { directory, replication = "multi-raft" }: Pick<NodeOptions, "directory" | "replication">,
  transport: Transport,
  fileSystem: FileSystem,
): Promise<RaftHost | ReplicationError | undefined> {
  if (replication !== "multi-raft") return undefined;
  try {
    const own = { directory: join(directory, SHARED_FOLDER), ...SIGNS_OF_LIFE };
    return await RaftHost.open(own, { transport, fileSystem });
  } catch (error) {
    if (error instanceof ReplicationError && error.code === "damaged") return error;
    throw error;
  }
}

/** Without shards when their log is damaged: the parts then say so when they start. */
function createParts<C>(
  options: StoredNode<C>,
  nodes: KnownNodes,
  host: RaftHost | ReplicationError | undefined,
): { readonly parts: NodeParts; readonly shards: ReadonlyMap<string, ShardNode> } {
  const { transport } = nodes;
  const { directory, count = () => ({}), replication = "multi-raft" } = options;
  const logs = new Map<string, VotingLog>();
  const optional = optionalParts(options, nodes, logs);
  const folder = (part: string): string =>
    optional.has(part) ? part : folderOf(part, replication);
  const config = createConfigNode(options, transport);
  if (host instanceof Error) {
    const start = () => Promise.reject(host);
    const damaged: NodePart = { start, stop: async () => {}, onFailure: () => () => {} };
    const names = [...options.shards, COORDINATION];
    const all = new Map([...names.map((name) => [name, damaged] as const), [CONFIG, config]]);
    return { parts: new NodeParts(directory, all, folder), shards: new Map() };
  }
  const all: ShardOptions = { ...options, replication };
  const order = ownFirst(options);
  const turnOf = (name: string): Promise<void> =>
    serving(order.slice(0, order.indexOf(name)).map((before) => shards.get(before)!));
  const create = (name: string): ShardNode =>
    createShard(name, all, transport, host, () => turnOf(name));
  const shards = new Map(options.shards.map((name) => [name, create(name)]));
  const coordination = createShard(COORDINATION, all, transport, host);
  const stores = new Map([...shards, [COORDINATION, coordination] as const]);
  for (const [name, log] of stores) logs.set(name, log);
  serveVotes(logs, config, transport);
  serveNodeReports({ shards, coordination, config, transport, count });
  const own = new Map<string, NodePart>([...stores, [CONFIG, config], ...optional]);
  return { parts: new NodeParts(directory, own, folder), shards };
}

/** The shards in the order in which a node restores them: each begins with another, and leads it first. */
function ownFirst({
  nodeId,
  nodes,
  shards,
}: Pick<NodeOptions, "nodeId" | "nodes" | "shards">): readonly string[] {
  const first = Math.max(0, Object.keys(nodes).indexOf(nodeId)) % shards.length;
  return [...shards.slice(first), ...shards.slice(0, first)];
}

/** Resolves when these logs answer; or soon, since they cannot while a majority is down. */
async function serving(logs: readonly ShardNode[]): Promise<void> {
  for (const log of logs) {
    try {
      await log.start();
      await log.read(() => {}, { timeoutMs: SERVES_WITHIN_MS });
    } catch {
      // Whoever started it is told why.
    }
  }
}

function createConfigNode<C>(options: StoredNode<C>, transport: Transport): ConfigNode<C> {
  const { directory, voters: members, bootstrap, fileSystem } = options;
  const { nodeId } = transport;
  const isNew = bootstrap && members.includes(nodeId);
  const own = { members, directory: join(directory, CONFIG), bootstrap: isNew };
  const onDisk = { ...own, nodeId, segmentBytes: CONFIG_SEGMENT_BYTES };
  const storage = new LogRegisterStorage(onDisk, fileSystem);
  const register = createRegisterNode({ ...own, name: CONFIG }, { transport, storage });
  const rules = options.config ?? (freeSettings as unknown as ConfigRules<C>);
  return new ConfigNode(register, rules, { transport });
}
