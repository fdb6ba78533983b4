import { text } from "node:stream/consumers";
import { setLogger } from "@quorate/runtime";
import { describe, expect, it, onTestFinished } from "vitest";
import { nextPeerEvent, turn } from "../src/compliance/events.ts";
import { createMemoryNetwork } from "../src/index.ts";
import { EMPTY, lab, pause } from "./lab.ts";
import { tcpNode } from "./tcp-node.ts";

/** Longer than a test may run, so a test fails if `stop` waits for the limit. */
const NO_LIMIT = 3_600_000;

/** The type of a listener does not mention its promise. */
const listen = (node, protocol, listener) => node.onMessage(protocol, listener);

async function overTcp(options) {
  const [alice, bob] = ["alice", "bob"].map((name) =>
    tcpNode(name, { ...options, connectTimeoutMs: 500 }),
  );
  await Promise.all([alice.start(), bob.start()]);
  const up = nextPeerEvent(alice, "bob", "up");
  alice.addPeer("bob", bob.address);
  await up;
  return [alice, bob];
}

async function inMemory(options) {
  const network = createMemoryNetwork(options);
  const nodes = [network.transport("alice"), network.transport("bob")];
  for (const node of nodes) onTestFinished(() => node.stop());
  await Promise.all(nodes.map((node) => node.start()));
  return nodes;
}

describe.each([
  ["TCP", overTcp],
  ["memory", inMemory],
])("stop() with drainTimeoutMs over %s", (kind, create) => {
  /** The handlers of `slow` wait for `release`. */
  async function connected(drainTimeoutMs = NO_LIMIT) {
    const [alice, bob] = await create({ drainTimeoutMs });
    const released = Promise.withResolvers();
    const warnings = [];
    setLogger({ warn: ({ code }, message) => warnings.push(`${code} ${message}`), error() {} });
    onTestFinished(() => setLogger(undefined));
    for (const node of [alice, bob]) {
      node.onRequest("echo", (_, message) => message);
      node.onRequest("slow", (_, message) => released.promise.then(() => message));
    }
    const roundTrip = () => alice.request("bob", "echo", EMPTY);
    return { alice, bob, warnings, roundTrip, release: released.resolve };
  }

  it("finishes the requests of both directions, and rejects new ones as safe to retry", async () => {
    const { alice, bob, warnings, roundTrip, release } = await connected();
    const accepted = [
      bob.request("alice", "slow", Uint8Array.of(1)),
      alice.request("bob", "slow", Uint8Array.of(2)),
    ];
    await roundTrip();
    const stopped = bob.stop();
    const rejection = { code: "overloaded", message: "bob is stopping" };
    await expect(roundTrip()).rejects.toMatchObject(rejection);
    await expect(alice.openStream("bob", "s")).rejects.toMatchObject(rejection);
    await expect(bob.start()).rejects.toMatchObject({ code: "stopped" });
    release();
    expect(await Promise.all(accepted)).toEqual([Uint8Array.of(1), Uint8Array.of(2)]);
    await stopped;
    expect(warnings).toEqual([]);
  });

  it.each(["alice", "bob"])("finishes a stream that %s has opened", async (opener) => {
    const nodes = await connected();
    const other = opener === "bob" ? "alice" : "bob";
    nodes[other].onStream("s", async (_, stream) => {
      await stream.write(Buffer.from((await text(stream)).toUpperCase()));
      await stream.end();
    });
    const stream = await nodes[opener].openStream(other, "s");
    const stopped = nodes.bob.stop();
    await nodes.roundTrip().catch(() => {});
    await Promise.all([stream.write(Buffer.alloc(3e6, "x")), stream.end()]);
    expect((await text(stream)) === "X".repeat(3e6)).toBe(true);
    await stopped;
  });

  it("waits for a handler that outlives its stream and its caller", async () => {
    const { alice, bob } = await connected();
    const [stored, order] = [Promise.withResolvers(), []];
    bob.onStream("s", async (_, stream) => {
      await Promise.all([text(stream), stream.end()]);
      order.push(await stored.promise);
    });
    await (await alice.openStream("bob", "s")).end();
    await alice.stop();
    const stopped = bob.stop().then(() => order.push("stopped"));
    for (let at = 0; at < 200; at++) await turn();
    stored.resolve("stored");
    await stopped;
    expect(order).toEqual(["stored", "stopped"]);
  });

  it.each(["alice", "bob"])("lets a handler stop its node and then call %s", async (to) => {
    const { alice, bob } = await connected();
    bob.onRequest("relay", (_, message) => (void bob.stop(), bob.request(to, "echo", message)));
    expect(await alice.request("bob", "relay", Uint8Array.of(7))).toEqual(Uint8Array.of(7));
  });

  it("ends a loop of its own requests after the one in flight", async () => {
    const { alice, roundTrip } = await connected();
    const inFlight = roundTrip();
    const stopped = alice.stop();
    await inFlight;
    await expect(roundTrip()).rejects.toMatchObject({ code: "stopped" });
    await stopped;
  });

  it("is not starved by a loop that retries at once", async () => {
    const { alice, roundTrip } = await connected();
    let attempts = 0;
    const state = { isRunning: true };
    const loop = async () => {
      while (state.isRunning && attempts++ < 100_000) await roundTrip().catch(() => {});
    };
    const loops = [loop(), loop()];
    await alice.stop();
    state.isRunning = false;
    await Promise.all(loops);
    expect(attempts).toBeLessThan(100_000);
  });

  it("waits for a listener's promise, and lets it make calls", async () => {
    const { alice, bob, release } = await connected();
    const [stopped, forwarded] = [Promise.withResolvers(), []];
    listen(bob, "m", async (_, message) => {
      stopped.resolve(bob.stop());
      forwarded.push(await bob.request("alice", "slow", message));
      forwarded.push(await bob.request("alice", "echo", message));
    });
    alice.send("bob", "m", Uint8Array.of(7));
    release();
    await stopped.promise;
    expect(forwarded).toEqual([Uint8Array.of(7), Uint8Array.of(7)]);
  });

  it("runs every request that it does not reject as safe to retry", async () => {
    const { alice, bob } = await connected();
    let [served, answered] = [0, 0];
    bob.onRequest("r", async () => (served++ === 100 && void bob.stop(), await turn(), EMPTY));
    const down = nextPeerEvent(alice, "bob", "down");
    const codes = new Set();
    const calls = [];
    const call = () =>
      alice.request("bob", "r", EMPTY).then(
        () => answered++,
        ({ code }) => codes.add(code),
      );
    for (; !(await Promise.race([down.then(() => true), turn()]));) calls.push(call());
    await Promise.all(calls);
    expect(answered).toBe(served);
    expect(["overloaded", "unreachable", "unknown-peer"]).toEqual(
      expect.arrayContaining([...codes]),
    );
  });

  it("delivers the messages that have arrived when a listener calls it", async () => {
    const { alice, bob } = await connected();
    const stopped = Promise.withResolvers();
    let count = 0;
    bob.onMessage("m", () => void (++count === 10 && stopped.resolve(bob.stop())));
    for (let at = 0; at < 100; at++) alice.send("bob", "m", EMPTY);
    await stopped.promise;
    expect(count).toBe(100);
  });

  it("says what its limit has cut, and leaves the outcome of that work unknown", async () => {
    const { alice, bob, warnings, roundTrip, release } = await connected(20);
    bob.onStream("s", () => {});
    await alice.openStream("bob", "s");
    const outcome = Promise.allSettled([alice.request("bob", "slow", EMPTY)]);
    await roundTrip();
    await bob.stop();
    release();
    const report =
      "stop() of bob cut unfinished work after 20 ms (handlers or accepted streams: 2, requests from alice: 1, streams with alice: 1); drainTimeoutMs can extend the wait";
    expect(warnings).toEqual([`QUORATE_DRAIN_INCOMPLETE ${report}`]);
    expect(bob.explain?.()).toEqual(kind === "TCP" ? [report] : undefined);
    expect(await outcome).toMatchObject([{ reason: { code: "connection-lost" } }]);
  });

  it("does not call a stream that it has cut safe to retry", async () => {
    const { alice, bob } = await connected(20);
    bob.onStream("s", () => {});
    const stream = await alice.openStream("bob", "s");
    await bob.stop();
    const lost = { code: "stream-reset", cause: { code: "connection-lost" } };
    await expect(text(stream)).rejects.toMatchObject(lost);
  });

  it("still responds from a handler that stops its node without a drain", async () => {
    const { alice, bob } = await connected(0);
    bob.onRequest("shut down", (_, message) => (void bob.stop(), message));
    expect(await alice.request("bob", "shut down", Uint8Array.of(7))).toEqual(Uint8Array.of(7));
  });
});

describe("a drain over TCP", () => {
  const DRAIN = { drainTimeoutMs: 5_000 };

  it("finishes an accepted request and message without any option", async () => {
    const { store, client, warnings } = lab(0, { delayMs: 10 });
    let isStored = false;
    listen(
      store.node,
      "order",
      async () => void (await pause(store.loop, 2_000), (isStored = true)),
    );
    store.node.onRequest("charge", async (_, message) => {
      void store.node.stop();
      await pause(store.loop, 1_000);
      return message;
    });
    const reply = await client(async (node, loop) => {
      node.send("store", "order", EMPTY);
      const response = await node.request("store", "charge", Uint8Array.of(7));
      await pause(loop, 2_000);
      return response;
    });
    expect([[...reply], isStored, warnings]).toEqual([[7], true, []]);
  });

  it("handles every message that a steady sender has had accepted", async () => {
    const { store, client, warnings } = lab(2, { delayMs: 10 }, DRAIN);
    const [accepted, reports] = await client(async (node, loop) => {
      store.loop.setTimer(300, () => void store.node.stop());
      let count = 0;
      for (; node.send("store", "m", EMPTY); count++) await pause(loop, 1);
      await node.stop();
      return [count, node.explain()];
    });
    expect([store.received, reports, warnings]).toEqual([accepted, [], []]);
  });

  it("finishes although a listener forwards each message of a steady sender", async () => {
    const { store, client, warnings } = lab(0, { delayMs: 10 }, DRAIN);
    let forwarded = 0;
    listen(
      store.node,
      "f",
      async (from) => void (await store.node.request(from, "r", EMPTY), forwarded++),
    );
    const accepted = await client(async (node, loop) => {
      node.onRequest("r", () => EMPTY);
      store.loop.setTimer(300, () => void store.node.stop());
      let count = 0;
      for (; node.send("store", "f", EMPTY); count++) await pause(loop, 5);
      await pause(loop, 1_000);
      return count;
    });
    expect([forwarded, warnings]).toEqual([accepted, []]);
  });

  it("logs a listener's rejection", async () => {
    const { store, client, warnings } = lab(0, {}, DRAIN);
    listen(store.node, "f", () => Promise.reject(new Error("full")));
    await client((node) => (node.send("store", "f", EMPTY), node.stop()));
    expect(warnings).toEqual(["QUORATE_LISTENER_FAILED"]);
  });

  it("does not leave a call waiting for a client that has gone", async () => {
    const { store, client, settle } = lab(0, { delayMs: 5 });
    const codes = [];
    const callUntilGone = async () => {
      while (codes.at(-1) !== "unknown-peer") {
        const call = () => store.node.request("client", "r", EMPTY, { timeoutMs: 60_000 });
        await Promise.all(
          [0, 3, 6].map((ms) =>
            pause(store.loop, ms)
              .then(call)
              .catch(({ code }) => codes.push(code)),
          ),
        );
      }
      return store.loop.now();
    };
    let ended: Promise<number>;
    await client(async (node) => {
      node.onRequest("r", () => EMPTY);
      store.loop.setImmediate(() => void (ended = callUntilGone()));
      await node.stop();
    }, DRAIN);
    await settle();
    expect(codes).toContain("unreachable");
    expect(await ended).toBeLessThan(1_000);
  });

  it.each([
    [3_000, "fulfilled", []],
    [9_000, "rejected", [expect.stringContaining("(confirmations from client: 1)")]],
  ])(
    "waits until its limit for a caller that stalls for %i ms",
    async (stallMs, status, reports) => {
      const { store, client } = lab(0, { bufferBytes: 65_536 }, DRAIN);
      store.node.onRequest("large", () => (void store.node.stop(), new Uint8Array(1e6)));
      const outcome = await client((node, loop) => {
        const response = node.request("store", "large", EMPTY, { timeoutMs: 60_000 });
        loop.setImmediate(() => loop.work(stallMs));
        return Promise.allSettled([response]);
      });
      expect([outcome[0].status, store.node.explain()]).toEqual([status, reports]);
    },
  );
});
