import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { createRaftNode, type RaftNode } from "@quorate/raft";
import type { Committed } from "@quorate/replication";
import { createMemoryNetwork } from "@quorate/transport";

/** A state machine: what commands mean is its own affair. */
class Counter {
  total = 0;
  apply(entries: readonly Committed[]): Uint8Array[] {
    return entries.map(({ command }) => Uint8Array.of((this.total += command[0] ?? 0)));
  }
  async *snapshot(): AsyncIterable<Uint8Array> {
    yield Uint8Array.of(this.total);
  }
  async restore(chunks: AsyncIterable<Uint8Array>): Promise<void> {
    for await (const chunk of chunks) this.total = chunk[0] ?? 0;
  }
}

const directory = mkdtempSync(join(tmpdir(), "raft-example-"));
const network = createMemoryNetwork();
const voters = ["ada", "bob", "cyd"];
const nodes = new Map<string, RaftNode<Counter>>();
for (const name of voters) {
  const transport = network.transport(name);
  await transport.start();
  const options = { voters, directory: join(directory, name) };
  const node = createRaftNode(options, { transport, machine: new Counter() });
  await node.start();
  nodes.set(name, node);
}

const leader = await new Promise<string>((resolve) => {
  for (const node of nodes.values()) node.onLeader((name) => name && resolve(name));
});
const outcome = await nodes.get(leader)!.propose(Uint8Array.of(42));
console.log(outcome.kind); // committed
for (const [name, node] of nodes) {
  const { value } = await node.read((counter) => counter.total);
  console.log(`${name} reads ${value}`); // 42, on every node
}

for (const node of nodes.values()) await node.stop();
rmSync(directory, { recursive: true });
