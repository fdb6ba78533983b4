// Writes a Raft node and a Paxos node with a cluster ID and two sessions, one in the snapshot and one
// in the log. Run it in an empty directory, then pack with `tar --sparse -czf stored.tar.gz stored`.
import { writeFile } from "node:fs/promises";
import { createPaxosLog } from "@quorate/paxos/log";
import { createRaftNode } from "@quorate/raft";
import { Ledger } from "@quorate/replication/compliance";
import { createMemoryNetwork } from "@quorate/transport";

for (const [kind, create] of Object.entries({ raft: createRaftNode, paxos: createPaxosLog })) {
  const transport = createMemoryNetwork().transport("ada");
  await transport.start();
  const options = { voters: ["ada"], directory: `stored/${kind}`, sessions: { maxSessions: 2 } };
  const node = create(options, { transport, machine: new Ledger() });
  await node.start();
  const sessionIds = [];
  for (const nonce of [1, 2]) {
    const { result: sessionId } = await node.openSession({ nonce, forward: true });
    const session = { sessionId, sequence: 1, answeredBelow: 1 };
    await node.propose(Buffer.from(`line ${nonce}`), { session });
    sessionIds.push(sessionId);
    if (nonce === 1) await node.takeSnapshot();
  }
  const { clusterId } = node.status();
  await writeFile(`stored/${kind}.json`, JSON.stringify({ clusterId, sessionIds }));
  await node.stop();
  await transport.stop();
}
