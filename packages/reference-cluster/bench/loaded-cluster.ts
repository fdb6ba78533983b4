import type { ChildProcess } from "node:child_process";
import { subscribe, unsubscribe } from "node:diagnostics_channel";
import { once } from "node:events";
import { connect } from "node:net";
import { setTimeout } from "node:timers/promises";
import { isHealthy } from "@quorate/food-ordering/internal";
import type { NodeStart } from "@quorate/cluster/nodes";
import { generateOrders, HttpCaller } from "@quorate/food-ordering/load/internal";
import { systemClock } from "@quorate/runtime";
import { timeOrderedId } from "@quorate/runtime/internal";
import { startCluster } from "../src/index.ts";

/** The phases of one recovery, in ms. Each starts where the previous one ends. */
export interface Phases {
  /** From the kill until a majority of the nodes accepts connections. */
  readonly starting: number;
  /** Until a majority has loaded its snapshots and read its logs. */
  readonly replaying: number;
  /** Until each shard has acknowledged an order. A new leader first applies the rest of its log. */
  readonly electing: number;
  /** Until the response to the last order that failed or took longer than `SLOW_MS`. */
  readonly backlog: number;
}

const CALLERS = 256;
const ARRIVAL_INTERVAL_MS = 10;
/** More than the orders that arrive within a request's timeout, so that none waits for another. */
const CONNECTIONS = 2_000;
const SLOW_MS = 1_000;
/** The cluster has recovered once no order has been slow for this long. */
const STEADY_MS = 3_000;
const POLL_MS = 25;

/**
 * The program that starts the whole demo, stores `count` orders, and then places 100 a second over
 * HTTP regardless of failures. On each message it kills all nodes and replies with the `Phases`.
 */
const [directory, consensus, count] = process.argv.slice(2) as [string, "raft" | "paxos", string];

// Nodes inherit these flags. Without the condition for sources, they run the built packages, as users do.
process.execArgv = [];

const cluster = await startCluster({ directory, consensus, port: 0 });
const requests = generateOrders("recovery");
let left = Number(count);
await Promise.all(
  Array.from({ length: CALLERS }, async () => {
    while (left-- > 0) await cluster.orders.place(requests.next().value);
  }),
);
const { shards } = await cluster.status();

const caller = new HttpCaller(cluster.url, CONNECTIONS, systemClock);
const calls: ReturnType<HttpCaller["place"]>[] = [];
const startedMs = performance.now();
const arrivals = setInterval(() => {
  const due = (performance.now() - startedMs) / ARRIVAL_INTERVAL_MS;
  while (calls.length < due) calls.push(caller.place(requests.next().value, timeOrderedId()));
}, ARRIVAL_INTERVAL_MS);

/** Follows the orders from now on, until the last `STEADY_MS` had no slow one. */
async function untilSteady(): Promise<{ servedMs: number; steadyMs: number }> {
  const firstMs = new Map(shards.map(({ name }) => [name, Infinity]));
  let steadyMs = performance.now();
  for (let at = calls.length; ; at++) {
    while (at >= calls.length) await setTimeout(POLL_MS);
    const { outcome, sentAtMs, endedAtMs } = await calls[at]!;
    if (outcome.kind === "acknowledged") {
      const shard = cluster.orders.shardOf(outcome.id);
      firstMs.set(shard, Math.min(firstMs.get(shard)!, endedAtMs));
    }
    if (outcome.kind !== "acknowledged" || endedAtMs - sentAtMs > SLOW_MS) {
      steadyMs = Math.max(steadyMs, endedAtMs);
    } else if (sentAtMs > steadyMs + STEADY_MS) {
      return { servedMs: Math.max(...firstMs.values()), steadyMs };
    }
  }
}

async function untilListening({ nodeId, nodes }: NodeStart): Promise<void> {
  for (;;) {
    const socket = connect(nodes[nodeId]!);
    const connected = await once(socket, "connect").catch(() => undefined);
    socket.destroy();
    if (connected) return;
    await setTimeout(POLL_MS);
  }
}

async function killAll(): Promise<Phases> {
  const listeningMs: number[] = [];
  const readyMs: number[] = [];
  const follow = async (child: ChildProcess): Promise<void> => {
    await once(child, "spawn");
    const [kind, start] = child.spawnargs.slice(-2);
    if (kind !== "node") return;
    child.on("message", (message) => message === "ready" && readyMs.push(performance.now()));
    await untilListening(JSON.parse(start!) as NodeStart);
    listeningMs.push(performance.now());
  };
  const observe = (event: unknown): void =>
    void follow((event as { process: ChildProcess }).process);
  subscribe("child_process", observe);
  let previousMs = performance.now();
  for (const id of cluster.nodeIds) cluster.kill(id);
  const { servedMs, steadyMs } = await untilSteady();
  // Killing a node that is still starting would increase its restart delay.
  while (!isHealthy(await cluster.status())) await setTimeout(100);
  unsubscribe("child_process", observe);
  const phaseUntil = (endMs: number): number => {
    const tookMs = Math.max(0, endMs - previousMs);
    previousMs += tookMs;
    return tookMs;
  };
  const majority = cluster.nodeIds.length >> 1;
  return {
    starting: phaseUntil(listeningMs[majority]!),
    replaying: phaseUntil(Math.min(readyMs[majority]!, servedMs)),
    electing: phaseUntil(servedMs),
    backlog: phaseUntil(steadyMs),
  };
}

await untilSteady();
process.on("message", () => void killAll().then((phases) => process.send!(phases)));
process.once("disconnect", () => {
  clearInterval(arrivals);
  void cluster.stop().then(() => process.exit());
});
process.send!("ready");
