import { VirtualClock } from "@quorate/runtime/testing";
import { createAuthority } from "@quorate/servers/certificates";
import { describe, expect, it } from "vitest";
import { nextPeerEvent, turn } from "../src/compliance/events.ts";
import { createMemoryNetwork, type Transport } from "../src/index.ts";
import type { TcpTransportOptions } from "../src/tcp/index.ts";
import { greeted } from "./raw-peer.ts";
import { tcpClient, tcpNode } from "./tcp-node.ts";

const EMPTY: Uint8Array = new Uint8Array(0);
/** Longer than a test may run, so a test fails if `stop` waits for the deadline. */
const NO_DEADLINE = { flushTimeoutMs: 3_600_000 };
const authority = await createAuthority();

function countMessages(transport: Transport): () => number {
  let count = 0;
  transport.onMessage("m", () => count++);
  return () => count;
}

function sendMany(transport: Transport, to: string, count: number): void {
  const message = new Uint8Array(10_000);
  const accepted = Array.from({ length: count }, () => transport.send(to, "m", message));
  expect(accepted).not.toContain(false);
}

describe.each(["TCP", "TLS"])("stop over %s", (kind) => {
  const optionsOf = async (name: string): Promise<Partial<TcpTransportOptions>> =>
    kind === "TLS" ? { ...NO_DEADLINE, tls: await authority.issue(name) } : NO_DEADLINE;

  it("delivers all accepted messages, even while the peer keeps sending", async () => {
    const bob = tcpNode("bob", await optionsOf("bob"));
    const received = countMessages(bob);
    await bob.start();
    const alice = tcpClient("alice", {
      ...(await optionsOf("alice")),
      peers: { bob: bob.address },
    });
    const up = nextPeerEvent(alice, "bob", "up");
    await alice.start();
    await up;
    sendMany(alice, "bob", 2_000);
    const stopped = alice.stop();
    for (; bob.metrics().peers["alice"]; await turn()) bob.send("alice", "m", EMPTY);
    await stopped;
    expect(received()).toBe(2_000);
  });

  it("delivers messages that were waiting for the first connection, whichever side wins it", async () => {
    for (const [from, to] of [
      ["alice", "bob"],
      ["bob", "alice"],
    ] as const) {
      const sender = tcpNode(from, await optionsOf(from));
      const receiver = tcpNode(to, await optionsOf(to));
      const received = countMessages(receiver);
      await Promise.all([sender.start(), receiver.start()]);
      receiver.addPeer(from, sender.address);
      sender.addPeer(to, receiver.address);
      sendMany(sender, to, 10);
      await sender[Symbol.asyncDispose]();
      expect(received()).toBe(10);
      await receiver.stop();
    }
  });
});

describe("stop over TCP with a dead peer", () => {
  it("does not wait if the connection is refused", async () => {
    const bob = tcpNode("bob");
    await bob.start();
    const alice = tcpClient("alice", { ...NO_DEADLINE, peers: { bob: bob.address } });
    await bob.stop();
    await alice.start();
    sendMany(alice, "bob", 3);
    await alice.stop();
    expect(alice.metrics().messagesDropped).toBe(3);
  });

  it("does not wait for a frozen peer that was sent only requests", async () => {
    const alice = tcpNode("alice", NO_DEADLINE);
    await alice.start();
    await greeted(alice.address, "frozen", "alice");
    const outcome = Promise.allSettled([alice.request("frozen", "r", EMPTY)]);
    await alice.stop();
    expect(await outcome).toMatchObject([{ reason: { code: "stopped" } }]);
  });

  it("stops waiting for a frozen peer at the deadline, and still serves the other peers", async () => {
    const alice = tcpNode("alice", { flushTimeoutMs: 50 }, { clock: new VirtualClock() });
    await alice.start();
    await greeted(alice.address, "frozen", "alice");
    const bob = tcpClient("bob", { peers: { alice: alice.address } });
    const delivered = new Promise((resolve) => bob.onMessage("m", resolve));
    const up = nextPeerEvent(bob, "alice", "up");
    await bob.start();
    await up;
    sendMany(alice, "frozen", 2_000);
    sendMany(alice, "bob", 1);
    await alice.stop();
    expect(await delivered).toBe("alice");
  });
});

it.each([
  { flushTimeoutMs: 1_000, delivered: 10 },
  { flushTimeoutMs: 99, delivered: 0 },
  { flushTimeoutMs: 0, delivered: 0 },
])(
  "stop in memory delivers $delivered messages of 100 ms latency with flushTimeoutMs $flushTimeoutMs",
  async ({ flushTimeoutMs, delivered }) => {
    const clock = new VirtualClock();
    const options = { flushTimeoutMs, latencyMs: { min: 100, max: 100 } };
    const network = createMemoryNetwork(options, { clock });
    const nodes = ["first", "sender", "last"].map((name) => network.transport(name));
    const counts = nodes.map(countMessages);
    for (const node of nodes) await node.start();
    for (const to of ["first", "last"]) sendMany(nodes[1] as Transport, to, 10);
    await nodes[1]?.[Symbol.asyncDispose]();
    await clock.advance(1_000);
    expect(counts.map((count) => count())).toEqual([delivered, 0, delivered]);
  },
);
