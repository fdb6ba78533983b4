// Writes `stored`: a Synod and a register whose three nodes have a cluster ID.
import { setTimeout } from "node:timers/promises";
import { createSynodNode, majorityQuorums } from "@quorate/paxos";
import { createRegisterNode, LogRegisterStorage } from "@quorate/paxos/register";
import { createMemoryNetwork } from "@quorate/transport";

const members = ["a", "b", "c"];
const quorums = majorityQuorums(members);
const network = createMemoryNetwork();
const nodes = [];
for (const nodeId of members) {
  const transport = network.transport(nodeId);
  await transport.start();
  const options = { members, directory: `stored/${nodeId}/register` };
  const storage = new LogRegisterStorage({ ...options, nodeId, segmentBytes: 8192 });
  nodes.push(
    createSynodNode({ quorums, directory: `stored/${nodeId}/synod` }, { transport }),
    createRegisterNode(options, { transport, storage }),
  );
}
for (const node of nodes) await node.start();
while (!nodes.every((node) => node.status().votes)) await setTimeout(10);
await nodes[0].propose(Uint8Array.of(7));
await nodes[1].set("k", Uint8Array.of(8));
for (const node of nodes) await node.stop();
