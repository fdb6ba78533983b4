import { mkdtemp } from "node:fs/promises";
import { join } from "node:path";
import { closedLoop, type Work } from "@quorate/bench";
import { generateOrders, HttpCaller } from "@quorate/food-ordering/load/internal";
import { type Cluster, startCluster } from "@quorate/reference-cluster";
import { systemClock } from "@quorate/runtime";

/** The number of nodes that lead the three shards. Elections give this one most often. */
const LEADING_NODES = 2;
/** A build that moves all shards to one leader may never show that placement. */
const MAX_STARTS = 4;

/** Places orders over HTTP in the demo with one service. The callers share the gateway's process. */
export default async function start(directory: string, callers: number): Promise<Work> {
  // The cluster's processes import only files of the build.
  process.execArgv = [];
  const caller = new HttpCaller((await startPlaced(directory)).url, callers, systemClock);
  const orders = generateOrders("bench");
  return closedLoop(callers, async () => {
    const { outcome } = await caller.place(orders.next().value);
    if (outcome.kind !== "acknowledged") throw new Error(`${outcome.kind}: ${outcome.reason}`);
  });
}

/** Shards that have the same leader share messages and syncs, so every run needs one placement. */
async function startPlaced(parent: string): Promise<Cluster> {
  for (let starts = 1; ; starts++) {
    const directory = await mkdtemp(join(parent, "orders-"));
    const cluster = await startCluster({ directory, services: 1, port: 0 });
    const { shards } = await cluster.status();
    const leaders = new Set(shards.map(({ leader }) => leader));
    if (leaders.size === LEADING_NODES || starts === MAX_STARTS) return cluster;
    await cluster.stop();
  }
}
