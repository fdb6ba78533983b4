// Writes to a folder what a `RaftHost` with three groups stores, one of them with a snapshot: run it in a checkout
// of this commit, from a folder whose packages it can import. `tar --sparse -czf groups.tar.gz groups` packs it.
import { RaftHost } from "@quorate/raft";
import { Ledger } from "@quorate/replication/compliance";
import { createMemoryNetwork } from "@quorate/transport";

const transport = createMemoryNetwork().transport("ada");
await transport.start();
const host = await RaftHost.open({ directory: process.argv[2]! }, { transport });
for (const [group, snapshotAfterBytes] of [
  ["red", 1_000_000],
  ["green", 300],
  ["blue", 1_000_000],
] as const) {
  const options = { group, voters: ["ada"], snapshotAfterBytes, catchUpEntries: 5 };
  const node = host.createNode(options, new Ledger());
  await node.start();
  for (let at = 0; at < 20; at++) {
    const line = new TextEncoder().encode(`${group} ${at}`);
    const { kind } = await node.propose(line, { forward: true });
    if (kind !== "committed") throw new Error(kind);
  }
}
await host.stop();
await transport.stop();
