import {
  ClusterError,
  listenLocally,
  lockFolder,
  requireFree,
  type SupervisedProcess,
} from "@quorate/cluster";
import type { TrafficSample } from "@quorate/cluster/administration";
import {
  type ChangedMembers,
  ClusterNodes,
  makeFolder,
  type NodeRepair,
} from "@quorate/cluster/nodes";
import { requireNoRestore } from "@quorate/cluster/parts";
import { BalancedServices, type ServiceStatus } from "@quorate/cluster/services";
import type { HealthEvent } from "@quorate/load-balancer";
import { checkPackageFile } from "@quorate/runtime/package-files";
import { availableParallelism } from "node:os";
import { join } from "node:path";
import { CleanupStack } from "@quorate/runtime";
import {
  createOrderStores,
  type DispatchOutcome,
  LIVE_PROCESS_ID,
  type OrderStores,
  type Ranking,
} from "@quorate/food-ordering";
import { createGateway, type GatewayReports } from "./gateway.ts";
import { Merchants, ORDER_SERVICE } from "@quorate/food-ordering/service";
import type { OrderNodeStart } from "./processes.ts";
import { openBackup, startRestored } from "./restore.ts";
import type { Consensus } from "./cluster-format.ts";
import { openOrderFolder } from "./settings.ts";
import { PROGRAM } from "./processes.ts";
import { shardNames, storesOf } from "./settings.ts";

/** A cluster of node and service processes, with its gateway in this process. */
export interface Cluster extends AsyncDisposable, OrderStores, GatewayReports {
  /** Of the gateway, without a slash at the end. */
  readonly url: string;
  readonly dataDirectory: string;
  /** Those that there are at the moment. */
  readonly nodeIds: readonly string[];
  readonly serviceIds: readonly string[];
  readonly dispatcherIds: readonly string[];
  readonly merchants: Merchants;
  /** Starts a ranking of the merchants, by the reviews there are now. */
  rank(): Promise<Ranking>;
  /** The order services as the gateway sees them now, a part of `status()`. */
  services(): readonly ServiceStatus[];
  /** Told at once of each service that leaves the gateway's rotation, or is back. */
  onServiceChange(listener: (event: HealthEvent) => void): () => void;
  /** What the gateway answered since the last call. */
  traffic(): TrafficSample;
  /**
   * Ends a process by its name (`n1`, `s1`, `d1`, `live`) with SIGKILL; it is started again after half a second.
   *
   * @throws {ClusterError} `invalid-option` when there is none of that name.
   */
  kill(id: string): void;
  /** Stops a process in its tracks, with SIGSTOP. @throws as `kill`. */
  pause(id: string): void;
  /** Lets it go on. @throws as `kill`. */
  resume(id: string): void;
  /**
   * Has a dispatcher send a courier to an order under the token that it held last, whether or not it still holds the
   * lock. One that is paused does so when it goes on. @throws as `kill`.
   */
  dispatchBlindly(dispatcher: string, orderId: string): Promise<DispatchOutcome>;
  /** Gives a damaged node its data again, from the others. @throws as `MemberChanges.repair`. */
  repair(nodeId: string): Promise<NodeRepair>;
  /** Adds a node, under a name that none ever had. @throws as `MemberChanges.change`. */
  addNode(): Promise<ChangedMembers>;
  /** Takes a node out everywhere, ends its process, and keeps its folder. @throws as `addNode`. */
  removeNode(nodeId: string): Promise<ChangedMembers>;
  /** Puts a new node in the place of one, dead or alive, in one change. @throws as `addNode`. */
  replaceNode(nodeId: string): Promise<ChangedMembers>;
  /** Ends gateway, services and nodes, and gives the folder back. A second call has no effect. */
  stop(): Promise<void>;
}

/** How a cluster is started. What a folder has, of `nodes`, `shards` and `consensus`, is the default for it. */
export interface ClusterOptions {
  /** Made when it does not exist. One cluster a folder. */
  readonly dataDirectory: string;
  /** How many a new cluster has: 1, 3, 5 or 7. They can be changed while it runs. @default 3 */
  readonly nodes?: number;
  /** Over how many groups a new cluster spreads its orders for good, from 1 to 16. @default 3 */
  readonly shards?: number;
  /** How the replicas of a new cluster agree, for good. @default "raft" */
  readonly consensus?: Consensus;
  /** Whether a new cluster has a message queue between its orders and their counts and couriers. @default false */
  readonly queue?: boolean;
  /**
   * Restores the newest backup in this directory or `s3://BUCKET/PREFIX` into a new cluster.
   * `shards` and `queue` default to those of the backup.
   */
  readonly restore?: string;
  /** With `restore`, selects the last backup made by this time, in ms since 1970. */
  readonly at?: number;
  /** How many order services the gateway balances over, from 1 to 16. @default 3 */
  readonly services?: number;
  /** How many dispatchers line up to send couriers, from 0 (nobody does) to 4. @default 2 */
  readonly dispatchers?: number;
  /** Whether a process counts the orders while they come. @default true */
  readonly live?: boolean;
  /** Whether the gateway's page has buttons that kill, pause and cut off processes. @default false */
  readonly isDemo?: boolean;
  /** The folder of the keys by which all is encrypted that is kept. @default none: it is not */
  readonly keys?: string;
  /** Of the gateway, on 127.0.0.1; 0 takes any free one. @default 8_080 */
  readonly port?: number;
}

/** The least and the most of each. */
const RANGES = {
  shards: [1, 16],
  services: [1, 16],
  dispatchers: [0, 4],
  port: [0, 65_535],
} as const;
const NODE_COUNTS = [1, 3, 5, 7];
/**
 * With so few processors, processes that take turns cost more than they bring: orders that come together are then
 * worked on together, by one service, and the others stand by.
 */
const FEW_PROCESSORS = 2;
/** Of the data folder: where rankings are made. */
const RANKINGS = "rankings";
/** Of the data folder: what the streaming process keeps. */
const LIVE_FOLDER = "live";

/**
 * Starts the processes of nodes and order services, a gateway to these in this process, and waits
 * for the shards' leaders.
 *
 * @throws {ClusterError} Any code; `bad-input` concerns a restore. No process is left running.
 */
export async function startCluster(options: ClusterOptions): Promise<Cluster> {
  checkOptions(options);
  const cleanup = new CleanupStack();
  try {
    return await assemble(options, cleanup);
  } catch (error) {
    await cleanup.run();
    throw error;
  }
}

async function assemble(
  {
    dataDirectory,
    nodes: nodeCount,
    shards,
    consensus: wantedConsensus,
    queue,
    services: serviceCount = 3,
    dispatchers: dispatcherCount = 2,
    live: isLive = true,
    isDemo = false,
    keys,
    port = 8_080,
    restore,
    at: atMs,
  }: ClusterOptions,
  cleanup: CleanupStack,
): Promise<Cluster> {
  checkPackageFile(PROGRAM, (message) => new ClusterError("node-failed", message));
  const path = await makeFolder(dataDirectory);
  const lock = await lockFolder(path);
  cleanup.add(() => lock[Symbol.asyncDispose]());
  // Before a cluster is founded for nothing.
  await requireFree(port);
  const backup =
    restore === undefined ? undefined : await openBackup(restore, { atMs, keys, shards, queue });
  const founded = { nodes: nodeCount, shards, consensus: wantedConsensus, queue };
  const { folder, ring } = await openOrderFolder(path, { ...founded, restored: backup?.settings });
  const { clusterId, settings } = folder;
  if (settings.queue && isLive && dispatcherCount === 0) {
    throw new ClusterError(
      "invalid-option",
      "with a queue, live counts need a dispatcher: it publishes the orders",
    );
  }

  const names = shardNames(ring);
  const nodes = await ClusterNodes.open(folder, {
    ...storesOf(settings),
    nodeId: "gateway",
    program: PROGRAM,
    keys,
    args: (start) => {
      const told: OrderNodeStart = { ...start, ...settings };
      return ["node", JSON.stringify(told)];
    },
  });
  cleanup.add(() => nodes.stop());
  const { processes: nodeProcesses, members } = nodes;
  const processes = Array.from({ length: serviceCount }, (_, at) => {
    const isSpare = at > 0 && availableParallelism() <= FEW_PROCESSORS;
    const own = { id: `s${at + 1}`, isCalled: true, ...(isSpare && { priority: at }) };
    return nodes.part("service", own);
  });
  const dispatchers = Array.from({ length: dispatcherCount }, (_, at) =>
    nodes.part("dispatcher", { id: `d${at + 1}` }),
  );
  const counter = { id: LIVE_PROCESS_ID, folder: join(path, LIVE_FOLDER) };
  const streamer = isLive ? nodes.part("streamer", counter) : undefined;
  const others = streamer ? [...dispatchers, streamer] : dispatchers;
  const services = BalancedServices.registered(ORDER_SERVICE, nodes, processes);
  const rank = async (): Promise<Ranking> => {
    // MapReduce is loaded when it is asked for: most clusters never rank.
    const { startRanking } = await import("./ranking.ts");
    const stored = { clusterId, nodes: nodeProcesses.addresses, stores: names };
    return startRanking(join(path, RANKINGS), stored, nodes.files!);
  };
  const gateway = createGateway({
    ...{ nodes, ring, services, others, streamer, isDemo },
    rank: async () => (await rank()).result,
  });
  // At once: what is under way at the gateway ends early when the services give up.
  cleanup.add(() =>
    Promise.all([
      gateway.stop(),
      nodes.disconnect(),
      ...[...processes, ...others].map((each) => each.stop()),
    ]),
  );
  // No request is accepted, and no other process starts, before a restore has finished.
  if (backup) await startRestored(nodes, backup.restore);
  const url = await listenLocally(gateway.server, port);
  const nodesStart = backup ? undefined : nodes.start();
  await Promise.all([nodesStart, ...[...processes, ...others].map((each) => each.start())]);
  await requireNoRestore(nodes.coordination);
  await gateway.start();

  const named = (id: string): SupervisedProcess => {
    const found = [...nodeProcesses.processes, ...processes, ...others].find(
      (each) => each.id === id,
    );
    if (!found) throw new ClusterError("invalid-option", `there is no process ${id}`);
    return found;
  };
  const stop = () => cleanup.run();
  return {
    url,
    dataDirectory: path,
    get nodeIds() {
      return nodeProcesses.folder.nodeIds;
    },
    serviceIds: processes.map(({ id }) => id),
    dispatcherIds: dispatchers.map(({ id }) => id),
    ...createOrderStores(ring, nodes.stores),
    merchants: new Merchants(nodes.stores),
    rank,
    live: gateway.live,
    status: gateway.status,
    services: () => services.status(),
    onServiceChange: (listener) => services.onChange(listener),
    traffic: () => gateway.traffic.sample(),
    locks: gateway.locks,
    kill: (id) => named(id).kill(),
    repair: (id) => members.repair(id),
    addNode: () => members.add(),
    removeNode: (id) => members.remove(id),
    replaceNode: (id) => members.replace(id),
    pause: (id) => named(id).pause(),
    resume: (id) => named(id).resume(),
    dispatchBlindly: async (id, orderId) => (await named(id).ask(orderId)) as DispatchOutcome,
    stop,
    [Symbol.asyncDispose]: stop,
  };
}

function checkOptions(options: ClusterOptions): void {
  const refuse = (name: string, allowed: string, value: unknown): never => {
    throw new ClusterError("invalid-option", `${name} must be ${allowed}, not ${String(value)}`);
  };
  const { dataDirectory, nodes = 3 } = options;
  if (dataDirectory === "") throw new ClusterError("invalid-option", "dataDirectory is empty");
  if (!NODE_COUNTS.includes(nodes)) refuse("nodes", `one of ${NODE_COUNTS.join(", ")}`, nodes);
  for (const [name, [least, most]] of Object.entries(RANGES)) {
    const value = options[name as keyof typeof RANGES] ?? least;
    if (Number.isInteger(value) && value >= least && value <= most) continue;
    refuse(name, `${least} to ${most}`, value);
  }
}
