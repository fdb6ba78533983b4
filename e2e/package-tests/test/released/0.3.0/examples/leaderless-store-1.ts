import { mkdtempSync, rmSync } from "node:fs";
import { startLeaderlessNode } from "@quorate/leaderless-store";

const root = mkdtempSync("carts-");
const peers = ["127.0.0.1:7401", "127.0.0.1:7402", "127.0.0.1:7403"];
const start = (listen: string, at: number) =>
  startLeaderlessNode({ directory: `${root}/${at}`, listen, peers });
const nodes = await Promise.all(peers.map(start)); // in production, one per machine

const [ada, ben] = [nodes[0]!.client, nodes[1]!.client];
await Promise.all([ada.put("cart/7", "soup"), ben.put("cart/7", "tea")]);

const { values, context } = await ada.get("cart/7", { copies: 3 });
console.log(values.map(String)); // both: [ 'soup', 'tea' ], in any order
await ada.put("cart/7", values.map(String).join(", "), { context }); // replaces both
console.log((await ben.get("cart/7")).values.map(String)); // [ 'soup, tea' ]

for (const node of nodes) await node.stop();
rmSync(root, { recursive: true });
