import { fork } from "node:child_process";
import { once } from "node:events";
import { rmSync } from "node:fs";
import { deserialize, serialize } from "node:v8";
import { createRaftNode } from "@quorate/raft";
import { createTcpTransport } from "@quorate/transport/tcp";

const [host, clusterId] = ["127.0.0.1", "counter"];
const port = Number(process.env.PORT ?? 7101); // and the next two
const peers = { ada: { host, port }, bob: { host, port: port + 1 }, cyd: { host, port: port + 2 } };
const voters = Object.keys(peers);

/** The state machine: what each node does with the commands of the log. */
class Counter {
  total = 0;
  apply(entries) {
    return entries.map(({ command }) => Uint8Array.of((this.total += command[0])));
  }
  async *snapshot() {
    yield Uint8Array.of(this.total);
  }
  async restore(chunks) {
    for await (const [total] of chunks) this.total = total;
  }
}

async function runNode(nodeId) {
  const transport = createTcpTransport({ nodeId, clusterId, peers, listen: peers[nodeId] });
  const directory = `counter-data/${nodeId}`;
  const node = createRaftNode({ voters, directory }, { transport, machine: new Counter() });
  transport.onRequest("add", async (_, amount) => {
    return serialize(await node.propose(amount, { forward: true }));
  });
  node.onLeader((leader) => leader && process.send?.("ready"));
  process.once("disconnect", () => process.exit());
  await transport.start();
  await node.start();
}

async function runClient() {
  const transport = createTcpTransport({ nodeId: "client", clusterId, peers });
  await transport.start();
  for (const name of voters) {
    const answer = transport.request(name, "add", Uint8Array.of(1));
    console.log(name, await answer.then(deserialize, ({ code }) => ({ kind: "no answer", code })));
  }
  await transport.stop();
}

const role = process.argv[2];
if (role === "client") await runClient();
else if (role) await runNode(role);
else {
  const nodes = voters.map((name) => fork(import.meta.filename, [name]));
  for (const node of nodes) node.on("exit", (code) => code && process.exit(code));
  await Promise.all(nodes.map((node) => once(node, "message")));
  await runClient();
  for (const node of nodes) node.disconnect();
  await Promise.all(nodes.map((node) => once(node, "exit")));
  rmSync("counter-data", { recursive: true });
}
