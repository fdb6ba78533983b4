/** `startCluster`: runs the topology on this machine, and returns a handle for using and testing it. */
import type { RateLimitOptions } from "@quorate/cluster/administration";
import { ClusterError, type LocalCluster } from "@quorate/cluster/app";
import type { ChangedMembers, NodeRepair } from "@quorate/cluster/nodes";
import {
  createOrderStores,
  type DispatchOutcome,
  type RunningCluster,
  type StartOptions,
} from "@quorate/food-ordering";
import { Merchants } from "@quorate/food-ordering/service/internal";
import { is, type OptionRules, required, Validator } from "@quorate/runtime/options/internal";
import type { Gateway, GatewayReports } from "./gateway.ts";
import { loadRing } from "./routing.ts";
import { MAX_SHARDS, type OrderSettings } from "./settings.ts";
import { TOPOLOGY } from "./topology.ts";

/** A cluster of node and service processes, with its gateway in this process. */
export interface Cluster
  extends AsyncDisposable, Omit<RunningCluster, keyof GatewayReports>, GatewayReports {
  readonly serviceIds: readonly string[];
  readonly merchants: Merchants;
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
export interface ClusterOptions extends StartOptions {
  /** Limits the requests of each client. Further ones get 429. @default no limit */
  readonly rateLimit?: RateLimitOptions | undefined;
}

const validate = new Validator((message) => new ClusterError("invalid-option", message));
const CLUSTER_OPTIONS: OptionRules<ClusterOptions> = {
  directory: required(is.nonEmptyString),
  nodes: is.oneOf(1, 3, 5, 7),
  shards: is.integer({ min: 1, max: MAX_SHARDS }),
  consensus: is.oneOf("raft", "paxos"),
  queue: is.boolean,
  restore: is.nonEmptyString,
  at: is.number(),
  services: is.integer({ min: 1, max: 16 }),
  dispatchers: is.integer({ min: 0, max: 4 }),
  live: is.boolean,
  isDemo: is.boolean,
  keys: is.nonEmptyString,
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
  const { url, dataDirectory, adminToken, settings, nodes, gateway, instances } = cluster;
  const idsOf = (name: string): string[] => (instances[name] ?? []).map(({ id }) => id);
  const services = gateway.services["service"]!;
  return {
    url,
    dataDirectory,
    adminToken,
    get nodeIds() {
      return nodes.processes.directory.nodeIds;
    },
    serviceIds: idsOf("service"),
    dispatcherIds: idsOf("dispatcher"),
    ...createOrderStores(loadRing(settings.ring), nodes.stores),
    merchants: new Merchants(nodes.stores),
    rank: async () => (await import("./ranking.ts")).startRanking(nodes),
    live: gateway.live,
    status: gateway.status,
    locks: gateway.locks,
    services: () => services.status(),
    onServiceChange: (listener) => services.onChange(listener),
    traffic: () => gateway.administration.traffic.sample(),
    kill: (id) => cluster.process(id).kill(),
    pause: (id) => cluster.process(id).pause(),
    resume: (id) => cluster.process(id).resume(),
    dispatchBlindly: async (id, orderId) =>
      (await cluster.process(id).request(orderId)) as DispatchOutcome,
    repair: (id) => nodes.members.repair(id),
    addNode: () => nodes.members.add(),
    removeNode: (id) => nodes.members.remove(id),
    replaceNode: (id) => nodes.members.replace(id),
    stop: () => cluster.stop(),
    [Symbol.asyncDispose]: () => cluster.stop(),
  };
}
