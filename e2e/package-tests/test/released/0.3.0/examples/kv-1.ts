import { connectKv, startKvNode } from "@quorate/kv";

const peers = ["127.0.0.1:7101", "127.0.0.1:7102", "127.0.0.1:7103"];
const nodes = await Promise.all(
  peers.map((listen, i) => startKvNode({ directory: `data/kv-${i}`, listen, peers })),
);
const kv = await connectKv({ nodes: peers, timeoutMs: 15_000 });

const outcome = await kv.put("order/1", "soup for two");
if (outcome.kind !== "committed") throw new Error(`write ${outcome.kind}: ${outcome.reason}`);

await nodes[0]?.stop(); // The other two nodes are still a majority.
console.log(await kv.getString("order/1")); // soup for two

await kv.stop();
for (const node of nodes) await node.stop();
