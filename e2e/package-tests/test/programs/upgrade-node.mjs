// A kv node or client. rolling-upgrade.drill.test.ts bundles it with the sources of two releases.
import { createKvClient, KvStateMachine, serveKv } from "@quorate/kv";
import { createPaxosLog } from "@quorate/paxos/log";
import { createRaftNode } from "@quorate/raft";
import { createTcpTransport } from "@quorate/transport/tcp";

const { algorithm, nodeId, peers, directory } = JSON.parse(process.argv[2]);
const voters = Object.keys(peers);
const listen = peers[nodeId];
const transport = createTcpTransport({ nodeId, clusterId: "upgrade", peers, listen });
await transport.start();

async function runNode() {
  const create = algorithm === "raft" ? createRaftNode : createPaxosLog;
  // Frequent snapshots make a restarted node fetch one from a node of the other version.
  const options = { voters, directory, snapshotAfterBytes: 4_000, catchUpEntries: 10 };
  const node = create(options, { transport, machine: new KvStateMachine() });
  node.onFailure((error) => {
    throw error;
  });
  serveKv(node, transport);
  await node.start();
  return {
    read: () => node.read((machine) => machine.revision, { timeoutMs: 30_000 }),
    lead: async (to) =>
      node.status().role === "leader" &&
      to !== nodeId &&
      node.transferLeadership(to).catch(() => {}),
    stop: () => node.stop(),
  };
}

function runClient() {
  const connect = () => createKvClient({ nodes: voters, timeoutMs: 30_000 }, { transport });
  const kv = connect();
  return {
    async write(keys) {
      const outcomes = await Promise.all(keys.map((key) => kv.put(key, "x")));
      return outcomes.map(({ kind }) => kind);
    },
    count: async () => await kv.range({ key: "a", rangeEnd: "z" }, { countOnly: true }),
  };
}

const commands = listen ? await runNode() : runClient();
process.on("message", ({ name, argument }) => {
  void commands[name](argument).then((result) => process.send({ result }));
});
process.send({});
