import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { createRegisterNode, type RegisterNode } from "@quorate/paxos/register";
import { createMemoryNetwork } from "@quorate/transport";

const directory = mkdtempSync(join(tmpdir(), "register-example-"));
const network = createMemoryNetwork();
const members = ["ada", "bob", "cyd"];
const nodes: RegisterNode[] = [];
for (const name of members) {
  const transport = network.transport(name);
  await transport.start();
  const options = { members, directory: join(directory, name), bootstrap: true };
  const node = createRegisterNode(options, { transport });
  await node.start();
  nodes.push(node);
}

const count = (bytes: Uint8Array | undefined): number => Number(new TextDecoder().decode(bytes));
const addOne = (bytes: Uint8Array | undefined) =>
  new TextEncoder().encode(String(count(bytes ?? new Uint8Array()) + 1));
await Promise.all(nodes.flatMap((node) => [1, 2, 3].map(() => node.update("visits", addOne))));

const [ada, , cyd] = nodes as [RegisterNode, RegisterNode, RegisterNode];
const read = await cyd.get("visits");
if (read.kind === "committed" && read.result) {
  console.log(count(read.result.value)); // 9
  const { version } = read.result;
  const reset = await ada.compareAndSet("visits", { version }, undefined);
  console.log(reset.kind === "committed" && reset.result.matched); // true
}

for (const node of nodes) await node.stop();
rmSync(directory, { recursive: true });
