import { mkdtempSync, rmSync } from "node:fs";
import { createLeaderlessClient, startLeaderlessNode } from "@quorate/leaderless-store";
import { createMemoryNetwork } from "@quorate/transport"; // use quorate/transport/tcp across machines

const nodes = ["n1", "n2", "n3"];
const network = createMemoryNetwork();
const directory = mkdtempSync("carts-");
const started = [];
for (const name of nodes) {
  const transport = network.transport(name);
  await transport.start();
  const node = await startLeaderlessNode(
    { directory: `${directory}/${name}`, nodes },
    { transport },
  );
  started.push({ transport, node });
}

const [ada, ben] = started.map(({ transport }) => createLeaderlessClient({ nodes }, { transport }));
await Promise.all([ada.put("cart/7", "soup"), ben.put("cart/7", "tea")]);

const { values, context } = await ada.get("cart/7", { copies: 3 });
console.log(values.map(String)); // both: [ 'soup', 'tea' ], in any order
await ada.put("cart/7", values.map(String).join(", "), { context }); // replaces both
console.log((await ben.get("cart/7")).values.map(String)); // [ 'soup, tea' ]

for (const { node, transport } of started) {
  await node.stop();
  await transport.stop();
}
rmSync(directory, { recursive: true });
