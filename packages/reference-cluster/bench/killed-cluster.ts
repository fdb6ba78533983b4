import { timeOrderedId } from "@quorate/runtime/internal";
import { setTimeout } from "node:timers/promises";
import { isHealthy } from "@quorate/food-ordering/internal";
import { startCluster } from "../src/index.ts";
import { generateOrders } from "@quorate/food-ordering/load/internal";

const CALLERS = 256;

/**
 * The program that starts a cluster and stores `count` orders. On each message it kills all nodes
 * and replies with the time, in ms, until each shard committed a new order.
 */
const [directory, consensus, count] = process.argv.slice(2) as [string, "raft" | "paxos", string];

// Nodes inherit these flags. Without the condition for sources, they run the built packages, as users do.
process.execArgv = [];

const parts = { services: 1, dispatchers: 0, live: false, port: 0 };
const cluster = await startCluster({ directory, consensus, ...parts });
const { orders } = cluster;
const requests = generateOrders("recovery");
let left = Number(count);
await Promise.all(
  Array.from({ length: CALLERS }, async () => {
    while (left-- > 0) await orders.place(requests.next().value);
  }),
);
const { shards } = await cluster.status();

async function placeIn(shard: string): Promise<void> {
  for (;;) {
    const id = timeOrderedId();
    if (orders.shardOf(id) !== shard) continue;
    const { kind } = await orders.place(requests.next().value, undefined, id);
    if (kind === "placed") return;
  }
}

async function killAll(): Promise<void> {
  const killedMs = performance.now();
  for (const id of cluster.nodeIds) cluster.kill(id);
  const tookMs = shards.map(async ({ name }) => {
    await placeIn(name);
    return performance.now() - killedMs;
  });
  const took = await Promise.all(tookMs);
  // Wait until all nodes are up. Killing one that is still starting would increase its restart delay.
  while (!isHealthy(await cluster.status())) await setTimeout(100);
  process.send!(took);
}

process.on("message", () => void killAll());
process.once("disconnect", () => void cluster.stop().then(() => process.exit()));
process.send!("ready");
