import { defineBench, isSelected, measured, type Row, type Run } from "@quorate/bench";
import { loadSeconds } from "../cluster/closed-loop.ts";
import { provideGoPrograms } from "../cluster/go-programs.ts";
import { GO_LIBRARIES, GO_RAFT_PROGRAMS, GoRaftCluster } from "../cluster/go-raft-cluster.ts";
import { RaftCluster } from "../cluster/raft-cluster.ts";

const PAXOS_NODE = new URL("../paxos/log-node-process.ts", import.meta.url);
const ZAB_NODE = new URL("../zab/node-process.ts", import.meta.url);
const BOUND_NODE = new URL("bound/node-process.ts", import.meta.url);
const SECONDS = 2;
/** Each goal is a multiple of the faster Go library's rate. */
const CASES = [
  { callers: 1, goalRatio: 2 },
  { callers: 16, goalRatio: 2 },
  { callers: 64, goalRatio: 2 },
  { callers: 1_000, goalRatio: 2.5 },
].map((each) => ({
  ...each,
  name: `commits inside the leader, ${each.callers.toLocaleString("en-US")} outstanding`,
}));

type Cluster = RaftCluster | GoRaftCluster;

/**
 * Compares consensus libraries: three processes each, with synced logs, 256-byte commands and a
 * counter as the state machine. The leader's process generates the load. The limit is the rate of
 * a minimal log in Node.js.
 */
export default defineBench(async (options) => {
  if (!isSelected(options, ...CASES.map(({ name }) => name))) return [];
  const hasGo = await provideGoPrograms(options, GO_RAFT_PROGRAMS);
  const run = (cluster: Cluster, callersPerGroup: number): Run => {
    return () => cluster.load({ callersPerGroup, seconds: loadSeconds(options, SECONDS) });
  };
  const raft = await RaftCluster.start(options);
  const paxos = await RaftCluster.start(options, PAXOS_NODE);
  const zab = await RaftCluster.start(options, ZAB_NODE);
  const bound = await RaftCluster.start(options, BOUND_NODE);
  const libraries = new Map<string, Cluster>();
  try {
    for (const library of hasGo ? GO_LIBRARIES : []) {
      libraries.set(library, await GoRaftCluster.start(options, library));
    }
    // The JIT needs several seconds for the code that runs once per batch.
    for (const cluster of [raft, paxos, zab, bound]) {
      for (const callers of [1_000, 16, 1]) await run(cluster, callers)();
    }
    const rows: (Row | undefined)[] = [];
    for (const { name, callers, goalRatio } of CASES) {
      const row = await measured<string>(options, {
        case: name,
        unit: "commits/s",
        ours: run(raft, callers),
        peers: {
          ...Object.fromEntries(
            [...libraries].map(([library, cluster]) => [library, run(cluster, callers)]),
          ),
          "Quorate's Paxos": run(paxos, callers),
          "Quorate's Zab": run(zab, callers),
        },
        limit: async () => (await run(bound, callers)()).value,
        ...(hasGo && {
          goal: ({ ours, peers }) => {
            const goal = goalRatio * Math.max(...GO_LIBRARIES.map((library) => peers[library]!));
            return { goal, met: ours >= goal };
          },
        }),
      });
      rows.push(row);
    }
    return rows;
  } finally {
    await Promise.all(
      [raft, paxos, zab, bound, ...libraries.values()].map((cluster) => cluster.stop()),
    );
  }
});
