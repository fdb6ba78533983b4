import { ClusterError } from "@quorate/cluster";
import { pause, systemClock } from "@quorate/runtime";
import { isDeepStrictEqual } from "node:util";
import type { RunningCluster } from "../running-cluster.ts";
import { DISPATCH_LOCK } from "../deliveries.ts";
import { rankInMemory } from "../ranking.ts";

const TIMEOUT_MS = 60_000;
/** A look at the whole status takes a few milliseconds itself. */
const POLL_MS = 25;

/** Looks until it sees what is waited for, for a minute at most; resolves with what it saw last. */
export async function lastSeen<T>(
  look: () => Promise<T> | T,
  isReached: (seen: T) => boolean,
  pollMs: number = POLL_MS,
): Promise<T> {
  const deadlineMs = systemClock.now() + TIMEOUT_MS;
  for (;;) {
    const seen = await look();
    if (isReached(seen) || systemClock.now() >= deadlineMs) return seen;
    await pause(systemClock, pollMs, []);
  }
}

/** Looks until there is something to be seen. @throws {ClusterError} `not-ready` after a minute. */
export async function until<T>(
  goal: string,
  look: () => Promise<T | undefined> | T | undefined,
  pollMs?: number,
): Promise<T> {
  const seen = await lastSeen(look, (each) => each !== undefined, pollMs);
  if (seen !== undefined) return seen;
  throw new ClusterError("not-ready", `after ${TIMEOUT_MS / 1_000} s it is not so that ${goal}`);
}

/** The node that led these shards was killed. */
export interface LeaderKill {
  readonly atMs: number;
  readonly shards: readonly string[];
}

/** A shard did what it was asked. */
export interface Served {
  readonly shard: string;
  readonly sentAtMs: number;
  readonly endedAtMs: number;
}

/**
 * How long the callers had no leader: from the kill until every shard that the node led had done something that it was
 * asked after it. Null when one never did.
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

/** A service that was killed. */
export interface ServiceKill {
  /** Until the gateway had it out of its rotation; null when it was back before that. */
  tookMs: number | null;
  /** How many attempts went there in that time. */
  picks: number;
}

/** SIGKILL for a service: it is told in the result when the balancer notices, by its checks or as an outlier. */
export function killService(
  cluster: Pick<RunningCluster, "services" | "onServiceChange" | "kill">,
  service: string,
): ServiceKill {
  const picks = (): number => cluster.services().find(({ id }) => id === service)?.picks ?? 0;
  const [atMs, picksBefore] = [systemClock.now(), picks()];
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

/** A node that handed all it had to a new one while orders came. */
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

/** What became of a ranking one of whose workers was killed in the middle. */
export interface KilledRanker {
  readonly reviews: number;
  readonly merchants: number;
  readonly tookMs: number;
  /** Whether it is what the same reviews come to in one process, to the last digit. */
  readonly isSame: boolean;
}

/** Often enough to see a task before it is done. */
const RANKING_POLL_MS = 2;

/** Ranks the merchants on workers, of which one is killed at its work. */
export async function rankWithKill(
  cluster: Pick<RunningCluster, "rank" | "reviews">,
): Promise<KilledRanker> {
  const startedAtMs = systemClock.now();
  const ranking = await cluster.rank();
  ranking.kill(await until("a worker has a task", () => ranking.busy()[0], RANKING_POLL_MS));
  const merchants = await ranking.result;
  const tookMs = systemClock.now() - startedAtMs;
  const isSame = isDeepStrictEqual(merchants, await rankInMemory(cluster.reviews.all()));
  const reviews = merchants.reduce((sum, merchant) => sum + merchant.reviews, 0);
  return { reviews, merchants: merchants.length, tookMs, isSame };
}

/** What became of a dispatcher that slept while it held the lock. */
export interface PausedDispatcher {
  /** From its pause until another one had sent a courier. */
  readonly takeoverMs: number;
  /** What the orders said to its late write: `stale-token`. */
  readonly lateWrite: string;
  /** Whether the other one's token is the greater one, and the courier is still the one that it sent. */
  readonly isFenced: boolean;
}

/**
 * Pauses the dispatcher that holds the lock until its lease is over and another one has sent a courier; then
 * it goes on, and sends one too, under the token that it had.
 *
 * @param place places an order that waits for a courier, and resolves with its id
 */
export async function pauseDispatcher(
  cluster: Pick<RunningCluster, "locks" | "pause" | "resume" | "deliveries" | "dispatchBlindly">,
  place: () => Promise<string>,
): Promise<PausedDispatcher> {
  const { holder, token } = await until("a dispatcher holds the lock", async () => {
    const locks = await cluster.locks();
    return locks.find(({ name }) => name === DISPATCH_LOCK)?.holders[0];
  });
  const pausedAtMs = systemClock.now();
  cluster.pause(holder);
  try {
    const orderId = await place();
    const find = () => cluster.deliveries.find(orderId);
    const sent = await until("another dispatcher sends a courier", find);
    const takeoverMs = systemClock.now() - pausedAtMs;
    const answer = cluster.dispatchBlindly(holder, orderId);
    cluster.resume(holder);
    const lateWrite = await answer;
    const isFenced = BigInt(sent.token) > BigInt(token) && isDeepStrictEqual(await find(), sent);
    return { takeoverMs, lateWrite, isFenced };
  } finally {
    cluster.resume(holder);
  }
}
