import type { BenchOptions } from "@quorate/bench";
import { TransportError } from "@quorate/transport";
import type { ProcessCluster } from "../cluster/process-cluster.ts";

const KEYS = 10_000;
const VALUE_BYTES = 256;

/** Which node an operation on a key is sent to. */
export type Route = (key: number, names: readonly string[]) => string;

/** Routes each key to a fixed node, like a hashing client, so its Paxos promises stay valid. */
export const byKey: Route = (key, names) => names[key % names.length]!;

/** Routes at random, so two in three operations find that another node wrote the key last. */
export const anywhere: Route = (_, names) => names[Math.floor(Math.random() * names.length)]!;

/** Returns an operation that writes 256 bytes to one of 10,000 keys, picked at random. */
export function updates(cluster: ProcessCluster, route: Route): () => Promise<unknown> {
  const requests = requestsFor(VALUE_BYTES);
  return () => {
    const key = Math.floor(Math.random() * KEYS);
    return cluster.client.request(route(key, cluster.names), "bench/update", requests[key]!);
  };
}

/** Updates each key once on its `byKey` node, because a first update takes an extra round trip. */
export async function fill({ quick }: BenchOptions, cluster: ProcessCluster): Promise<void> {
  const keys = quick ? 100 : KEYS;
  const requests = requestsFor(VALUE_BYTES);
  let next = 0;
  const caller = async (): Promise<void> => {
    while (next < keys) {
      const key = next++;
      await cluster.client.request(byKey(key, cluster.names), "bench/update", requests[key]!);
    }
  };
  await Promise.all(Array.from({ length: 1_000 }, caller));
}

export function reads(cluster: ProcessCluster, route: Route): () => Promise<unknown> {
  const requests = requestsFor(0);
  return () => {
    const key = Math.floor(Math.random() * KEYS);
    return cluster.client.request(route(key, cluster.names), "bench/get", requests[key]!);
  };
}

const KILL_AFTER_MS = 1_000;
const WATCH_MS = 2_000;
const CALLERS = 200;

/**
 * Kills `victim`, if given, under load. Returns the longest time in which no caller got a response,
 * in ms. Only the victim's keys are rerouted to other nodes.
 */
export async function longestGapMs(
  { quick }: BenchOptions,
  cluster: ProcessCluster,
  victim?: string,
): Promise<number> {
  const killAfterMs = quick ? 50 : KILL_AFTER_MS;
  const watchMs = quick ? 200 : WATCH_MS;
  let left = cluster.names;
  const requests = requestsFor(VALUE_BYTES);
  let lastMs = performance.now();
  let longestMs = 0;
  let isWatched = false;
  const endMs = lastMs + killAfterMs + watchMs;
  const caller = async (): Promise<void> => {
    while (performance.now() < endMs) {
      const key = Math.floor(Math.random() * KEYS);
      const home = byKey(key, cluster.names);
      const name = left.includes(home) ? home : byKey(key, left);
      try {
        await cluster.client.request(name, "bench/update", requests[key]!);
      } catch (error) {
        if (!(error instanceof TransportError)) throw error;
        left = left.filter((each) => each !== name); // use the other nodes from now on
        continue;
      }
      const nowMs = performance.now();
      if (isWatched) longestMs = Math.max(longestMs, nowMs - lastMs);
      lastMs = nowMs;
    }
  };
  const callers = Array.from({ length: CALLERS }, caller);
  await pause(killAfterMs);
  isWatched = true;
  if (victim) cluster.kill(victim);
  await Promise.all(callers);
  return longestMs;
}

function requestsFor(valueBytes: number): readonly Uint8Array[] {
  return Array.from({ length: KEYS }, (_, number) => {
    const key = Buffer.from(`order/${number}`, "latin1");
    const value = Buffer.alloc(valueBytes, 120);
    return new Uint8Array(Buffer.concat([Buffer.of(key.length), key, value]));
  });
}

function pause(ms: number): Promise<void> {
  return new Promise((resolve) => setTimeout(resolve, ms));
}
