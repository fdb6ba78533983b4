import { ClusterError } from "@quorate/cluster";
import { pause, systemClock } from "@quorate/runtime";
import { isDeepStrictEqual } from "node:util";
import type { RunningCluster } from "../running-cluster.ts";
import { DISPATCH_LOCK } from "../deliveries.ts";
import { rankInMemory } from "../ranking.ts";

const TIMEOUT_MS = 60_000;
/** Default interval between polls, in ms. A status request itself takes a few milliseconds. */
const POLL_MS = 25;

/** Polls until `isReached` or for one minute, and returns the last value either way. */
export async function pollUntil<T>(
  read: () => Promise<T> | T,
  isReached: (value: T) => boolean,
  pollMs: number = POLL_MS,
): Promise<T> {
  const deadlineMs = systemClock.now() + TIMEOUT_MS;
  for (;;) {
    const value = await read();
    if (isReached(value) || systemClock.now() >= deadlineMs) return value;
    await pause(systemClock, pollMs, []);
  }
}

/** Polls until the value is defined. @throws {ClusterError} `not-ready` after one minute. */
export async function waitFor<T>(
  goal: string,
  read: () => Promise<T | undefined> | T | undefined,
  pollMs?: number,
): Promise<T> {
  const value = await pollUntil(read, (each) => each !== undefined, pollMs);
  if (value !== undefined) return value;
  throw new ClusterError(
    "not-ready",
    `timed out after ${TIMEOUT_MS / 1_000} s waiting until ${goal}`,
  );
}

/** The kill of a node, and the shards that it led. */
export interface LeaderKill {
  readonly atMs: number;
  readonly shards: readonly string[];
}

/** A request that a shard served. */
export interface Served {
  readonly shard: string;
  readonly sentAtMs: number;
  readonly endedAtMs: number;
}

/**
 * Returns the time from the kill until every shard that the node led had served a request sent
 * after the kill. Returns null if one of them never did.
 */
export function failoverMs({ atMs, shards }: LeaderKill, served: readonly Served[]): number | null {
  const firsts = shards.map((shard) =>
    served
      .filter((each) => each.shard === shard && each.sentAtMs >= atMs)
      .reduce((least, { endedAtMs }) => Math.min(least, endedAtMs), Infinity),
  );
  const tookMs = Math.max(atMs, ...firsts) - atMs;
  return Number.isFinite(tookMs) ? tookMs : null;
}

/** The effect of killing a service. The fields are set when the load balancer notices. */
export interface ServiceKill {
  /** The time until the gateway removed the service from rotation. Null if it restarted first. */
  tookMs: number | null;
  /** The number of attempts sent to the service in that time. */
  picks: number;
}

/** Kills a service, and records when the load balancer marks it unhealthy or ejects it. */
export function killService(
  cluster: Pick<RunningCluster, "services" | "onServiceChange" | "kill">,
  service: string,
): ServiceKill {
  const picks = (): number => cluster.services().find(({ id }) => id === service)?.picks ?? 0;
  const atMs = systemClock.now();
  const picksBefore = picks();
  const killed: ServiceKill = { tookMs: null, picks: 0 };
  const unsubscribe = cluster.onServiceChange(({ type, endpoint }) => {
    if (endpoint.id !== service || (type !== "unhealthy" && type !== "ejected")) return;
    unsubscribe();
    killed.tookMs = systemClock.now() - atMs;
    killed.picks = picks() - picksBefore;
  });
  cluster.kill(service);
  return killed;
}

/** A node that was replaced under load. */
export interface DrainedNode {
  readonly node: string;
  readonly tookMs: number;
}

export async function drainNode(
  cluster: Pick<RunningCluster, "replaceNode">,
  node: string,
): Promise<DrainedNode> {
  const startedAtMs = systemClock.now();
  await cluster.replaceNode(node);
  return { node, tookMs: systemClock.now() - startedAtMs };
}

/** The result of a ranking during which a worker was killed. */
export interface KilledRanker {
  readonly reviews: number;
  readonly merchants: number;
  readonly tookMs: number;
  /** Whether the ranking equals the one computed in a single process. */
  readonly isSame: boolean;
}

/** Short enough to observe a task before it finishes. */
const RANKING_POLL_MS = 2;

/** Runs a ranking, and kills a worker while it has a task. */
export async function rankWithKill(
  cluster: Pick<RunningCluster, "rank" | "reviews">,
): Promise<KilledRanker> {
  const startedAtMs = systemClock.now();
  const ranking = await cluster.rank();
  ranking.kill(await waitFor("a worker has a task", () => ranking.busy()[0], RANKING_POLL_MS));
  const merchants = await ranking.result;
  const tookMs = systemClock.now() - startedAtMs;
  const isSame = isDeepStrictEqual(merchants, await rankInMemory(cluster.reviews.all()));
  const reviews = merchants.reduce((sum, merchant) => sum + merchant.reviews, 0);
  return { reviews, merchants: merchants.length, tookMs, isSame };
}

/** The result of pausing the dispatcher that held the lock. */
export interface PausedDispatcher {
  /** The time from the pause until another dispatcher assigned a courier. */
  readonly takeoverMs: number;
  /** The outcome of the paused dispatcher's late write. It must be `stale-token`. */
  readonly lateWrite: string;
  /** Whether the new holder's token is higher, and its delivery was not overwritten. */
  readonly isFenced: boolean;
}

/**
 * Pauses the lock holder until another dispatcher has assigned a courier. Then resumes it, and
 * makes it dispatch the same order with its old token.
 *
 * @param place Places an order that needs a courier, and resolves with its ID.
 */
export async function pauseDispatcher(
  cluster: Pick<RunningCluster, "locks" | "pause" | "resume" | "deliveries" | "dispatchBlindly">,
  place: () => Promise<string>,
): Promise<PausedDispatcher> {
  const { holder, token } = await waitFor("a dispatcher holds the lock", async () => {
    const locks = await cluster.locks();
    return locks.find(({ name }) => name === DISPATCH_LOCK)?.holders[0];
  });
  const pausedAtMs = systemClock.now();
  cluster.pause(holder);
  try {
    const orderId = await place();
    const find = () => cluster.deliveries.find(orderId);
    const sent = await waitFor("another dispatcher sends a courier", find);
    const takeoverMs = systemClock.now() - pausedAtMs;
    const outcome = cluster.dispatchBlindly(holder, orderId);
    cluster.resume(holder);
    const lateWrite = await outcome;
    const isFenced = BigInt(sent.token) > BigInt(token) && isDeepStrictEqual(await find(), sent);
    return { takeoverMs, lateWrite, isFenced };
  } finally {
    cluster.resume(holder);
  }
}
