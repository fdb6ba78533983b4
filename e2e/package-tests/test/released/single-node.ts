import { ConnectedNodes, KnownNodes, startNode } from "@quorate/cluster/nodes/internal";
import { createLeaderlessClient } from "@quorate/leaderless-store";
import { connectMessageQueue } from "@quorate/message-queue";
import { createMemoryNetwork } from "@quorate/transport";

const PARTS = { shards: ["stock"], queue: true, files: true, leaderless: ["carts"] };

/** Starts a cluster of one node in this process, with every kind of data that a backup holds. */
export async function startSingleNode(directory: string, { bootstrap }: { bootstrap: boolean }) {
  const transport = createMemoryNetwork().transport("n1");
  await transport.start();
  // The memory network does not use the address.
  const nodes = { n1: { host: "127.0.0.1", port: 0 } };
  const known = new KnownNodes(transport, nodes);
  const node = await startNode(
    { nodeId: "n1", clusterId: "shop", directory, nodes, voters: ["n1"], bootstrap, ...PARTS },
    known,
  );
  const cluster = new ConnectedNodes({ processes: [] }, known, PARTS);
  return {
    cluster,
    stock: cluster.stores.get("stock"),
    queue: connectMessageQueue({ nodes: ["n1"] }, { transport }),
    carts: createLeaderlessClient({ nodes: ["n1"], name: "carts" }, { transport }),
    async [Symbol.asyncDispose]() {
      await cluster.disconnect();
      await node.stop();
    },
  };
}
