/** `startCluster`: runs the topology on this machine, and returns a handle for using and testing it. */
import type { RateLimitOptions, TrafficSample } from "@quorate/cluster/administration";
import { ClusterError, type LocalCluster } from "@quorate/cluster/app";
import type { ChangedMembers, NodeRepair } from "@quorate/cluster/nodes";
import type { ServiceStatus } from "@quorate/cluster/services";
import {
  createOrderStores,
  type DispatchOutcome,
  type OrderStores,
  type Ranking,
} from "@quorate/food-ordering";
import { Merchants } from "@quorate/food-ordering/service";
import type { HealthEvent } from "@quorate/load-balancer";
import { critical, is, type OptionRules, required, Validator } from "@quorate/runtime/options";
import type { Gateway, GatewayReports } from "./gateway.ts";
import { loadRing } from "./routing.ts";
import { type Consensus, MAX_SHARDS, type OrderSettings } from "./settings.ts";
import { TOPOLOGY } from "./topology.ts";

/** A cluster of node and service processes, with its gateway in this process. */
export interface Cluster extends AsyncDisposable, OrderStores, GatewayReports {
  /** The gateway's URL, without a trailing slash. */
  readonly url: string;
  readonly dataDirectory: string;
  /** The current members. */
  readonly nodeIds: readonly string[];
  readonly serviceIds: readonly string[];
  readonly dispatcherIds: readonly string[];
  readonly merchants: Merchants;
  /** Starts a ranking of the merchants by their current reviews. */
  rank(): Promise<Ranking>;
  /** Returns the gateway's view of the order services, which is also part of `status()`. */
  services(): readonly ServiceStatus[];
  /** Subscribes to services leaving and rejoining the rotation. Returns an unsubscribe function. */
  onServiceChange(listener: (event: HealthEvent) => void): () => void;
  /** Returns the gateway's request statistics since the previous call. */
  traffic(): TrafficSample;
  /**
   * Sends SIGKILL to a process such as `n1`, `s1`, `d1` or `live`. The cluster restarts it.
   *
   * @throws {ClusterError} `invalid-option` if no process has this ID.
   */
  kill(id: string): void;
  /** Sends SIGSTOP to a process. @throws Same as `kill`. */
  pause(id: string): void;
  /** Sends SIGCONT to a process. @throws Same as `kill`. */
  resume(id: string): void;
  /**
   * Makes a dispatcher assign a courier under its last fencing token, whether or not it still holds
   * the lock. A paused dispatcher does so when it resumes. @throws Same as `kill`.
   */
  dispatchBlindly(dispatcher: string, orderId: string): Promise<DispatchOutcome>;
  /** Rebuilds a corrupt node from the others. @throws Same as `MemberChanges.repair`. */
  repair(nodeId: string): Promise<NodeRepair>;
  /** Adds a node under an ID that was never used. @throws Same as `MemberChanges.change`. */
  addNode(): Promise<ChangedMembers>;
  /** Removes a node and stops it. Its directory is retained. @throws Same as `addNode`. */
  removeNode(nodeId: string): Promise<ChangedMembers>;
  /** Replaces a dead or live node with a new one, in one change. @throws Same as `addNode`. */
  replaceNode(nodeId: string): Promise<ChangedMembers>;
  /** Stops all processes and unlocks the data directory. Further calls have no effect. */
  stop(): Promise<void>;
}

/** Options for `startCluster`. `nodes`, `shards` and `consensus` default to the stored values. */
export interface ClusterOptions {
  /** Created if it is missing. Each cluster needs its own. */
  readonly dataDirectory: string;
  /** Nodes of a new cluster: 1, 3, 5 or 7. Nodes can be added and removed later. @default 3 */
  readonly nodes?: number;
  /** Shards of a new cluster, from 1 to 16. The number never changes. @default 3 */
  readonly shards?: number;
  /** Consensus algorithm of a new cluster. It never changes. @default "raft" */
  readonly consensus?: Consensus;
  /** Whether a new cluster passes orders to its consumers through a message queue. @default false */
  readonly queue?: boolean;
  /**
   * Restores the newest backup in this directory or `s3://BUCKET/PREFIX` into a new cluster.
   * `shards` and `queue` default to those of the backup.
   */
  readonly restore?: string;
  /** With `restore`, selects the last backup made by this time, in ms since 1970. */
  readonly at?: number;
  /** Number of order services, from 1 to 16. @default 3 */
  readonly services?: number;
  /** Number of dispatchers, from 0 to 4. With 0, no couriers are assigned. @default 2 */
  readonly dispatchers?: number;
  /** Whether a streamer computes the live counts. @default true */
  readonly live?: boolean;
  /** Adds dashboard buttons that kill, pause and cut off processes. @default false */
  readonly isDemo?: boolean;
  /** Directory of the keys that encrypt all stored data. @default no encryption */
  readonly keys?: string;
  /** The gateway's port on 127.0.0.1. With 0, any free port. @default 8_080 */
  readonly port?: number;
  /** Limits the requests of each client. Further ones get 429. @default no limit */
  readonly rateLimit?: RateLimitOptions | undefined;
}

const validate = new Validator((message) => new ClusterError("invalid-option", message));
/** @internal */
export const CLUSTER_OPTIONS: OptionRules<ClusterOptions> = {
  dataDirectory: required(critical(is.nonEmptyString, ["data", "directory", "dir"])),
  nodes: is.oneOf(1, 3, 5, 7),
  shards: is.integer({ min: 1, max: MAX_SHARDS }),
  consensus: is.oneOf("raft", "paxos"),
  queue: is.boolean,
  restore: critical(is.nonEmptyString),
  at: is.number(),
  services: is.integer({ min: 1, max: 16 }),
  dispatchers: is.integer({ min: 0, max: 4 }),
  live: is.boolean,
  isDemo: is.boolean,
  keys: critical(is.nonEmptyString),
  port: is.integer({ min: 0, max: 65_535 }),
  rateLimit: is.object(),
};

/**
 * Starts the nodes, services and background processes, with a gateway in this process. Resolves
 * when every shard has a leader.
 *
 * @throws {ClusterError} Any code; `bad-input` concerns a restore. No process is left running.
 */
export async function startCluster(options: ClusterOptions): Promise<Cluster> {
  const checked = validate.options("startCluster", options, CLUSTER_OPTIONS);
  const { shards, consensus, queue, services, dispatchers, live = true, ...start } = checked;
  const cluster = await TOPOLOGY.start({
    ...start,
    settings: { shards, consensus, queue },
    instances: { service: services, dispatcher: dispatchers, streamer: live ? 1 : 0 },
  });
  return clusterHandle(cluster);
}

function clusterHandle(cluster: LocalCluster<OrderSettings, Gateway>): Cluster {
  const { url, dataDirectory, settings, nodes, gateway, instances } = cluster;
  const idsOf = (name: string): string[] => (instances[name] ?? []).map(({ id }) => id);
  return {
    url,
    dataDirectory,
    get nodeIds() {
      return nodes.processes.folder.nodeIds;
    },
    serviceIds: idsOf("service"),
    dispatcherIds: idsOf("dispatcher"),
    ...createOrderStores(loadRing(settings.ring), nodes.stores),
    merchants: new Merchants(nodes.stores),
    rank: async () => (await import("./ranking.ts")).startRanking(nodes),
    live: gateway.live,
    status: gateway.status,
    locks: gateway.locks,
    services: () => gateway.services.status(),
    onServiceChange: (listener) => gateway.services.onChange(listener),
    traffic: () => gateway.traffic.sample(),
    kill: (id) => cluster.process(id).kill(),
    pause: (id) => cluster.process(id).pause(),
    resume: (id) => cluster.process(id).resume(),
    dispatchBlindly: async (id, orderId) =>
      (await cluster.process(id).ask(orderId)) as DispatchOutcome,
    repair: (id) => nodes.members.repair(id),
    addNode: () => nodes.members.add(),
    removeNode: (id) => nodes.members.remove(id),
    replaceNode: (id) => nodes.members.replace(id),
    stop: () => cluster.stop(),
    [Symbol.asyncDispose]: () => cluster.stop(),
  };
}
