import { defineBench, measured, percentile, type Sample } from "@quorate/bench";
import { EtcdCluster } from "../cluster/etcd-cluster.ts";
import { findLeader, RaftCluster } from "../cluster/raft-cluster.ts";

const COMMAND = new Uint8Array(256).fill(120);
/** The default in both Quorate and etcd. */
const ELECTION_TIMEOUT_MS = 1_000;
const KILLS = 5;
const TRY_EVERY_MS = 10;

/** The operations that the Quorate and etcd clusters have in common. */
interface Cluster {
  readonly names: readonly string[];
  findLeader(): Promise<string>;
  kill(node: string): void;
  startNode(node: string): Promise<void> | void;
  /** Commits a command by way of `node`, or rejects. */
  put(node: string): Promise<unknown>;
}

/** Measures the time from killing the leader's process to the first commit by another node. */
export default defineBench(async (options) => {
  const raft = await RaftCluster.start(options);
  const etcd = await EtcdCluster.start(options);
  const kills = options.quick ? 1 : KILLS;
  try {
    const row = await measured(options, {
      case: "failover, election timeout 1,000 ms",
      unit: "ms",
      ours: () => failovers(asCluster(raft), kills),
      ...(etcd && { peers: { "etcd, 3 nodes": () => failovers(etcd, kills) } }),
      goal: ({ ours }) => {
        const goal = 2 * ELECTION_TIMEOUT_MS;
        return { goal, met: ours <= goal };
      },
    });
    return [row];
  } finally {
    await etcd?.stop();
    await raft.stop();
  }
});

function asCluster(raft: RaftCluster): Cluster {
  const { nodes } = raft;
  return {
    names: nodes.names,
    findLeader: () => findLeader(nodes),
    kill: (node) => nodes.kill(node),
    startNode: (node) => nodes.startNode(node),
    put: (node) => raft.propose(COMMAND, node),
  };
}

async function failovers(cluster: Cluster, kills: number): Promise<Sample> {
  const tookMs: number[] = [];
  for (let kill = 0; kill < kills; kill++) tookMs.push(await failover(cluster));
  const p50Ms = percentile(tookMs, 50);
  return { value: p50Ms, p50Ms, p99Ms: percentile(tookMs, 99) };
}

async function failover(cluster: Cluster): Promise<number> {
  const leader = await cluster.findLeader();
  const others = cluster.names.filter((name) => name !== leader);
  const killedMs = performance.now();
  cluster.kill(leader);
  await new Promise<void>((resolve) => {
    // Attempts overlap, because one may wait for the dead leader until it times out.
    const timer = setInterval(() => {
      for (const node of others) void cluster.put(node).then(committed, () => {});
    }, TRY_EVERY_MS);
    const committed = (): void => {
      clearInterval(timer);
      resolve();
    };
  });
  const tookMs = performance.now() - killedMs;
  await cluster.startNode(leader);
  return tookMs;
}
