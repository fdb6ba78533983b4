// Writes the directory `stored`: for Raft and for Paxos, the `log` and `state` directories of a
// cluster on LMDB. Run it once with `raft` and once with `paxos`.
//
// a:1 and b:1 have a snapshot and later entries. c:1 was stopped before the last writes. d:1 joined
// through a snapshot. The process exits while b:1 runs, so its LMDB state may be behind its log.
import { connectKv, startKvNode } from "@quorate/kv";
import { LmdbEngine } from "@quorate/kv/lmdb";
import { paxosConsensus } from "@quorate/paxos/log";
import { raftConsensus } from "@quorate/raft";
import { createMemoryNetwork } from "@quorate/transport";
import { writeFileSync } from "node:fs";

const [algorithm] = process.argv.slice(2);
const consensus = { raft: raftConsensus, paxos: paxosConsensus }[algorithm];
const network = createMemoryNetwork();
const createTransport = (address) => network.transport(address);
const peers = ["a:1", "b:1", "c:1"];

async function start(listen, options) {
  const directory = `stored/${algorithm}/${listen[0]}`;
  const engine = LmdbEngine.open(`${directory}/state`);
  const node = await startKvNode(
    { directory: `${directory}/log`, listen, consensus, log: { catchUpEntries: 1 }, ...options },
    { engine, createTransport },
  );
  return { node, stop: () => node.stop().then(() => engine.close()) };
}

const [a, b, c] = await Promise.all(peers.map((listen) => start(listen, { peers })));
const kv = await connectKv(
  { nodes: peers, timeoutMs: 30_000 },
  { createTransport: () => createTransport("client") },
);
async function fill(prefix) {
  for (let at = 0; at < 10; at++) {
    const outcome = await kv.put(`${prefix}/${at}`, `value ${at}`);
    if (outcome.kind !== "committed") throw new Error(outcome.reason);
  }
}

await fill("snapshot");
for (const { node } of [a, b, c]) {
  await node.log.read(() => {});
  await node.log.takeSnapshot();
}
const d = await start("d:1", { join: peers });
await fill("log");
await c.stop();
await fill("last");
const { clusterId, voters } = a.node.log.status();
writeFileSync(`stored/${algorithm}.json`, JSON.stringify({ clusterId, voters }));
await b.node.log.read(() => {});
await Promise.all([a.stop(), d.stop()]);
process.exit();
