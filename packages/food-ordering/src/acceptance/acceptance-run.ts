import { canPause } from "@quorate/cluster/internal";
import { ClusterError } from "@quorate/cluster";
import { createHistogram } from "node:perf_hooks";
import { isAgreed, isCaughtUp, isHealthy } from "../cluster-checks.ts";
import { KvError } from "@quorate/kv";
import { systemClock } from "@quorate/runtime";
import { timeOrderedId } from "@quorate/runtime/internal";
import { randomUUID } from "node:crypto";
import { LIVE_PROCESS_ID, type RunningCluster } from "../running-cluster.ts";
import type { ClusterStatus } from "../status.ts";
import { Buyer } from "./buyer.ts";
import { type BookEntry, check, checkCounts, collected, count, countsOf } from "./check.ts";
import {
  drainNode,
  failoverMs,
  killService,
  pollUntil,
  type LeaderKill,
  pauseDispatcher,
  rankWithKill,
  type Served,
  type ServiceKill,
  waitFor,
} from "./faults.ts";
import { generateReviews } from "../load/order-generator.ts";
import { MerchantMover } from "./merchant-mover.ts";
import type { AcceptanceResult } from "./result.ts";
import { type Call, HttpCaller } from "../load/workload.ts";
import type { OrderRequest } from "../orders.ts";

/** An order with a unique reference. It is sent by PUT if it has an `id`, otherwise by POST. */
interface PlannedOrder {
  readonly request: BookEntry["request"];
  readonly id?: string;
}

/** One order in this many is delivered by a courier. */
const DELIVERY_EVERY = 20;
/** The number of orders that are reviewed, as input for the ranking. */
const MAX_REVIEWS = 1_000;
/**
 * One order in this many is a plain POST. It is not idempotent, so applying it twice would be
 * visible.
 */
const POST_EVERY = 4;

interface RunOptions {
  readonly callers: number;
  /** Whether the run may replace a node permanently. */
  readonly drains: boolean;
  readonly progress: (placed: number) => void;
}

/**
 * Places the orders while it injects faults, then checks the stored data against the responses.
 *
 * It replaces a node at the start, kills the node that leads the most shards at 1/4 and 3/4 of the
 * orders, an order service at 1/2, and the live pipeline at 5/8. Purchases and merchant moves run
 * concurrently.
 *
 * @throws {ClusterError} `not-ready` if the cluster does not recover.
 */
export async function acceptanceRun(
  cluster: RunningCluster,
  requests: readonly OrderRequest[],
  options: RunOptions,
): Promise<AcceptanceResult> {
  const { callers } = options;
  const { deliveries, dispatcherIds, orders } = cluster;
  const caller = new HttpCaller(cluster.url, callers, systemClock);
  const { live, shards } = await cluster.status();
  const isCounted = live !== undefined;
  const buyer = new Buyer(caller);
  const ending = new AbortController();
  const names = shards.map(({ name }) => name);
  const mover = names.length > 1 ? new MerchantMover(caller, cluster.merchants, names) : undefined;
  const others = Promise.all([buyer.run(ending.signal), mover?.run(ending.signal)]);
  others.catch(() => {}); // Awaited below, after the orders are placed.
  const placed = await placeWithKills(cluster, caller, requests, isCounted, options);
  ending.abort();
  await others;
  const { calls, leaders, services } = placed;
  const served = await servedBy(cluster, calls, leaders);

  // The ranking runs while the paused dispatcher's lease expires, to save time.
  const [pausedDispatcher, killedRanker] = await Promise.all([
    dispatcherIds.length > 1 && canPause()
      ? pauseDispatcher(cluster, () => placeDelivery(caller, requests[0]!))
      : null,
    review(calls, caller, callers).then(() => rankWithKill(cluster)),
  ]);
  const purchases = await buyer.check(orders);
  const merchants = (await mover?.check()) ?? null;
  await caller[Symbol.asyncDispose]();
  const undelivered = await pollUntil(
    () => (dispatcherIds.length > 0 ? deliveries.countWaiting() : 0),
    (waiting) => waiting === 0,
  );
  const status = await waitForStatus(
    cluster,
    "all replicas have applied the same index",
    isCaughtUp,
  );
  const [stored, listed] = await Promise.all([collected(orders.all()), collected(orders.listed())]);
  const sum = (field: "retries" | "ejections"): number =>
    cluster.services().reduce((total, service) => total + service[field], 0);
  return {
    ...summary(calls, placed.seconds),
    ...check(calls, { orders: stored, listed: new Set(listed) }),
    replicasAgree: isAgreed(status),
    pausedDispatcher,
    ...(!canPause() && { skipped: { pausedDispatcher: "Windows cannot pause a process" } }),
    undelivered,
    purchases,
    merchants,
    drainedNode: placed.drainedNode,
    killedRanker,
    live: isCounted ? await checkCounts(cluster, calls, 1, stored) : null,
    failoverMs: leaders.map((kill) => failoverMs(kill, served)),
    serviceKills: services.length,
    serviceFailoverMs: services.map(({ tookMs }) => tookMs),
    serviceFailoverPicks: services.map(({ picks }) => picks),
    retries: sum("retries"),
    ejections: sum("ejections"),
  };
}

type TimedEntry = BookEntry & Call;

/** Summarizes the outcomes and latencies of the calls. */
function summary(calls: readonly TimedEntry[], seconds: number) {
  const idempotent = calls.filter(({ isIdempotent }) => isIdempotent);
  const latenciesUs = createHistogram();
  for (const { outcome, sentAtMs, endedAtMs } of calls) {
    if (outcome.kind !== "acknowledged") continue;
    latenciesUs.record(Math.max(1, Math.round((endedAtMs - sentAtMs) * 1_000)));
  }
  return {
    orders: calls.length,
    acknowledged: count(calls, "acknowledged"),
    rejected: count(calls, "rejected"),
    unknown: count(calls, "unknown"),
    errors: count(calls, "failed"),
    idempotent: idempotent.length,
    idempotentErrors: idempotent.length - count(idempotent, "acknowledged"),
    putsPerSecond: count(calls, "acknowledged") / seconds,
    p50Ms: latenciesUs.percentile(50) / 1_000,
    p99Ms: latenciesUs.percentile(99) / 1_000,
  };
}

async function placeWithKills(
  cluster: RunningCluster,
  caller: HttpCaller,
  requests: readonly OrderRequest[],
  isCounted: boolean,
  { callers, drains, progress }: RunOptions,
) {
  const leaders: LeaderKill[] = [];
  const services: ServiceKill[] = [];
  const killLeader = ({ leader, shards }: ClusterStatus): void => {
    const led = shards.filter((shard) => shard.leader === leader).map(({ name }) => name);
    leaders.push({ atMs: systemClock.now(), shards: led });
    cluster.kill(leader!);
  };
  const killBusiest = (before: ClusterStatus): void => {
    const [busiest, second] = before.services.toSorted((a, b) => b.picks - a.picks);
    if (second) services.push(killService(cluster, busiest!.id));
  };
  const counted = async () => (await countsOf(cluster, 1))?.orders;
  const countedBefore = isCounted ? await waitFor("the counts can be read", counted) : 0;
  const killStreamer = async (): Promise<void> => {
    if (!isCounted) return;
    await waitFor("an order is counted", async () => {
      return ((await counted()) ?? 0) > countedBefore || undefined;
    });
    cluster.kill(LIVE_PROCESS_ID);
  };
  const kills = new Map([
    [Math.floor(requests.length / 4), killLeader],
    [Math.floor(requests.length / 2), killBusiest],
    [Math.floor((requests.length * 5) / 8), killStreamer],
    [Math.floor((requests.length * 3) / 4), killLeader],
  ]);
  const calls: TimedEntry[] = [];
  const startedAtMs = systemClock.now();
  const draining = drains
    ? drainNode(cluster, (await cluster.status()).leader ?? cluster.nodeIds[0]!)
    : null;
  draining?.catch(() => {}); // Awaited before the first kill.
  const waitForRecovery = async (): Promise<ClusterStatus> => {
    await draining;
    return waitForStatus(cluster, "all nodes and services are up", isHealthy);
  };
  await forEachConcurrently(
    withKills(waitForRecovery, planOrders(requests), callers, kills),
    callers,
    async (order) => {
      const call = await caller.place(order.request, order.id);
      calls.push({ request: order.request, isIdempotent: order.id !== undefined, ...call });
      progress(calls.length);
    },
  );
  const seconds = (systemClock.now() - startedAtMs) / 1_000;
  return { calls, leaders, services, seconds, drainedNode: await draining };
}

/** Gives each order a unique reference, by which the check finds it. */
function planOrders(requests: readonly OrderRequest[]): PlannedOrder[] {
  const run = randomUUID();
  return requests.map((request, at) => {
    const delivery = at % DELIVERY_EVERY === 0 && { delivery: true };
    const named = { ...request, ...delivery, reference: `${run}/${at}` };
    return at % POST_EVERY === 0 ? { request: named } : { request: named, id: timeOrderedId() };
  });
}

type Kill = (before: ClusterStatus) => void | Promise<void>;

/**
 * Yields the orders, and runs each kill before the order with its index, while requests are in
 * flight.
 */
async function* withKills(
  waitForRecovery: () => Promise<ClusterStatus>,
  orders: readonly PlannedOrder[],
  callers: number,
  kills: ReadonlyMap<number, Kill>,
): AsyncGenerator<PlannedOrder> {
  // One fault at a time: wait for recovery shortly before each kill. Kills are 1/8 of the orders
  // apart.
  const lead = Math.min(callers, Math.floor(orders.length / 8) - 1);
  let before: ClusterStatus | undefined;
  for (const [at, order] of orders.entries()) {
    if (kills.has(at + lead)) before = await waitForRecovery();
    if (before) await kills.get(at)?.(before);
    yield order;
  }
}

/** Processes the items with `callers` concurrent workers. */
async function forEachConcurrently<T>(
  items: AsyncIterator<T> | Iterator<T>,
  callers: number,
  work: (item: T) => Promise<void>,
): Promise<void> {
  const caller = async (): Promise<void> => {
    for (let next = await items.next(); !next.done; next = await items.next()) {
      await work(next.value);
    }
  };
  await Promise.all(Array.from({ length: callers }, caller));
}

function waitForStatus(
  cluster: RunningCluster,
  goal: string,
  isReached: (status: ClusterStatus) => boolean,
): Promise<ClusterStatus> {
  return waitFor(goal, async () => {
    const status = await cluster.status();
    return isReached(status) ? status : undefined;
  });
}

/**
 * Lists the requests that each shard served. Adds a read of all shards, because in a short run a
 * shard may have received no order since its leader was killed.
 */
async function servedBy(
  { orders }: RunningCluster,
  calls: readonly Call[],
  kills: readonly LeaderKill[],
): Promise<readonly Served[]> {
  const placed = calls.flatMap(({ outcome, ...times }) =>
    outcome.kind === "acknowledged" ? [{ ...times, shard: orders.shardOf(outcome.id) }] : [],
  );
  const sentAtMs = systemClock.now();
  try {
    await orders.ofMerchant("anyone", 1);
  } catch (error) {
    if (error instanceof KvError) return placed; // The result reports the shard that is down.
    throw error;
  }
  const endedAtMs = systemClock.now();
  const shards = new Set(kills.flatMap((kill) => kill.shards));
  return [...placed, ...[...shards].map((shard) => ({ shard, sentAtMs, endedAtMs }))];
}

/** Reviews the first acknowledged orders. */
async function review(calls: readonly Call[], caller: HttpCaller, callers: number): Promise<void> {
  const placed = calls.flatMap(({ outcome }) =>
    outcome.kind === "acknowledged" ? [outcome.id] : [],
  );
  const reviews = generateReviews("acceptance");
  await forEachConcurrently(placed.slice(0, MAX_REVIEWS).values(), callers, (id) =>
    caller.review(id, reviews.next().value),
  );
}

/** Places an order that needs a courier, and returns its ID. */
async function placeDelivery(caller: HttpCaller, request: OrderRequest): Promise<string> {
  const { outcome } = await caller.place({ ...request, delivery: true }, timeOrderedId());
  if (outcome.kind === "acknowledged") return outcome.id;
  throw new ClusterError("not-ready", `an order to deliver was not placed: ${outcome.reason}`);
}
