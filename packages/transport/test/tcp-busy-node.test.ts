import { once } from "node:events";
import { createServer } from "node:net";
import { VirtualClock } from "@quorate/runtime/testing";
import { describe, expect, it, onTestFinished } from "vitest";
import { nextPeerEvent, turn } from "../src/compliance/events.ts";
import { closed, greeting, rawSocket } from "./raw-peer.ts";
import { tcpClient, tcpNode } from "./tcp-node.ts";

describe("a node whose clients all dial at once", () => {
  it.each([20, 200])("admits %i before the first ones can keep it busy", async (count) => {
    const clock = new VirtualClock();
    const node = tcpNode("node", {}, { clock });
    let requests = 0;
    node.onRequest("work", (_, message) => (requests++, message));
    await node.start();
    const served = new Set();
    const work = async (_, at) => {
      const client = tcpClient(`client ${at}`, { peers: { node: node.address } }, { clock });
      await client.start();
      while (served.size < count) {
        await client.request("node", "work", new Uint8Array());
        served.add(at);
      }
    };
    await Promise.all(Array.from({ length: count }, work));
    expect(requests).toBeLessThan(4 * count);
  });
});

describe("a node that dials a listener which does not respond", () => {
  /** Lets attempts expire after these times, and returns the socket of the next one. */
  async function dialing(timeoutsMs) {
    const clock = new VirtualClock();
    const server = createServer();
    onTestFinished(() => void server.close());
    await once(server.listen(0, "127.0.0.1"), "listening");
    const alice = tcpNode("alice", { peers: { bob: { port: server.address().port } } }, { clock });
    const attempt = async (start) => {
      const [[socket]] = await Promise.all([once(server, "connection"), start()]);
      await once(socket, "data");
      return socket;
    };
    let socket = await attempt(() => alice.start());
    for (const timeoutMs of timeoutsMs) {
      await clock.advance(timeoutMs);
      expect(alice.explain()[0]).toContain(`within ${timeoutMs} ms`);
      socket = await attempt(async () => {
        while (!alice.explain()[0].includes("is being dialed")) await clock.advance(1);
      });
    }
    return { clock, alice, socket, up: nextPeerEvent(alice, "bob", "up") };
  }

  it("waits twice as long each time, up to a limit", async () => {
    const { clock, socket, up } = await dialing([3_000, 6_000, 12_000, 24_000, 48_000, 48_000]);
    await clock.advance(40_000);
    socket.write(greeting("bob", "alice"));
    await up;
  });

  it("gives up a long attempt in the usual time when the address changes", async () => {
    const { clock, alice, socket } = await dialing([3_000, 6_000]);
    const bob = tcpNode("bob");
    await bob.start();
    alice.addPeer("bob", bob.address);
    await clock.advance(3_000);
    await closed(socket);
  });

  it("gives up a long attempt in the usual time when the peer dials in", async () => {
    const { clock, alice, up } = await dialing([3_000, 6_000]);
    (await rawSocket(alice.address)).write(greeting("bob", "alice"));
    for (let at = 0; at < 20; at++) await turn();
    await clock.advance(3_000);
    await up;
  });
});
