import {
  type BenchOptions,
  defineBench,
  isSelected,
  measured,
  type Row,
  type Run,
} from "@quorate/bench";
import { closedLoop, loadSeconds, type LoopResult } from "../cluster/closed-loop.ts";
import { commitLimitMs } from "./commit-limit.ts";
import { EtcdCluster } from "../cluster/etcd-cluster.ts";
import { RaftCluster } from "../cluster/raft-cluster.ts";

const SECONDS = 3;
const MANY = 1_000;
const COMMAND = new Uint8Array(256).fill(120);
const PEER = "etcd, 3 nodes";
const CASES = {
  latency: "commit, 1 outstanding",
  throughput: "commits, 1,000 outstanding",
  reads: "linearizable reads, 1,000 outstanding",
  leasedReads: "the same with readLeases",
};

/** Three processes and their load on this machine, fdatasync on, 256-byte commands. */
export default defineBench(async (options) => {
  if (!isSelected(options, ...Object.values(CASES))) return [];
  const raft = await RaftCluster.start(options);
  const leasing = await RaftCluster.start(options, undefined, { readLeases: true });
  const etcd = await EtcdCluster.start(options);
  try {
    // Warm up the JIT and allocate the files.
    await closedLoop(MANY, loadSeconds(options, 1), () => raft.propose(COMMAND));
    await closedLoop(MANY, loadSeconds(options, 1), () => leasing.read());
    await etcd?.measure(MANY, loadSeconds(options, 1));
    return [
      await latency(options, raft, etcd),
      await throughput(options, raft, etcd),
      await reads(options, CASES.reads, raft, etcd),
      await reads(options, CASES.leasedReads, leasing, etcd),
    ];
  } finally {
    await etcd?.stop();
    await leasing.stop();
    await raft.stop();
  }
});

function latency(
  options: BenchOptions,
  raft: RaftCluster,
  etcd?: EtcdCluster,
): Promise<Row | undefined> {
  return measured<string>(options, {
    case: CASES.latency,
    unit: "ms",
    ours: async () =>
      asLatency(await closedLoop(1, loadSeconds(options, SECONDS), () => raft.propose(COMMAND))),
    limit: () => commitLimitMs(options, raft),
    peers: peer(etcd, async (cluster) =>
      asLatency(await cluster.measure(1, loadSeconds(options, SECONDS))),
    ),
    ...(etcd && {
      goal: ({ ours, peers }) => {
        const goal = 0.7 * peers[PEER]!;
        return { goal, met: ours <= goal };
      },
    }),
  });
}

function throughput(
  options: BenchOptions,
  raft: RaftCluster,
  etcd?: EtcdCluster,
): Promise<Row | undefined> {
  return measured<string>(options, {
    case: CASES.throughput,
    unit: "commits/s",
    ours: async () =>
      asRate(await closedLoop(MANY, loadSeconds(options, SECONDS), () => raft.propose(COMMAND))),
    peers: peer(etcd, async (cluster) =>
      asRate(await cluster.measure(MANY, loadSeconds(options, SECONDS))),
    ),
    goal: ({ ours, peers }) => {
      const goal = Math.max(70_000, 6 * (peers[PEER] ?? 0));
      return { goal, met: ours >= goal };
    },
  });
}

function reads(
  options: BenchOptions,
  name: string,
  raft: RaftCluster,
  etcd?: EtcdCluster,
): Promise<Row | undefined> {
  return measured<string>(options, {
    case: name,
    unit: "reads/s",
    ours: async () =>
      asRate(await closedLoop(MANY, loadSeconds(options, SECONDS), () => raft.read())),
    peers: peer(etcd, async (cluster) =>
      asRate(await cluster.measure(MANY, loadSeconds(options, SECONDS), true)),
    ),
    ...(etcd && {
      goal: ({ ours, peers }) => {
        const goal = 5 * peers[PEER]!;
        return { goal, met: ours >= goal };
      },
    }),
  });
}

function peer(
  etcd: EtcdCluster | undefined,
  run: (etcd: EtcdCluster) => ReturnType<Run>,
): Record<string, Run> {
  return etcd ? { [PEER]: () => run(etcd) } : {};
}

function asLatency({ p50Ms, p99Ms }: LoopResult): { value: number; p50Ms: number; p99Ms: number } {
  return { value: p50Ms, p50Ms, p99Ms };
}

function asRate({ perSecond, p50Ms, p99Ms }: LoopResult): {
  value: number;
  p50Ms: number;
  p99Ms: number;
} {
  return { value: perSecond, p50Ms, p99Ms };
}
