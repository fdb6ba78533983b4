import assert from "node:assert/strict";
import { json } from "node:stream/consumers";
import { createPaxosLog } from "@quorate/paxos/log";
import { createRaftNode } from "@quorate/raft";
import { committed, index, load, neverExpiring, ready } from "./drill.mjs";
import { names as voters, transport } from "./member-transport.mjs";

class Counter {
  counts = {};
  apply(entries) {
    return entries.map(({ command }) => {
      const lane = Buffer.from(command).toString();
      return Buffer.from(String((this.counts[lane] = (this.counts[lane] ?? 0) + 1)));
    });
  }
  async *snapshot() {
    yield Buffer.from(JSON.stringify(this.counts));
  }
  async restore(chunks) {
    this.counts = await json(chunks);
  }
}

const create = process.env.ALGORITHM === "raft" ? createRaftNode : createPaxosLog;
const options = { voters, directory: `data-${index}`, ...neverExpiring("electionTimeoutMs") };
const node = create(options, { transport, machine: new Counter() });
await node.start();
await transport.start();

const nonce = process.pid;
const sessionId = committed(await node.openSession({ forward: true, nonce, timeoutMs: 30_000 }));
let sequence = 0;
const pending = load([
  async ({ lane, count }) => {
    const session = { sessionId, sequence: ++sequence, answeredBelow: 1 };
    const outcome = await node.propose(Buffer.from(lane), { forward: true, session });
    assert.equal(Number(Buffer.from(committed(outcome))), count);
  },
  () => node.read(() => {}),
]);
ready();

process.once("SIGTERM", async () => {
  await Promise.allSettled(pending);
  await node.stop();
  await transport.stop();
});
