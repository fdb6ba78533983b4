import { pause } from "@quorate/runtime";
import type { Broker } from "../broker.ts";
import { type LeaderLink, protocolOf } from "../client/leader-link.ts";
import { pack } from "../packing.ts";

/** Interval and timeout of a probe. */
const PROBE_MS = 1_000;
/** A node is down after this many consecutive probes without a response. */
const MAX_MISSES = 2;

/**
 * Probes the other voters until the signal aborts, and returns a function that tells whether a node
 * is down. Any node answers metadata requests, but only the leader's log knows who responds.
 */
export function watchLiveness(
  broker: Broker,
  link: LeaderLink,
  signal: AbortSignal,
): (node: string) => boolean {
  const { transport, clock, name } = link.options;
  // A follower of any version responds to this call at once, with `not-leader`.
  const request = pack(["topic", { name: "" }]);
  let misses = new Map<string, number>();
  const probe = async (node: string): Promise<[string, number]> => {
    try {
      await transport.request(node, protocolOf(name), request, { timeoutMs: PROBE_MS });
      return [node, 0];
    } catch {
      return [node, (misses.get(node) ?? 0) + 1];
    }
  };
  const isWatched = (node: string): boolean => node !== broker.nodeId && node !== broker.leader;
  void (async () => {
    while (!signal.aborted) {
      misses = new Map(await Promise.all(broker.raft.status().voters.filter(isWatched).map(probe)));
      await pause(clock, PROBE_MS, [signal]);
    }
  })();
  return (node) => isWatched(node) && (misses.get(node) ?? 0) >= MAX_MISSES;
}
