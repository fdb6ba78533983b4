import { buffer } from "node:stream/consumers";
import { describe, expect, it, onTestFinished } from "vitest";
import { createMemoryNetwork } from "../src/index.ts";
import { tcpClient, tcpNode } from "./tcp-node.ts";

async function overTcp() {
  const bob = tcpNode("bob", { streamWindowBytes: 16 * 2 ** 20 });
  await bob.start();
  const alice = tcpClient("alice", { peers: { bob: bob.address } });
  await alice.start();
  return [alice, bob];
}

async function inMemory() {
  const network = createMemoryNetwork();
  const nodes = ["alice", "bob"].map((name) => network.transport(name));
  for (const node of nodes) {
    onTestFinished(() => node.stop());
    await node.start();
  }
  return nodes;
}

/** 200 chunks of 60,000 bytes are more than a socket accepts at once. */
const FILLS = Array.from({ length: 200 }, (_, index) => index);
const chunksOf = (size) => Buffer.concat(FILLS.map((fill) => Buffer.alloc(size, fill)));

describe.each([
  ["over TCP", 10, overTcp],
  ["over TCP", 60_000, overTcp],
  ["in memory", 10, inMemory],
])("%s, a sender that reuses a buffer of %i bytes", (_where, size, start) => {
  const reused = Buffer.alloc(size);

  it("delivers each awaited stream write intact", async () => {
    const [alice, bob] = await start();
    const received = new Promise((resolve) => bob.onStream("s", (_, far) => resolve(buffer(far))));
    const stream = await alice.openStream("bob", "s");
    for (const fill of FILLS) await stream.write(reused.fill(fill));
    await stream.end();
    expect(chunksOf(size).equals(await received)).toBe(true);
  });

  it.each(["send", "request"])(
    "delivers each %s intact, before and after connecting",
    async (call) => {
      const [alice, bob] = await start();
      const received = [];
      const receive = (_, message) => {
        received.push(message);
        return new Uint8Array(0);
      };
      bob.onMessage("m", receive);
      bob.onRequest("m", receive);
      for (let round = 0; round < 2; round++) {
        await Promise.all(FILLS.map((fill) => alice[call]("bob", "m", reused.fill(fill))));
        await alice.request("bob", "m", new Uint8Array(0));
        expect(chunksOf(size).equals(Buffer.concat(received.splice(0)))).toBe(true);
      }
    },
  );
});
