// Writes the directory `stored`: three nodes that were stopped one after the other. Two calls were
// acknowledged, and a third is only in the log of the last node, whose name is in `last.txt`.
import { replicate } from "@quorate/raft";
import { createMemoryNetwork } from "@quorate/transport";
import { writeFileSync } from "node:fs";

const network = createMemoryNetwork();
const peers = ["a:1", "b:1", "c:1"];
const code = { state: { ids: [] }, actions: { add: (state, id) => state.ids.push(id) } };
const nodes = await Promise.all(
  peers.map((listen) =>
    replicate(
      { ...code, directory: `stored/${listen[0]}`, listen, peers },
      { createTransport: (address) => network.transport(address) },
    ),
  ),
);
await Promise.all(nodes.map((node) => node.ready()));
const leader = nodes.find((node) => node.status().isLeader);
for (const [at, follower] of nodes.filter((node) => node !== leader).entries()) {
  await leader.actions.add(at + 1);
  await follower.stop();
}
const unknown = leader.actions.add(3).catch((error) => error.code);
await leader.stop();
if ((await unknown) !== "outcome-unknown") throw new Error("the last call must be in the log");
writeFileSync("stored/last.txt", leader.address);
