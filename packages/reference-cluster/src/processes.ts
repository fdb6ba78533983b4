import { lockFolder } from "@quorate/cluster";
import type { JobWorkerStart } from "@quorate/cluster/mapreduce";
import type { NodeStart } from "@quorate/cluster/nodes";
import {
  type JoinedCluster,
  type Part,
  type PartStart,
  pauseDuringRestore,
  runPart,
} from "@quorate/cluster/parts";
import { fromJSON } from "@quorate/consistent-hashing";
import { makeDirectories, systemClock, systemRandom } from "@quorate/runtime";
import { moduleUrl } from "@quorate/runtime/package-files";
import { constants, setPriority } from "node:os";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { DISPATCH_LOCK, Dispatcher } from "@quorate/food-ordering";
import type { OrderEvents } from "@quorate/food-ordering/events";
import { CARTS, connectOrders, type ConnectedOrders, type OrderSettings } from "./settings.ts";

/**
 * What the processes of a cluster run, seen from `src` and from `dist` alike.
 *
 * @internal
 */
export const PROGRAM: string = fileURLToPath(
  new URL("../bin/process.js", moduleUrl(import.meta.url)),
);
/** A dispatcher that died is missed after so long. */
const LOCK_TTL_MS = 3_000;
/** For so long a cart waits for the nodes of a majority, before it does with those that answer. */
const CART_TIMEOUT_MS = 500;
/** The live counts show the last checkpoint, so this is also their refresh interval. */
const CHECKPOINT_INTERVAL_MS = 1_000;
/** Windows are shown once a second, so no timer needs a finer resolution. */
const TICK_MS = 200;

type Joined = JoinedCluster<OrderSettings>;

/**
 * All processes but nodes and gateways, on whichever machine. Each loads what it needs, and nothing else.
 *
 * @internal
 */
export const PARTS: Readonly<Record<"service" | "dispatcher" | "streamer", Part<OrderSettings>>> = {
  service: pauseDuringRestore(async (cluster) => {
    const { startRegisteredApi } = await import("@quorate/cluster/http");
    const { ORDER_SERVICE, startOrderService } = await import("@quorate/food-ordering/service");
    const { createLeaderlessClient } = await import("@quorate/leaderless-store");
    const orders = ordersIn(cluster);
    const { transport, ids: nodes } = cluster.nodes;
    const own = { nodes, name: CARTS, timeoutMs: CART_TIMEOUT_MS };
    const application = await startOrderService({
      ring: fromJSON(cluster.settings.ring),
      stores: orders.stores,
      coordination: cluster.coordination,
      carts: createLeaderlessClient(own, { transport }),
    });
    const service = await startRegisteredApi(ORDER_SERVICE, application.api, cluster);
    return {
      ...service,
      stop: async () => {
        await service.stop();
        await application.stop();
        await orders.stop();
      },
    };
  }),
  dispatcher: pauseDuringRestore(async (cluster) => {
    const { createLocks } = await import("@quorate/distributed-lock");
    const { createQuorateStore } = await import("@quorate/distributed-lock/quorate");
    const orders = ordersIn(cluster);
    const locks = createLocks(createQuorateStore(cluster.coordination), { ttlMs: LOCK_TTL_MS });
    const world = {
      clock: systemClock,
      random: systemRandom,
      events: await eventsIn(cluster, orders),
    };
    const dispatcher = new Dispatcher(
      cluster.id,
      locks.mutex(DISPATCH_LOCK),
      orders.deliveries,
      world,
    );
    return {
      // To send a courier, whoever holds the lock.
      asked: (orderId) => dispatcher.dispatchBlindly(orderId as string),
      stop: async () => {
        await dispatcher.stop();
        await locks.stop();
        await orders.stop();
      },
    };
  }),
  streamer: pauseDuringRestore(async (cluster) => {
    const { tellProgress } = await import("@quorate/cluster/stream");
    const { fileCheckpoints, runPipeline } = await import("@quorate/stream");
    const { orderPipeline } = await import("@quorate/food-ordering/live");
    const { coordination, folder, files, warn, fail, report } = cluster;
    await makeDirectories(folder);
    const lock = await lockFolder(folder);
    const orders = ordersIn(cluster);
    const checkpoints = fileCheckpoints({
      dir: join(folder, "checkpoints"),
      fileSystem: await files(),
    });
    const events = await eventsIn(cluster, orders);
    const pipeline = orderPipeline({
      stores: orders.stores,
      counts: coordination,
      checkpoints,
      events,
    });
    const run = runPipeline(pipeline, {
      checkpoints,
      checkpointIntervalMs: CHECKPOINT_INTERVAL_MS,
      tickMs: TICK_MS,
      onRestart: warn,
    });
    run.done.catch(fail);
    const ending = new AbortController();
    void tellProgress(run, "minutes", report, ending.signal);
    return {
      stop: async () => {
        ending.abort();
        await run.cancel();
        await orders.stop();
        await lock[Symbol.asyncDispose]();
      },
    };
  }),
};

function ordersIn({ settings, nodes }: Joined): ConnectedOrders {
  return connectOrders(fromJSON(settings.ring), nodes.ids, nodes.transport);
}

async function eventsIn(
  cluster: Joined,
  { stores }: ConnectedOrders,
): Promise<OrderEvents | undefined> {
  if (!cluster.settings.queue) return undefined;
  const { OrderEvents } = await import("@quorate/food-ordering/events");
  const { connectMessageQueue } = await import("@quorate/message-queue");
  const { ids, transport } = cluster.nodes;
  return new OrderEvents(
    connectMessageQueue({ nodes: ids }, { transport }),
    stores,
    cluster.coordination,
  );
}

/** What a node of this cluster is told beside what every node is. */
export type OrderNodeStart = NodeStart & OrderSettings;

/**
 * What `bin/process.js` runs: a kind of process, and what it is told, as JSON. Until its supervisor ends it.
 *
 * @internal
 */
export async function runProcess([kind = "", start = ""]: readonly string[]): Promise<void> {
  const told: unknown = JSON.parse(start);
  if (kind === "node") {
    const { runNode } = await import("@quorate/cluster/nodes");
    const { orderNode } = await import("./settings.ts");
    return runNode(orderNode(told as OrderNodeStart));
  }
  if (kind === "ranker") {
    const { runJobWorker } = await import("@quorate/cluster/mapreduce");
    return runJobWorker(told as JobWorkerStart);
  }
  // Orders go before their counts, also while the process is loaded.
  if (kind === "streamer") setPriority(constants.priority.PRIORITY_BELOW_NORMAL);
  return runPart(PARTS[kind as keyof typeof PARTS], told as PartStart<OrderSettings>);
}
