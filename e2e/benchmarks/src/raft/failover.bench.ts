import { setTimeout as sleep } from "node:timers/promises";
import {
  type Case,
  defineBench,
  isSelected,
  measured,
  percentile,
  type Run,
  type Sample,
} from "@quorate/bench";
import { createKvClient, type KvClient } from "@quorate/kv";
import { EtcdCluster } from "../cluster/etcd-cluster.ts";
import { ProcessCluster } from "../cluster/process-cluster.ts";
import { findLeader, RaftCluster } from "../cluster/raft-cluster.ts";

const PAXOS_NODE = new URL("../paxos/log-node-process.ts", import.meta.url);
const KV_NODE = new URL("../cluster/kv-node-process.ts", import.meta.url);
const COMMAND = new Uint8Array(256).fill(120);
/** Failures per run. Random election timeouts make the time after a freeze vary widely. */
const FAILURES: Readonly<Record<Failure, number>> = { SIGKILL: 5, SIGSTOP: 11 };
/** The default of Quorate and of etcd. */
const HEARTBEAT_MS = 100;
const TRY_EVERY_MS = 10;
const ETCD = "etcd, 3 nodes";
const CASES = {
  killed: "failover after the leader's process is killed",
  frozen: "failover after the leader's process is frozen",
};

type Failure = "SIGKILL" | "SIGSTOP";

/** The operations that the Quorate and etcd clusters have in common. */
interface Cluster {
  readonly names: readonly string[];
  findLeader(): Promise<string>;
  kill(node: string, signal: NodeJS.Signals): void;
  startNode(node: string): Promise<void> | void;
  /** Commits a command by way of `node`, or rejects. */
  put(node: string): Promise<unknown>;
}

/**
 * Measures the time from the failure of the leader's process to the first commit by another node.
 * All clusters have their default election timeout of 1,000 ms.
 */
export default defineBench(async (options) => {
  if (!isSelected(options, ...Object.values(CASES))) return [];
  const raft = await RaftCluster.start(options);
  const paxos = await RaftCluster.start(options, PAXOS_NODE);
  const store = await ProcessCluster.start(options, KV_NODE);
  const kv = createKvClient({ nodes: store.names }, { transport: store.client });
  const etcd = await EtcdCluster.start(options);
  const countOf = (failure: Failure): number => (options.quick ? 1 : FAILURES[failure]);
  const peersFor = (failure: Failure): Record<string, Run> => ({
    "Quorate's Paxos": () => failovers(asCluster(paxos), failure, countOf(failure)),
    ...(etcd && { [ETCD]: () => failovers(etcd, failure, countOf(failure)) }),
  });
  try {
    return [
      await measured<string>(options, {
        case: CASES.killed,
        unit: "ms",
        ours: () => failovers(asCluster(raft), "SIGKILL", countOf("SIGKILL")),
        peers: {
          "one put of Quorate's kv client": () => clientFailovers(store, kv, countOf("SIGKILL")),
          ...peersFor("SIGKILL"),
        },
        ...(etcd && { goal: timesEtcd(0.1) }),
      }),
      await measured<string>(options, {
        case: CASES.frozen,
        unit: "ms",
        ours: () => failovers(asCluster(raft), "SIGSTOP", countOf("SIGSTOP")),
        peers: peersFor("SIGSTOP"),
        ...(etcd && { goal: timesEtcd(0.85) }),
      }),
    ];
  } finally {
    await kv.stop();
    await Promise.all([etcd?.stop(), raft.stop(), paxos.stop(), store.stop()]);
  }
});

function timesEtcd(ratio: number): NonNullable<Case<string>["goal"]> {
  return ({ ours, peers }) => {
    const goal = ratio * peers[ETCD]!;
    return { goal, met: ours <= goal };
  };
}

function asCluster(log: RaftCluster): Cluster {
  const { nodes } = log;
  return {
    names: nodes.names,
    findLeader: () => findLeader(nodes),
    kill: (node, signal) => nodes.kill(node, signal),
    startNode: (node) => nodes.startNode(node),
    put: (node) => log.propose(COMMAND, node),
  };
}

function failovers(cluster: Cluster, failure: Failure, count: number): Promise<Sample> {
  return medianOf(count, async () => {
    await cluster.findLeader();
    // The nodes come to agree on a leader at a heartbeat. Fail at a random point between later ones.
    await sleep(HEARTBEAT_MS * (2 + Math.random()));
    const leader = await cluster.findLeader();
    const others = cluster.names.filter((name) => name !== leader);
    const failedMs = performance.now();
    cluster.kill(leader, failure);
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
    const tookMs = performance.now() - failedMs;
    if (failure === "SIGKILL") await cluster.startNode(leader);
    else cluster.kill(leader, "SIGCONT");
    return tookMs;
  });
}

/** Times one call, including the client's own retries and its search for the new leader. */
function clientFailovers(store: ProcessCluster, kv: KvClient, count: number): Promise<Sample> {
  const put = async (): Promise<void> => {
    const { kind } = await kv.put("key", COMMAND);
    if (kind !== "committed") throw new Error(`a put was ${kind}`);
  };
  return medianOf(count, async () => {
    const leader = await findLeader(store);
    await put();
    const failedMs = performance.now();
    store.kill(leader);
    await put();
    const tookMs = performance.now() - failedMs;
    await store.startNode(leader);
    return tookMs;
  });
}

async function medianOf(count: number, measureMs: () => Promise<number>): Promise<Sample> {
  const tookMs: number[] = [];
  while (tookMs.length < count) tookMs.push(await measureMs());
  const p50Ms = percentile(tookMs, 50);
  return { value: p50Ms, p50Ms, p99Ms: percentile(tookMs, 99) };
}
