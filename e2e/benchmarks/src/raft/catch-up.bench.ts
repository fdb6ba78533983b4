import { type BenchOptions, defineBench, measured, type Sample } from "@quorate/bench";
import type { TcpTransport } from "@quorate/transport/tcp";
import { RaftCluster } from "../cluster/raft-cluster.ts";

const COMMAND = new Uint8Array(256).fill(120);
const OUTSTANDING = 1_000;
const LEAST_PER_SECOND = 200_000;
/** A snapshot threshold high enough that the missed entries stay in the leader's log. */
const LARGE_LOG = { snapshotAfterBytes: 1024 ** 3 };

/** Measures how fast a killed follower catches up on many missed entries after it restarts. */
export default defineBench(async (options) => {
  const missed = options.quick ? 2_000 : 1_000_000;
  const row = await measured(options, {
    case: `catch-up of a follower, ${missed.toLocaleString("en-US")} entries behind`,
    unit: "entries/s",
    ours: () => catchUp(options, missed),
    goal: ({ ours }) => ({ goal: LEAST_PER_SECOND, met: ours >= LEAST_PER_SECOND }),
  });
  return [row];
});

async function catchUp(options: BenchOptions, missed: number): Promise<Sample> {
  const raft = await RaftCluster.start(options, undefined, LARGE_LOG);
  const { nodes, leader } = raft;
  const client = nodes.createClient("observer");
  try {
    const follower = nodes.names.find((name) => name !== leader)!;
    nodes.kill(follower);
    await commit(raft, missed);
    const end = await appliedIndex(raft.client, leader);
    await nodes.startNode(follower);
    const startedMs = performance.now();
    await client.start();
    while ((await appliedIndex(client, follower)) < end) {
      await new Promise((resolve) => setTimeout(resolve, 10));
    }
    return { value: missed / ((performance.now() - startedMs) / 1_000) };
  } finally {
    await client.stop();
    await raft.stop();
  }
}

async function commit(raft: RaftCluster, commands: number): Promise<void> {
  let left = commands;
  const caller = async (): Promise<void> => {
    while (left-- > 0) await raft.propose(COMMAND);
  };
  await Promise.all(Array.from({ length: OUTSTANDING }, caller));
}

async function appliedIndex(client: TcpTransport, node: string): Promise<number> {
  const answer = await client.request(node, "bench/applied", new Uint8Array(0));
  return Number(new TextDecoder().decode(answer));
}
