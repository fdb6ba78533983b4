import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { createPaxosLog, type PaxosLogNode } from "@quorate/paxos/log";
import type { Committed } from "@quorate/replication";
import { createMemoryNetwork } from "@quorate/transport";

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

const directory = mkdtempSync(join(tmpdir(), "paxos-log-"));
const network = createMemoryNetwork();
const voters = ["ada", "bob", "cyd"];
const nodes = new Map<string, PaxosLogNode<Counter>>();
for (const name of [...voters, "dan"]) {
  const transport = network.transport(name);
  await transport.start();
  const node = createPaxosLog(
    { voters, directory: join(directory, name), electionTimeoutMs: 200, heartbeatMs: 20 },
    { transport, machine: new Counter() },
  );
  await node.start();
  nodes.set(name, node);
}

const ada = nodes.get("ada")!;
const elected = new Promise<string>((resolve) => {
  ada.onLeader((name) => name !== undefined && resolve(name));
});
const leader = ada.status().leader ?? (await elected);
console.log(await nodes.get(leader)!.propose(Uint8Array.of(20))); // committed, and its index
console.log(await nodes.get(leader)!.reconfigure({ add: "dan" })); // committed: four voters
console.log(await nodes.get("dan")!.read((counter) => counter.total)); // 20

for (const node of nodes.values()) await node.stop();
rmSync(directory, { recursive: true });
