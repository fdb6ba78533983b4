// Writes `stored`: a leaderless store of three nodes with a cluster ID, and `other`, a store of one.
import { createLeaderlessClient, startLeaderlessNode } from "@quorate/leaderless-store";
import { createMemoryNetwork } from "@quorate/transport";
import { setTimeout } from "node:timers/promises";

for (const [value, nodes] of [["soup", ["n1", "n2", "n3"]], ["sample", ["other"]]]) {
  const network = createMemoryNetwork();
  const started = [];
  let client;
  for (const name of nodes) {
    const transport = network.transport(name);
    await transport.start();
    started.push(await startLeaderlessNode({ directory: `stored/${name}`, nodes }, { transport }));
    client = createLeaderlessClient({ nodes }, { transport });
  }
  await setTimeout(1_000);
  await client.put("cart", value, { copies: nodes.length });
  for (const node of started) await node.stop();
}
