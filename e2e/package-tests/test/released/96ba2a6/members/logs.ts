// Writes to a folder what nodes store whose cluster has changed its members, or was recovered from a lost
// majority: run it in a checkout of this commit, from a folder whose packages it can import.
// `tar --sparse -czf logs.tar.gz logs` packs it.
import { createPaxosLog, recoverPaxosLog } from "@quorate/paxos/log";
import { createRaftNode, recoverRaft } from "@quorate/raft";
import { Ledger } from "@quorate/replication/compliance";
import { createMemoryNetwork } from "@quorate/transport";

const folder = process.argv[2]!;
const NAMES = ["ada", "bob", "cyd"];
const policy = { voters: NAMES, snapshotAfterBytes: 600, catchUpEntries: 3, bootstrap: true };

/** Three nodes, of which `ada` has 40 lines. It is left alone by a change, or by the loss of the others. */
async function write(kind: "raft" | "paxos", isRecovered: boolean): Promise<void> {
  const network = createMemoryNetwork();
  const place = `${folder}/${kind}${isRecovered ? "-recovered" : "-alone"}`;
  const create = kind === "raft" ? createRaftNode : createPaxosLog;
  const nodes = await Promise.all(
    NAMES.map(async (name) => {
      const transport = network.transport(name);
      await transport.start();
      const node = create({ ...policy, directory: `${place}/${name}` }, { transport, machine: new Ledger() });
      await node.start();
      return node;
    }),
  );
  const [ada] = nodes;
  while (ada!.status().role !== "leader") {
    const leader = nodes.find((node) => node.status().role === "leader");
    if (leader) await leader.transferLeadership("ada").catch(() => {});
    await new Promise((resolve) => setTimeout(resolve, 20));
  }
  const append = async (from: number, to: number): Promise<void> => {
    for (let at = from; at < to; at++) {
      const outcome = await ada!.propose(new TextEncoder().encode(`line ${at} ${"x".repeat(20)}`));
      if (outcome.kind !== "committed") throw new Error(outcome.reason);
    }
  };
  await append(0, 5);
  if (!isRecovered) {
    const outcome = await ada!.reconfigure({ voters: ["ada"] });
    if (outcome.kind !== "committed") throw new Error(outcome.reason);
  }
  await append(5, 40);
  console.log(place, ada!.status());
  for (const node of nodes) await node.stop();
  const recover = kind === "raft" ? recoverRaft : recoverPaxosLog;
  if (isRecovered) console.log(await recover({ directory: `${place}/ada`, nodeId: "ada" }));
}

for (const kind of ["raft", "paxos"] as const) {
  for (const isRecovered of [false, true]) await write(kind, isRecovered);
}
process.exit(0);
