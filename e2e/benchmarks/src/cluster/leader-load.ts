import type { Sample } from "@quorate/bench";
import type { ConsensusNode } from "@quorate/replication/driver";
import type { TcpTransport } from "@quorate/transport/tcp";
import { closedLoop, type LoopResult } from "./closed-loop.ts";
import type { Counter } from "./counter.ts";

const COMMAND = new Uint8Array(256).fill(120);

/** A closed-loop load that a process generates itself, on each group that it leads. */
export interface LeaderLoad {
  readonly callersPerGroup: number;
  readonly seconds: number;
}

/** Runs the loads that `loadLeaders` asks for. */
export function serveLeaderLoad(
  transport: TcpTransport,
  ledGroups: () => readonly Pick<ConsensusNode<Counter>, "propose">[],
): void {
  transport.onRequest("bench/load", async (_, request) => {
    const { callersPerGroup, seconds } = JSON.parse(
      new TextDecoder().decode(request),
    ) as LeaderLoad;
    const groups = ledGroups();
    const result = await closedLoop(groups.length * callersPerGroup, seconds, async (caller) => {
      const outcome = await groups[caller % groups.length]!.propose(COMMAND);
      if (outcome.kind !== "committed") throw new Error(`${outcome.kind}: ${outcome.reason}`);
    });
    return new TextEncoder().encode(JSON.stringify(result));
  });
}

/** Returns the total commits per second of `leaders`, and the latencies of the slowest. */
export async function loadLeaders(
  client: TcpTransport,
  leaders: readonly string[],
  load: LeaderLoad,
): Promise<Sample> {
  const request = new TextEncoder().encode(JSON.stringify(load));
  const results = await Promise.all(
    leaders.map(async (leader) => {
      const response = await client.request(leader, "bench/load", request);
      return JSON.parse(new TextDecoder().decode(response)) as LoopResult;
    }),
  );
  return {
    value: results.reduce((sum, { perSecond }) => sum + perSecond, 0),
    p50Ms: Math.max(...results.map(({ p50Ms }) => p50Ms)),
    p99Ms: Math.max(...results.map(({ p99Ms }) => p99Ms)),
  };
}
