import { mkdtempSync, rmSync } from "node:fs";
import { createLeaderlessClient, startLeaderlessNode } from "@quorate/leaderless-store";
import { createMemoryNetwork } from "@quorate/transport"; // use TCP across machines

const nodes = ["n1", "n2", "n3"];
const network = createMemoryNetwork();
const root = mkdtempSync("carts-");
const start = async (name: string) => {
  const transport = network.transport(name);
  await transport.start();
  const node = await startLeaderlessNode({ directory: `${root}/${name}`, nodes }, { transport });
  return { transport, node, client: createLeaderlessClient({ nodes }, { transport }) };
};
const started = await Promise.all([start("n1"), start("n2"), start("n3")]);

const [{ client: ada }, { client: ben }] = started;
await Promise.all([ada.put("cart/7", "soup"), ben.put("cart/7", "tea")]);

const { values, context } = await ada.get("cart/7", { copies: 3 });
console.log(values.map(String)); // both: [ 'soup', 'tea' ], in any order
await ada.put("cart/7", values.map(String).join(", "), { context }); // replaces both
console.log((await ben.get("cart/7")).values.map(String)); // [ 'soup, tea' ]

for (const { node, transport } of started) {
  await node.stop();
  await transport.stop();
}
rmSync(root, { recursive: true });
