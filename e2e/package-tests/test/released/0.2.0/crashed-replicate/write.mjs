// Usage: write.mjs calls|migration
// Writes the directory `stored/NAME`: three nodes that crashed together, with calls after their last
// snapshot. In `migration`, two run the second version, and have sent only a part of its state.
// `expected.bin` has the state and the timers that the nodes had acknowledged.
import { replicate } from "@quorate/raft";
import { createMemoryNetwork } from "@quorate/transport";
import { writeFileSync } from "node:fs";
import { setTimeout as sleep } from "node:timers/promises";
import { serialize } from "node:v8";
import { first, PEERS, second } from "./program.mjs";

const directory = `stored/${process.argv[2]}`;
const network = createMemoryNetwork({ latencyMs: { min: 5, max: 5 } });
const start = (listen, code) =>
  replicate(
    { ...code, directory: `${directory}/${listen[0]}`, listen, peers: PEERS },
    { createTransport: (address) => network.transport(address) },
  );
async function until(holds) {
  while (!holds()) await sleep(1);
}

let nodes = await Promise.all(PEERS.map((listen) => start(listen, first)));
await nodes[0].actions.print(2e6);
await nodes[0].actions.place("in the snapshot", 300);
await Promise.all(nodes.map((node) => node.ready()));
await Promise.all(nodes.map((node) => node.stop()));
// The log must be replayed from here, so no idle snapshot may follow.
nodes = await Promise.all(PEERS.map((listen) => start(listen, first)));
const { actions, timers } = nodes[2];
await sleep(1_000);
const calls = [100, -1, 500, 200].map((cents) => actions.place(`for ${cents}`, cents));
await Promise.allSettled(calls);
await actions.pay("for 100");
await actions.remove("for 500");
await timers.cancel("for 200");
await until(() => nodes[2].metrics().timers === 2);
const expected = { state: await nodes[2].read((state) => state), timers: await timers.list() };
writeFileSync(`${directory}/expected.bin`, serialize(expected));
await sleep(120);

if (process.argv[2] === "migration") {
  for (const at of [0, 1]) {
    await nodes[at].stop();
    nodes[at] = await start(PEERS[at], second);
  }
  await until(() => nodes[2].explain().join().includes("suspended"));
  const { appliedIndex } = nodes[2].metrics();
  await until(() => nodes[2].metrics().appliedIndex >= appliedIndex + 2);
  if (nodes.some((node) => node.status().version !== 1)) throw new Error("the migration has ended");
}
process.exit(0);
