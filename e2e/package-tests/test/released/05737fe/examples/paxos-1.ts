import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { createSynodNode, majorityQuorums, type SynodNode } from "@quorate/paxos";
import { createMemoryNetwork } from "@quorate/transport";

const directory = mkdtempSync(join(tmpdir(), "paxos-example-"));
const network = createMemoryNetwork();
const quorums = majorityQuorums(["ada", "bob", "cyd"]);
const nodes: SynodNode[] = [];
for (const name of quorums.nodes) {
  const transport = network.transport(name);
  await transport.start();
  const options = { quorums, directory: join(directory, name), bootstrap: true };
  const node = createSynodNode(options, { transport });
  await node.start();
  nodes.push(node);
}

const [ada, bob, cyd] = nodes as [SynodNode, SynodNode, SynodNode];
const chosen = await Promise.all([
  ada.propose(new TextEncoder().encode("noodles")),
  bob.propose(new TextEncoder().encode("dumplings")),
  cyd.whenChosen(),
]);
console.log(chosen.map((value) => new TextDecoder().decode(value))); // the same, three times

for (const node of nodes) await node.stop();
rmSync(directory, { recursive: true });
