import { mkdtempSync, rmSync } from "node:fs";
import { createRegisterNode } from "@quorate/paxos/register";
import { createMemoryNetwork } from "@quorate/transport";

const directory = mkdtempSync("visits-");
const network = createMemoryNetwork(); // for processes: createTcpTransport of quorate/transport/tcp
const members = ["ada", "bob", "cyd"];
const nodes = [];
for (const name of members) {
  const transport = network.transport(name);
  await transport.start();
  const options = { members, directory: `${directory}/${name}`, bootstrap: true };
  const node = createRegisterNode(options, { transport });
  await node.start();
  nodes.push(node);
}

const addOne = (visits) => Uint8Array.of((visits?.[0] ?? 0) + 1);
await Promise.all(nodes.map((node) => node.update("visits", addOne))); // on any node

const [ada, bob, cyd] = nodes;
await ada.stop(); // nobody waits for an election
await bob.update("visits", addOne);
console.log(await cyd.get("visits"));

await Promise.all([bob.stop(), cyd.stop()]);
rmSync(directory, { recursive: true });
