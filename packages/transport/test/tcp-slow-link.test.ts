import { buffer } from "node:stream/consumers";
import { VirtualClock } from "@quorate/runtime/testing";
import { createAuthority } from "@quorate/servers/certificates";
import { SlowLink } from "@quorate/servers/slow-link";
import { describe, expect, it, onTestFinished } from "vitest";
import { nextPeerEvent } from "../src/compliance/events.ts";
import { tcpClient, tcpNode } from "./tcp-node.ts";

const EMPTY = new Uint8Array();
const authority = await createAuthority();
const certificates = { alice: await authority.issue("alice"), bob: await authority.issue("bob") };

describe.each(["TCP", "TLS"])("%s", (kind) => {
  const tlsOf = (name) => (kind === "TLS" ? { tls: certificates[name] } : {});

  /** Alice's keep-alive is stricter than Bob's, so he must follow hers. */
  async function linked(bytesPerSecond, bobsClock?) {
    const clock = new VirtualClock();
    const bob = tcpNode("bob", tlsOf("bob"), { clock: bobsClock ?? clock });
    const alice = tcpClient("alice", { ...tlsOf("alice"), keepAliveMs: 1_000 }, { clock });
    const link = new SlowLink(clock, bytesPerSecond);
    onTestFinished(() => link[Symbol.dispose]());
    bob.onRequest("echo", (_, message) => message);
    await Promise.all([alice.start(), bob.start()]);
    alice.addPeer("bob", await link.open(bob.address.port));
    await link.until(nextPeerEvent(alice, "bob", "up"));
    return { clock, link, alice, bob, down: nextPeerEvent(alice, "bob", "down") };
  }

  describe.each([100_000, 1_000_000])("at %i bytes per second", (rate) => {
    it.each([1, 1_000])("delivers a backlog of 6 s in %i messages", async (count) => {
      const { link, alice, bob, down } = await linked(rate);
      const all = Promise.withResolvers();
      let received = 0;
      bob.onMessage("m", () => void (++received === count && all.resolve()));
      for (let at = 0; at < count; at++) alice.send("bob", "m", new Uint8Array((6 * rate) / count));
      await link.until(Promise.race([all.promise, down]));
      expect(received).toBe(count);
    });

    it("reports for how long each large message has been arriving", async () => {
      const { link, alice, bob } = await linked(rate);
      const both = Promise.withResolvers();
      const reports = [[]];
      bob.onArriving((from, forMs) => from === "alice" && reports.at(-1).push(forMs));
      bob.onMessage("m", () => void (reports.push([]) === 3 && both.resolve()));
      for (let at = 0; at < 2; at++) alice.send("bob", "m", new Uint8Array(2 * rate));
      await link.until(both.promise);
      expect(reports[0].at(-1)).toBeGreaterThanOrEqual(100 * reports[0].length);
      expect(reports[1][0]).toBeLessThan(reports[0].at(-1));
    });

    it("extends a request while it or its response is in transit", async () => {
      const { link, alice } = await linked(rate);
      const options = { timeoutMs: 700, maxTimeoutMs: 60_000 };
      const response = alice.request("bob", "echo", new Uint8Array(4 * rate), options);
      expect((await link.until(response)).length).toBe(4 * rate);
    });

    it.each([1, 12])("shares the link among %i uploads and prompt requests", async (count) => {
      const { clock, link, alice, bob } = await linked(rate);
      const received = [];
      bob.onStream("upload", async (_, stream) => {
        const at = received.push(0) - 1;
        for await (const chunk of stream) received[at] += chunk.length;
      });
      const opening = Array.from({ length: count }, () => alice.openStream("bob", "upload"));
      const data = new Uint8Array(10 * rate);
      for (const stream of await link.until(Promise.all(opening))) {
        stream.write(data).catch(() => {});
      }
      for (const endMs = clock.now() + 6_000; clock.now() < endMs;) {
        await link.until(alice.request("bob", "echo", EMPTY, { timeoutMs: 600 }));
      }
      expect(Math.min(...received)).toBeGreaterThan((4 * rate) / count);
    });
  });

  it("delivers the stream data that waits for its turn when the sender stops", async () => {
    const bob = tcpNode("bob", tlsOf("bob"));
    const received = Promise.withResolvers();
    bob.onStream("s", (_, stream) => received.resolve(buffer(stream)));
    await bob.start();
    const peers = { bob: bob.address };
    const alice = tcpClient("alice", { ...tlsOf("alice"), peers, flushTimeoutMs: 60_000 });
    await Promise.all([nextPeerEvent(alice, "bob", "up"), alice.start()]);
    const stream = await alice.openStream("bob", "s");
    await Promise.all([stream.write(new Uint8Array(200_000)), stream.end(), alice.stop()]);
    expect((await received.promise).length).toBe(200_000);
  });

  it.each([1, 10])("copies %i writes that fit in the window before they return", async (count) => {
    const { link, alice, bob } = await linked(1_000_000);
    const received = Promise.withResolvers();
    bob.onStream("s", (_, stream) => received.resolve(buffer(stream)));
    const stream = await link.until(alice.openStream("bob", "s"));
    const reused = Buffer.alloc(200_000 / count);
    const chunks = Array.from({ length: count }, (_, at) => Buffer.alloc(reused.length, at + 1));
    const writes = chunks.map((chunk) => stream.write(reused.fill(chunk)));
    reused.fill(0);
    await link.until(Promise.all([...writes, stream.end()]));
    expect((await link.until(received.promise)).equals(Buffer.concat(chunks))).toBe(true);
  });

  it("leaves a peer that freezes during a transfer", async () => {
    const { clock, link, alice, down } = await linked(100_000);
    const options = { timeoutMs: 700, maxTimeoutMs: 60_000 };
    const response = alice.request("bob", "echo", new Uint8Array(1_000_000), options);
    const frozenAtMs = clock.now() + 3_000;
    clock.setTimer(3_000, () => (link.bytesPerSecond = 0));
    await expect(link.until(response)).rejects.toMatchObject({ code: "timeout" });
    expect(clock.now() - frozenAtMs).toBeGreaterThan(0);
    expect(clock.now() - frozenAtMs).toBeLessThan(800);
    await link.until(down);
    expect(clock.now() - frozenAtMs).toBeLessThan(3_100);
  });

  it.each([10, 1_000])("hears from a slow listener of %i-byte messages", async (size) => {
    // Only the listener's work passes time, and no timer can fire during it.
    let busyMs = 0;
    const idle = new VirtualClock();
    const busy = { now: () => busyMs, wallTime: () => 0, setTimer: idle.setTimer.bind(idle) };
    const { link, alice, bob } = await linked(1e9, busy);
    const all = Promise.withResolvers();
    const sentAt = new Map();
    bob.onMessage("m", () => {
      sentAt.set(bob.metrics().peers["alice"].bytesSent, (busyMs += 10));
      if (busyMs === 20_000) all.resolve();
    });
    for (let at = 0; at < 2_000; at++) alice.send("bob", "m", new Uint8Array(size));
    await link.until(all.promise);
    const silences = [...sentAt.values()].map((ms, at, times) => ms - (times[at - 1] ?? 0));
    expect(Math.max(...silences)).toBeLessThan(2_000);
  });
});
