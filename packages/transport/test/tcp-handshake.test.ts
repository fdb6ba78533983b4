import { once } from "node:events";
import { type AddressInfo, createServer } from "node:net";
import { unsupportedRelease } from "@quorate/runtime/internal";
import { VirtualClock } from "@quorate/runtime/testing";
import { describe, expect, it } from "vitest";
import { nextPeerEvent, turn } from "../src/compliance/events.ts";
import { OLDEST_SUPPORTED_RELEASE, RELEASE } from "../src/tcp/greeting.ts";
import { nextDiagnostic } from "./diagnostics.ts";
import { answer, closed, greeted, greeting, rawSocket } from "./raw-peer.ts";
import { tcpNode } from "./tcp-node.ts";

const EMPTY: Uint8Array = new Uint8Array(0);

describe("a handshake", () => {
  it.each([
    ["an HTTP request", "GET / HTTP/1.1\r\nhost: localhost\r\n\r\n"],
    ["garbage", "\u0000\u0001\u0002"],
    ["a wrong letter in the first word", "quoratX"],
    ["a greeting of 4 GiB", "quorate\n\xff\xff\xff\xff"],
    ["a greeting that is not JSON", "quorate\n\u0002\0\0\0{]"],
    ["a greeting without its fields", 'quorate\n\u000d\0\0\0{"version":1}'],
    [
      "a release that is not a number",
      Buffer.from(greeting("bob", "alice", { release: "4" as never })).toString("latin1"),
    ],
    ["null", "quorate\n\u0004\0\0\0null"],
  ])("that starts with %s is a protocol violation and closes the connection", async (_, sent) => {
    const alice = tcpNode("alice");
    await alice.start();
    const violation = nextDiagnostic("violation", "alice");
    const socket = await rawSocket(alice.address);
    socket.write(Buffer.from(sent, "latin1"));
    await closed(socket);
    expect((await violation).reason).toMatch(/is not a Quorate node/);
  });

  it("that is truncated at any byte leaves no peer behind", async () => {
    const alice = tcpNode("alice");
    await alice.start();
    const whole = greeting("mallory", "alice");
    for (let at = 0; at < whole.length; at += 7) {
      const socket = await rawSocket(alice.address);
      socket.end(whole.subarray(0, at));
      await closed(socket);
    }
    expect(alice.metrics().peers).toEqual({});
  });

  it("that does not complete within handshakeTimeoutMs closes the connection", async () => {
    const clock = new VirtualClock();
    const alice = tcpNode("alice", { handshakeTimeoutMs: 500 }, { clock });
    await alice.start();
    const socket = await rawSocket(alice.address);
    const whole = greeting("mallory", "alice");
    socket.write(whole.subarray(0, whole.length - 1));
    // A second node gets through, so the first one's bytes have been seen.
    await greeted(alice.address, "bob", "alice");
    await clock.advance(499);
    expect(socket.destroyed).toBe(false);
    await clock.advance(1);
    await closed(socket);
  });

  it("above maxHandshakes is closed immediately, and earlier ones still complete", async () => {
    const alice = tcpNode("alice", { maxHandshakes: 2 });
    await alice.start();
    const first = await rawSocket(alice.address);
    await rawSocket(alice.address);
    await closed(await rawSocket(alice.address));
    first.write(greeting("bob", "alice"));
    expect(await answer(first)).toMatchObject({ from: "alice", to: "bob" });
  });

  it.each([
    ["0.3.0, which sends no release number", undefined],
    ["a later release", RELEASE + 1],
  ])("accepts %s, and responds with the fields that 0.3.0 requires", async (_, release) => {
    const alice = tcpNode("alice");
    await alice.start();
    const socket = await rawSocket(alice.address);
    socket.write(greeting("bob", "alice", { release }));
    expect(await answer(socket)).toMatchObject({
      version: 1,
      release: RELEASE,
      sendsReceipts: true,
      from: "alice",
    });
  });

  it("does not lose frames that arrive in the same chunk as the greeting", async () => {
    const [alice, bob] = [tcpNode("alice"), tcpNode("bob", { listen: { port: 0 } })];
    await Promise.all([alice.start(), bob.start()]);
    // Alice sends from within "up", so that her frames follow her greeting directly.
    alice.onPeer(({ peer }) => void alice.send(peer, "m", Uint8Array.of(1)));
    const arrived = new Promise((resolve) => bob.onMessage("m", resolve));
    bob.addPeer("alice", alice.address);
    expect(await arrived).toBe("alice");
  });
});

describe("the handshake rejects, with a reason", () => {
  it("another cluster", async () => {
    const alice = tcpNode("alice", { clusterId: "blue" });
    await alice.start();
    const bob = tcpNode("bob", { clusterId: "green", peers: { alice: alice.address } });
    const seen = nextDiagnostic("refused", "alice");
    const reported = nextDiagnostic("refused", "bob");
    await bob.start();
    const reason = "alice belongs to cluster blue, but bob belongs to cluster green";
    await expect(bob.request("alice", "r", EMPTY)).rejects.toMatchObject({
      code: "refused",
      message: reason,
    });
    expect(await seen).toEqual({ nodeId: "alice", peer: "bob", reason });
    expect(await reported).toEqual({ nodeId: "bob", peer: "alice", reason });
    expect(bob.explain().join()).toContain(reason);
  });

  it("another protocol version", async () => {
    const alice = tcpNode("alice");
    await alice.start();
    const socket = await rawSocket(alice.address);
    socket.write(greeting("bob", "alice", { version: 2 }));
    expect(await answer(socket)).toMatchObject({
      version: 1,
      refused: "alice uses protocol version 1, but bob uses 2",
    });
    await closed(socket);
  });

  it("a dialer of release 0.1.0", async () => {
    const alice = tcpNode("alice");
    await alice.start();
    const socket = await rawSocket(alice.address);
    socket.write(greeting("bob", "alice", { sendsReceipts: undefined }));
    expect(await answer(socket)).toMatchObject({ refused: unsupportedRelease("bob") });
    await closed(socket);
  });

  it("a dialer whose release number is below the oldest supported one", async () => {
    const alice = tcpNode("alice");
    await alice.start();
    const socket = await rawSocket(alice.address);
    socket.write(greeting("bob", "alice", { release: OLDEST_SUPPORTED_RELEASE - 1 }));
    expect(await answer(socket)).toMatchObject({ refused: unsupportedRelease("bob") });
    await closed(socket);
  });

  it("a listener of release 0.1.0", async () => {
    await using server = createServer((socket) => {
      socket.resume().end(greeting("bob", "alice", { sendsReceipts: undefined }));
    });
    await once(server.listen(0, "127.0.0.1"), "listening");
    const { port } = server.address() as AddressInfo;
    const alice = tcpNode("alice", { peers: { bob: { host: "127.0.0.1", port } } });
    await alice.start();
    await expect(alice.request("bob", "r", EMPTY)).rejects.toMatchObject({
      code: "refused",
      message: unsupportedRelease("bob"),
    });
    expect(alice.explain().join()).toContain(unsupportedRelease("bob"));
  });

  it("a node ID other than the one dialed", async () => {
    const carol = tcpNode("carol");
    await carol.start();
    const alice = tcpNode("alice", { peers: { bob: carol.address } });
    await alice.start();
    await expect(alice.request("bob", "r", EMPTY)).rejects.toMatchObject({
      code: "refused",
      message: "alice dialed bob, but reached carol",
    });
  });

  it("this node's own ID", async () => {
    const [one, other] = [tcpNode("alice"), tcpNode("alice")];
    await Promise.all([one.start(), other.start()]);
    const refused = nextDiagnostic("refused", "alice");
    const socket = await rawSocket(one.address);
    socket.write(greeting("alice", "alice"));
    const reason = "both sides of the connection have the node ID alice";
    expect(await answer(socket)).toMatchObject({ refused: reason });
    expect((await refused).reason).toBe(reason);
  });

  it("the ID of a live, connected node, until that node stops", async () => {
    const clock = new VirtualClock();
    const advancedUntil = async (promise) => {
      const isDone = () => Promise.race([promise.then(() => true), turn().then(() => false)]);
      while (!(await isDone())) await clock.advance(1);
      return promise;
    };
    const bob = tcpNode("bob", { handshakeTimeoutMs: 1_000 }, { clock });
    await bob.start();
    const peers = { bob: bob.address };
    const [one, other] = [tcpNode("alice", { peers }), tcpNode("alice", { peers })];
    const up = nextPeerEvent(bob, "alice", "up");
    await one.start();
    await up;
    one.onRequest("which", () => Uint8Array.of(1));
    other.onRequest("which", () => Uint8Array.of(2));
    const refused = nextDiagnostic("refused", "bob");
    await other.start();
    expect(await advancedUntil(refused)).toMatchObject({
      peer: "alice",
      reason: expect.stringMatching(
        /^bob is already connected to another node named alice, at 127\.0/,
      ),
    });
    expect(await bob.request("alice", "which", EMPTY)).toEqual(Uint8Array.of(1));
    const down = nextPeerEvent(bob, "alice", "down");
    const again = nextPeerEvent(bob, "alice", "up");
    await one.stop();
    await down;
    await advancedUntil(again);
    expect(await bob.request("alice", "which", EMPTY)).toEqual(Uint8Array.of(2));
  });

  it("but a restarted node is accepted even if its old connection still appears open", async () => {
    const clock = new VirtualClock();
    const bob = tcpNode("bob", { handshakeTimeoutMs: 100 }, { clock });
    await bob.start();
    const up = nextPeerEvent(bob, "alice", "up");
    await greeted(bob.address, "alice", "bob"); // never reads or writes again
    await up;
    const alice = tcpNode("alice", { peers: { bob: bob.address } });
    const states: string[] = [];
    bob.onPeer(({ state }) => states.push(state));
    const again = nextPeerEvent(bob, "alice", "up");
    await alice.start();
    // Bob's ping on the old connection gets no reply, so the probe times out.
    while (!states.includes("down")) {
      await clock.advance(1);
      await turn();
    }
    await again;
    expect(await alice.request("bob", "none", EMPTY).catch((error) => error.code)).toBe(
      "no-handler",
    );
  });
});
