import { once } from "node:events";
import { buffer } from "node:stream/consumers";
import { describe, expect, it } from "vitest";
import { nextPeerEvent } from "../src/compliance/events.ts";
import { FRAME } from "../src/session/frame.ts";
import { FrameDecoder } from "../src/tcp/frame-decoder.ts";
import { EMPTY, lab, pause } from "./lab.ts";
import { frame, greeted } from "./raw-peer.ts";
import { tcpClient, tcpNode } from "./tcp-node.ts";

const doubt = (to, reason = "") =>
  expect.stringMatching(`to ${to} may not have arrived: .*${reason}`);

describe("after a peer has gone, stop() reports no loss if", () => {
  it.each([
    ["it had answered a later request", (node) => node.request("store", "ping", EMPTY), "exit"],
    ["it had had half a second to confirm", (_, loop) => pause(loop, 500), "exit"],
    ["it has stopped after the last message", (_, loop) => pause(loop, 1), "stop"],
  ])("%s", async (_, wait, how) => {
    const { store, client, warnings } = lab(0);
    const reports = await client(async (node, loop) => {
      for (let at = 0; at < 3; at++) node.send("store", "m", EMPTY);
      await wait(node, loop);
      if (how === "exit") store.loop.exit(false);
      else store.loop.setImmediate(() => void store.node.stop());
      await pause(loop, 100);
      await node.stop();
      return node.explain();
    });
    expect([store.received, reports, warnings]).toEqual([3, [], []]);
  });
});

it.each([1, 10, 99, 100])(
  "a listener that stops its node at message %i of 100 confirms no more than that",
  async (last) => {
    const { store, client } = lab(0, {}, { drainTimeoutMs: 0 });
    let count = 0;
    store.node.onMessage("row", () => void (++count === last && store.node.stop()));
    const reports = await client(async (node) => {
      for (let at = 0; at < 100; at++) node.send("store", "row", EMPTY);
      await node.stop();
      return node.explain();
    });
    expect([count, reports]).toEqual([last, last < 100 ? [doubt("store")] : []]);
  },
);

it("reports a message that was queued while dialing, and is too large for the peer", async () => {
  const bob = tcpNode("bob", { maxMessageBytes: 1_024 });
  await bob.start();
  const alice = tcpClient("alice", { peers: { bob: bob.address } });
  await alice.start();
  expect(alice.send("bob", "m", new Uint8Array(2_000))).toBe(true);
  await alice.stop();
  expect(alice.explain()).toEqual([doubt("bob", "accepts at most 1024")]);
});

it("waits for a receipt that is queued behind the peer's own backlog", async () => {
  const { store, client } = lab(
    0,
    { bytesPerMs: 100, bufferBytes: 16_384 },
    { keepAliveMs: 1_000 },
  );
  const reports = await client(async (node) => {
    store.node.send("client", "m", new Uint8Array(1e6));
    node.send("store", "m", EMPTY);
    await node.stop();
    return node.explain();
  });
  expect([store.received, reports]).toEqual([1, []]);
});

it("does not report the end with which it has only answered an upload", async () => {
  const { store, client, settle } = lab(0, { delayMs: 5 });
  store.node.onStream("s", (_, stream) => buffer(stream).then(() => stream.end()));
  await client(async (node) => {
    const stream = await node.openStream("store", "s");
    await Promise.all([stream.write(Uint8Array.of(1)), stream.end(), node.stop()]);
  });
  store.loop.setImmediate(() => void store.node.stop());
  await settle();
  expect(store.node.explain()).toEqual([]);
});

it.each([0, 3_600_000])(
  "delivers or reports a message to itself, with drainTimeoutMs %i",
  async (drainTimeoutMs) => {
    const alice = tcpNode("alice", { drainTimeoutMs });
    alice.onMessage("m", () => {});
    await alice.start();
    alice.send("alice", "m", EMPTY);
    await alice.stop();
    expect([alice.metrics().messagesReceived, alice.explain()]).toEqual(
      drainTimeoutMs ? [1, []] : [0, [doubt("alice")]],
    );
  },
);

it("reports the last 100 clients that have left without their messages", async () => {
  const { store, clients, settle } = lab(0);
  const names = Array.from({ length: 105 }, (_, at) => `client ${at}`);
  await clients(names, async (node) => store.node.send(node.nodeId, "m", EMPTY));
  await settle();
  store.loop.setImmediate(() => void store.node.stop());
  await settle();
  expect(store.node.explain()).toEqual(Array(100).fill(doubt("client \\d+", "before stop")));
});

describe("with a node that only returns the IDs of pings", () => {
  async function connected() {
    const alice = tcpNode("alice", { flushTimeoutMs: 3_600_000 });
    await alice.start();
    const socket = await greeted(alice.address, "old", "alice");
    const pongs = [];
    const decoder = new FrameDecoder(1_024, (kind, _, id) => {
      if (kind === FRAME.PING) socket.write(frame(FRAME.PONG, 0, id), () => socket.emit("ponged"));
      if (kind === FRAME.PONG) pongs.push(id);
    });
    socket.on("data", (chunk) => decoder.push(chunk)).resume();
    return { alice, socket, pongs };
  }

  it("stop() confirms the last messages", async () => {
    const { alice } = await connected();
    alice.send("old", "m", EMPTY);
    await alice.stop();
    expect(alice.explain()).toEqual([]);
  });

  it("a later request confirms earlier messages before it leaves", async () => {
    const { alice, socket } = await connected();
    alice.send("old", "m", EMPTY);
    alice.request("old", "r", EMPTY).catch(() => {});
    await once(socket, "ponged");
    socket.end();
    await nextPeerEvent(alice, "old", "down");
    await alice.stop();
    expect(alice.explain()).toEqual([]);
  });

  it.each([1, 40])(
    "its last ping is not answered after a listener's stop() at %i",
    async (last) => {
      const { alice, socket, pongs } = await connected();
      let count = 0;
      alice.onMessage("m", () => void (++count === last && alice.stop()));
      const messages = Array(last + 1).fill(frame(FRAME.MESSAGE, 0, 0));
      const name = frame(FRAME.NAME, 0, 0, Buffer.from("m"));
      socket.write(Buffer.concat([name, ...messages, frame(FRAME.PING, 0, 2)]));
      await once(socket, "close");
      expect(count).toBe(last);
      expect(pongs).not.toContain(2);
    },
  );
});
