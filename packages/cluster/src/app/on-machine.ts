/** Runs one process of a declared cluster from `cluster.toml`, under systemd or in a container. */
import { pause, systemClock } from "@quorate/runtime";
import { drainConnections } from "../gateway/http/connections.ts";
import { joinNodes } from "../nodes/machines/joined-nodes.ts";
import { MachineNode } from "../nodes/machines/machine-node.ts";
import type { LaterShards } from "../nodes/machines/member-list.ts";
import { RemoteCluster } from "../nodes/machines/remote-cluster.ts";
import {
  listenAt,
  openOwn,
  type MachineOptions,
  type OwnProcess,
  runOwn,
} from "../nodes/machines/own-process.ts";
import { describeOtherQuotas, renameError } from "./store-checks.ts";
import { startPart } from "../nodes/parts.ts";
import type { SupervisedProgram, Supervisor } from "../supervisor/supervised-program.ts";
import { startNodeWatchdog, startWatchdog } from "../supervisor/watchdog.ts";
import type { ClusterPlan } from "./cluster-plan.ts";
import { declaredPart } from "./declared-part.ts";

/** How long a gateway waits for the list of services before it listens. */
const START_WAIT_MS = 5_000;
/** A gateway has no option for this, so the limit leaves room for a restore of much data. */
const GATEWAY_MAX_BLOCKED_MS = 120_000;

/** Runs `node`, `gateway`, or a declared service or process until SIGTERM or Ctrl-C. */
export async function runOnMachine(
  plan: ClusterPlan,
  name: string,
  options: MachineOptions,
): Promise<void> {
  const table = name === "node" || name === "gateway" ? `${name}s` : plan.kind(name).table;
  const own = await openOwn<string>(table, options, plan.format);
  await runOwn(own, (fail) => {
    if (name === "node") return startNode(plan, own, fail);
    if (name === "gateway") return startGateway(plan, own, fail);
    const { service } = plan.kind(name);
    if (!service?.fetch) {
      return startPart(declaredPart(plan, name), own, fail, laterShardsOf(plan, fail), !service);
    }
    // The service's port serves HTTP, so its transport must not listen there.
    const part = declaredPart(plan, name, { ...listenAt(own), tls: own.tls });
    return startPart(part, { ...own, reachedBy: "public" }, fail, laterShardsOf(plan, fail));
  });
}

/** The first process that declares a store adds it, so the order of a rollout does not matter. */
function laterShardsOf(plan: ClusterPlan, fail: Supervisor["fail"]): LaterShards<object> {
  return async (settings, added, clientOf) => {
    const exchange = plan.exchangedStores(settings, added);
    const renamed = exchange && (await renameError(exchange, clientOf));
    return renamed ? fail(renamed) : plan.clusterStores(settings).laterShards;
  };
}

/** The settings count only when the cluster is created. Later edits of the file are ignored. */
async function startNode(
  plan: ClusterPlan,
  own: OwnProcess<string>,
  fail: Supervisor["fail"],
): Promise<SupervisedProgram> {
  const { configure, createTransport } = await plan.loadNode();
  const { requested, quotaBytes } = plan.splitQuota(own.file.settings);
  const node = new MachineNode(own, {
    settings: plan.createSettings(requested, undefined, quotaBytes),
    node: configure,
    laterShards: laterShardsOf(plan, fail),
    createTransport,
    onUp: () => startNodeWatchdog(own.id, plan.declaration.maxNodeBlockedMs, own.log.warn),
    fail,
    // On Windows, a real signal would end the process without calling its listeners.
    leave: () => void process.emit("SIGTERM", "SIGTERM"),
  });
  await node.start();
  return node;
}

/** A cluster can have several gateways. Each one knows all nodes and services. */
async function startGateway(
  plan: ClusterPlan,
  own: OwnProcess<string>,
  fail: Supervisor["fail"],
): Promise<SupervisedProgram> {
  const { createAppGateway } = await import("./app-gateway.ts");
  const { file, log, tls } = own;
  const { tokens, routeRoles, alerts, rateLimit } = file;
  const joined = await joinNodes(own, laterShardsOf(plan, fail));
  const settings = joined.founding.settings as object;
  const nodes = new RemoteCluster(own, joined, plan.clusterStores(settings));
  void joined.members.firstRead.then(async () => {
    const warning = plan.describeUndeclared(settings, nodes.stores.keys());
    if (warning) log.warn(warning);
    const { quotaBytes = plan.declaration.quotaBytes } = plan.splitQuota(file.settings);
    for (const line of await describeOtherQuotas(nodes.stores, quotaBytes)) log.warn(line);
  });
  const instances: Record<string, { readonly id: string }[]> = {};
  const processes: Record<string, ReturnType<RemoteCluster["helpers"]>> = {};
  for (const { name, table, service } of plan.kinds) {
    const ids = Object.keys(file.places[table] ?? {});
    if (service) instances[name] = ids.map((id) => ({ id }));
    else processes[name] = nodes.helpers(ids);
  }
  const gateway = await createAppGateway(plan, {
    nodes,
    settings,
    tls,
    instances,
    processes,
    administration: {
      others: Object.values(processes).flat(),
      tokens,
      routeRoles,
      alerts,
      rateLimit,
      log,
    },
  });
  nodes.start();
  const started = gateway.start();
  // Starting needs a majority of the nodes. Without one, the gateway must still report the outage.
  await pause(systemClock, START_WAIT_MS, [], started);
  const url = await gateway.server.listen(listenAt(own));
  log.info("the gateway listens", { url });
  await started;
  startWatchdog({ id: own.id, maxBlockedMs: GATEWAY_MAX_BLOCKED_MS, kills: true, warn: log.warn });
  return {
    drain: () => drainConnections(gateway.server.server),
    stop: async () => {
      await gateway.stop();
      await nodes.stop();
      await joined.stop();
      await joined.nodes.transport.stop();
    },
  };
}
