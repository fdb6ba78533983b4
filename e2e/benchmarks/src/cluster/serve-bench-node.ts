import type { ConsensusNode } from "@quorate/replication/driver";
import { createTcpTransport, type TcpTransport } from "@quorate/transport/tcp";
import { Counter } from "./counter.ts";
import { serveLeaderLoad } from "./leader-load.ts";
import type { NodeArguments } from "./process-cluster.ts";

/**
 * Runs one node of the cluster that is measured, in a process of its own: answers "bench/propose" when
 * the command is committed and applied, "bench/leader" with the leader's name, and "bench/applied" with
 * the index of what it has applied. It also generates the load of `loadLeaders`.
 */
export async function serveBenchNode(
  createNode: (
    options: { readonly voters: readonly string[]; readonly directory: string },
    parts: { readonly transport: TcpTransport; readonly machine: Counter },
  ) => ConsensusNode<Counter>,
): Promise<void> {
  const { nodeId, peers, directory, options } = JSON.parse(process.argv[2]!) as NodeArguments;
  const transport = createTcpTransport({
    nodeId,
    clusterId: "bench",
    listen: { port: peers[nodeId]!.port },
    peers,
  });
  await transport.start();
  const voters = Object.keys(peers);
  const node = createNode({ ...options, voters, directory }, { transport, machine: new Counter() });
  node.onFailure((error) => {
    console.error(error);
    process.exit(1);
  });
  transport.onRequest("bench/propose", async (_, command) => {
    const outcome = await node.propose(command);
    if (outcome.kind === "committed") return outcome.result;
    throw new Error(`${outcome.kind}: ${outcome.reason}`);
  });
  serveLeaderLoad(transport, () => [node]);
  transport.onRequest("bench/read", async () => {
    await node.read((machine) => machine.applied);
    return new Uint8Array(1);
  });
  transport.onRequest("bench/leader", () => new TextEncoder().encode(node.status().leader ?? ""));
  transport.onRequest("bench/applied", () =>
    new TextEncoder().encode(String(node.status().appliedIndex)),
  );
  await node.start();
  process.on("SIGTERM", () => void node.stop().then(() => process.exit(0)));
  process.send?.("ready");
}
