import { defineBench, isSelected, measured, type Row, type Run } from "@quorate/bench";
import { loadSeconds } from "../cluster/closed-loop.ts";
import { provideGoPrograms } from "../cluster/go-programs.ts";
import { GO_LIBRARIES, GO_RAFT_PROGRAMS, GoRaftCluster } from "../cluster/go-raft-cluster.ts";
import { RaftCluster } from "../cluster/raft-cluster.ts";

const PAXOS_NODE = new URL("../paxos/log-node-process.ts", import.meta.url);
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
 * counter as the state machine. The leader's process generates the load.
 */
export default defineBench(async (options) => {
  if (!isSelected(options, ...CASES.map(({ name }) => name))) return [];
  const hasGo = await provideGoPrograms(options, GO_RAFT_PROGRAMS);
  const run = (cluster: Cluster, callersPerGroup: number): Run => {
    return () => cluster.load({ callersPerGroup, seconds: loadSeconds(options, SECONDS) });
  };
  const raft = await RaftCluster.start(options);
  const others = new Map<string, Cluster>();
  try {
    for (const library of hasGo ? GO_LIBRARIES : []) {
      others.set(library, await GoRaftCluster.start(options, library));
    }
    others.set("Quorate's Paxos", await RaftCluster.start(options, PAXOS_NODE));
    // Warm up the JIT and allocate the files. Small batches call each function most often.
    for (const cluster of [raft, ...others.values()]) await run(cluster, 16)();
    const rows: (Row | undefined)[] = [];
    for (const { name, callers, goalRatio } of CASES) {
      const row = await measured<string>(options, {
        case: name,
        unit: "commits/s",
        ours: run(raft, callers),
        peers: Object.fromEntries(
          [...others].map(([peer, cluster]) => [peer, run(cluster, callers)]),
        ),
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
    await Promise.all([raft, ...others.values()].map((cluster) => cluster.stop()));
  }
});
