import { buffer } from "node:stream/consumers";
import { describe, expect, it } from "vitest";
import { EMPTY, lab, PATIENT } from "./lab.ts";

const sendAndStop = (count, bytes, before?) => async (node, loop) => {
  const startMs = loop.now();
  before?.();
  for (let at = 0; at < count; at++) node.send("store", "m", new Uint8Array(bytes));
  await node.stop();
  return { seconds: Math.round((loop.now() - startMs) / 1_000), reports: node.explain() };
};
const unconfirmed = (reason) => [
  expect.stringContaining(`to store may not have arrived: ${reason}`),
];

describe("stop()", () => {
  it.each([
    ["a slow listener", 120, 30_000, 100, {}],
    ["a very slow listener", 15, 10, 800, {}],
    ["a slow link", 1_200, 1_000, 0, { bytesPerMs: 100 }],
  ])("waits for %s, each time that a script runs", async (_, count, bytes, workMs, link) => {
    const { store, client, warnings } = lab(workMs, link);
    for (const run of [1, 2]) {
      expect(await client(sendAndStop(count, bytes))).toEqual({ seconds: 12, reports: [] });
      expect(store.received).toBe(run * count);
    }
    expect(warnings).toEqual([]);
  });

  it.each([
    ["its cap", 3_000, 100, undefined, 30, "stop() has waited for 30000 ms"],
    ["flushTimeoutMs", 100, 100, 2_000, 2, "stop() has waited for 2000 ms"],
    ["a call of 2 s", 100, 2_000, undefined, 1, "store was silent for 1000 ms"],
  ])(
    "warns at %s, and what was read ahead still arrives",
    async (_, count, workMs, flushTimeoutMs, seconds, reason) => {
      const { store, client, warnings, settle } = lab(workMs);
      const result = await client(sendAndStop(count, 3e6 / count), { flushTimeoutMs });
      expect(result).toEqual({ seconds, reports: unconfirmed(reason) });
      expect(warnings).toEqual(["QUORATE_FLUSH_INCOMPLETE"]);
      await settle();
      expect(store.received).toBe(count);
    },
  );

  it.each([0, 50])(
    "reports earlier losses to a peer that had been gone for %i ms",
    async (goneMs) => {
      const { store, client, warnings } = lab(0);
      const reports = await client(async (node, loop) => {
        const pause = (ms) => new Promise((resolve) => loop.setTimer(ms, resolve));
        store.loop.exit(false);
        if (goneMs > 0) await pause(goneMs).then(() => node.addPeer("store", { port: 1 }));
        expect(node.send("store", "m", EMPTY)).toBe(true);
        await pause(500);
        await node.stop();
        return node.explain();
      });
      expect([reports, warnings]).toEqual([unconfirmed("before stop()"), []]);
    },
  );

  it("reports messages that were sent after the peer's FIN had arrived", async () => {
    const { store, client } = lab(0);
    const { reports } = await client(async (node, loop) => {
      store.loop.exit(false);
      loop.work(1);
      await new Promise((resolve) => loop.setImmediate(() => loop.setImmediate(resolve)));
      return sendAndStop(1, 10)(node, loop);
    });
    expect(reports).toEqual(unconfirmed("store disconnected"));
  });

  it.each(
    [0, 1, 10].flatMap((workMs) => [
      [workMs, 0],
      [workMs, 1],
    ]),
  )(
    "loses nothing to a store that stalls outside its listener of %i ms, after %i messages",
    async (workMs, earlier) => {
      const { store, client, settle } = lab(workMs, { bufferBytes: 2 ** 20, delayMs: 0.2 });
      await client(async (node, loop) => {
        if (earlier) node.send("store", "m", EMPTY);
        store.loop.setTimer(10, () => store.loop.work(2_000));
        await new Promise((resolve) => loop.setTimer(20, resolve));
        await sendAndStop(2_000, 1_000)(node, loop);
      });
      await settle();
      expect(store.received).toBe(2_000 + earlier);
    },
  );

  it.each([0, 1_000])(
    "leaves the rest to the kernel after a flushTimeoutMs of %i",
    async (flushTimeoutMs) => {
      const { store, client, settle } = lab(0, { bytesPerMs: 1_000 });
      await client(sendAndStop(2_500, 1_000), { flushTimeoutMs });
      await settle();
      expect(store.received).toBe(2_500);
    },
  );

  it("loses nothing to a stalled store whose listener works after an await", async () => {
    const { store, client, settle } = lab(0, { bufferBytes: 2 ** 21, delayMs: 0.2 });
    store.node.onMessage("later", () => queueMicrotask(() => store.loop.work(2)));
    await client(async (node) => {
      store.loop.work(2_000);
      for (let at = 0; at < 2_000; at++) node.send("store", "later", new Uint8Array(1_000));
      await node.stop();
    });
    await settle();
    expect(store.node.metrics().messagesReceived).toBe(2_000);
  });

  it("loses nothing to a stalled store that was asked for a receipt in between", async () => {
    const { store, client, settle } = lab(0, { bufferBytes: 2 ** 20, delayMs: 0.2 });
    await client(async (node, loop) => {
      store.loop.work(3_000);
      node.send("store", "m", EMPTY);
      await new Promise((resolve) => loop.setTimer(500, resolve));
      await sendAndStop(2_000, 1_000)(node, loop);
    });
    await settle();
    expect(store.received).toBe(2_001);
  });

  it("waits through silence for as long as an explicit flushTimeoutMs allows", async () => {
    const result = await lab(20_000).client(sendAndStop(2, 10), { flushTimeoutMs: 60_000 });
    expect(result).toEqual({ seconds: 40, reports: [] });
  });

  it.each([
    [0, []],
    [3, ["QUORATE_FLUSH_INCOMPLETE"]],
  ])("reports a peer that stops %i s later, with the warnings %j", async (seconds, expected) => {
    const { store, client, warnings } = lab(10, {}, { drainTimeoutMs: 0 });
    const stopLater = () => store.loop.setTimer(1_000 * seconds, () => void store.node.stop());
    const result = await client(sendAndStop(1_000, 10, stopLater));
    expect(result).toEqual({ seconds, reports: unconfirmed("store disconnected") });
    expect(warnings).toEqual(expected);
  });
});

describe("a request with maxTimeoutMs", () => {
  it.each([1, 40])("survives in a backlog of 20 s from %i clients", async (count) => {
    const { store, clients } = lab(10);
    const names = Array.from({ length: count }, (_, at) => `client ${at}`);
    await clients(names, (node) =>
      Promise.all(
        Array.from({ length: 2_000 / count }, () => node.request("store", "r", EMPTY, PATIENT)),
      ),
    );
    expect(store.received).toBe(2_000);
  });

  it("survives among requests that have waited for room in the store's queue", async () => {
    const limits = { maxMessageBytes: 500_000, maxQueuedBytesPerPeer: 500_000 };
    const { store, client } = lab(50, { bytesPerMs: 1_000, bufferBytes: 16_384 }, limits);
    store.node.onRequest("large", () => new Uint8Array(400_000));
    const protocols = ["large", "large", ...Array(200).fill("r")];
    await client((node) =>
      Promise.all(protocols.map((each) => node.request("store", each, EMPTY, PATIENT))),
    );
    expect(store.loop.longestIterationMs).toBeLessThan(300);
  });

  it("survives behind a message that takes 4 s to arrive", async () => {
    const { store, client } = lab(0, { bytesPerMs: 1_000 });
    await client((node) => {
      node.send("store", "m", new Uint8Array(4e6));
      return node.request("store", "r", EMPTY, PATIENT);
    });
    expect(store.received).toBe(2);
  });
});

describe("a consumer that works for 100 ms after an await leaves the event loop its turns", () => {
  const many = (call) => Promise.all(Array.from({ length: 100 }, call));
  const later = (loop) => async () => (
    await Promise.resolve(),
    await Promise.resolve(),
    loop.work(100),
    EMPTY
  );

  it.each(["a handler", "a listener", "a waiting handler"])("as %s", async (role) => {
    const limits = { maxMessageBytes: 500_000, maxQueuedBytesPerPeer: 500_000 };
    const { store, client } = lab(0, { bytesPerMs: 1_000, bufferBytes: 16_384 }, limits);
    store.node.onRequest("later", later(store.loop));
    store.node.onMessage("later", () => void later(store.loop)());
    store.node.onRequest("large", () => new Uint8Array(400_000));
    const clientMs = await client(async (node, loop) => {
      const request = (protocol) => node.request("store", protocol, EMPTY, PATIENT);
      if (role === "a waiting handler") for (const _ of [1, 2]) void request("large");
      if (role === "a listener") await many(() => node.send("store", "later", EMPTY));
      else await many(() => request("later"));
      await request("ping");
      return loop.longestIterationMs;
    });
    expect(Math.max(clientMs, store.loop.longestIterationMs)).toBeLessThan(550);
  });

  it.each([1, 20])("as the late reader of %i streams", async (count) => {
    const { store, client } = lab(0);
    store.node.onStream("s", async (_from, stream) => {
      await new Promise((resolve) => store.loop.setTimer(1_000, resolve));
      for await (const _ of stream) store.loop.work(100);
      await stream.end();
    });
    await client((node) =>
      Promise.all(
        Array.from({ length: count }, async () => {
          const stream = await node.openStream("store", "s");
          for (let at = 0; at < 20; at++) await stream.write(new Uint8Array(40));
          await Promise.all([stream.end(), buffer(stream)]);
        }),
      ),
    );
    expect(store.loop.longestIterationMs).toBeLessThan(550);
  });
});

it("callers that work after their responses do not let the others time out", async () => {
  const { store, client } = lab(0);
  store.node.onRequest("large", () => new Uint8Array(1_000));
  const call = async (node, loop) => {
    node.send("store", "m", EMPTY);
    await node.request("store", "large", EMPTY, { timeoutMs: 2_000 });
    loop.work(10);
  };
  const outcomes = await client((node, loop) =>
    Promise.allSettled(Array.from({ length: 500 }, () => call(node, loop))),
  );
  expect(outcomes.filter(({ status }) => status === "rejected")).toEqual([]);
});

it.each([5, 85, 200])(
  "a handler that batches by microtask, for %i ms, keeps its batches",
  async (commitMs) => {
    const { store, client } = lab(0);
    let commit;
    let commits = 0;
    const run = () => ((commit = undefined), commits++, store.loop.work(commitMs), EMPTY);
    store.node.onRequest("put", () => (commit ??= Promise.resolve().then(run)));
    await client(async (node) => {
      node.send("store", "m", EMPTY);
      for (let round = 0; round < 20; round++)
        await Promise.all(Array.from({ length: 1_000 }, () => node.request("store", "put", EMPTY)));
    });
    expect(commits).toBeLessThan(60);
  },
);

it("a stream of tiny writes does not overfill a small queue", async () => {
  const limits = { maxMessageBytes: 4_096, maxQueuedBytesPerPeer: 4_096 };
  const { store, client } = lab(0, {}, limits);
  store.node.onStream("s", async (_, stream) => {
    await Promise.all(Array.from({ length: 1_000 }, () => stream.write(Uint8Array.of(1))));
    await stream.end();
  });
  const received = await client(async (node) => buffer(await node.openStream("store", "s")));
  expect(received).toHaveLength(1_000);
});

it("tiny streams do not slow down the next large one", async () => {
  const { store, client } = lab(0, { delayMs: 100 });
  store.node.onStream("s", (_, stream) => buffer(stream).then(() => stream.end()));
  const roundTrips = [];
  await client(async (node, loop) => {
    for (const bytes of [4e6, 1e6, 10, 10, 10, 1e6]) {
      const startMs = loop.now();
      const stream = await node.openStream("store", "s");
      await Promise.all([stream.write(new Uint8Array(bytes)), stream.end(), buffer(stream)]);
      roundTrips.push(Math.round((loop.now() - startMs) / 200));
    }
  });
  expect(roundTrips.slice(1)).toEqual([2, 2, 2, 2, 2]);
});

it("a connection carries any number of protocols over time", async () => {
  const { store, client } = lab(0);
  await client(async (node) => {
    for (let at = 0; at < 40_000; at++) {
      for (const protocol of [`group ${at}`, "m"]) node.send("store", protocol, EMPTY);
    }
    await node.stop();
  });
  expect(store.node.metrics()).toMatchObject({
    messagesReceived: 40_000,
    messagesUnhandled: 40_000,
  });
});
