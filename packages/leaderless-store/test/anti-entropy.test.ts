import { pause } from "@quorate/runtime";
import { TransportError } from "@quorate/transport";
import { beforeEach, expect, it, onTestFinished, vi } from "vitest";
import { NODES, VirtualStore } from "../sim/virtual-store.ts";
import { decode, encode } from "../src/codec.ts";
import { Replica } from "../src/core/replica.ts";
import { DEFAULT_SIZES } from "../src/stored-replica.ts";

const KEYS = 20;
let store: VirtualStore;
const nodeOf = (name) => store.running.get(name).node;

/** n3 has lost its disk, and will need a full copy. It asks n1 first. */
beforeEach(async () => {
  store = new VirtualStore({ sizes: { ...DEFAULT_SIZES, pageBytes: 3_000 } });
  for (const name of NODES) await store.start(name);
  for (let key = 0; key < KEYS; key++) await store.run(store.clientAt("n1").put(`${key}`, "soup"));
  await store.clock.advance(5_000);
  await store.stop("n3");
  store.disks.delete("n3");
});

it("reports repeated failures to sync as a problem, until a sync succeeds", async () => {
  expect(nodeOf("n1").metrics().problems).toBe(0);
  await store.clock.advance(30_000);
  expect(nodeOf("n1").metrics().problems).toBe(1);
  await store.start("n3");
  await store.clock.advance(10_000);
  expect(nodeOf("n1").metrics().problems).toBe(0);
});

it("leaves a peer with a hung disk as quickly as a silent one", async () => {
  store.disks.get("n1").onOperation = () => new Promise(() => {});
  await store.run(store.clientAt("n1").put("0", "tea"));
  await store.start("n3");
  await store.clock.advance(6_000);
  expect(nodeOf("n3").size).toBe(KEYS);
});

it.for([
  { slow: ["n1"], withinMs: 15_000 },
  { slow: ["n1", "n2"], withinMs: 100_000 },
])("catches up within $withinMs ms if $slow respond slowly", async ({ slow, withinMs }) => {
  await store.start("n3");
  const { transport } = store.running.get("n3");
  const request = transport.request.bind(transport);
  transport.request = async (peer, ...rest) => {
    if (slow.includes(peer)) await pause(store.clock, 6_000);
    return request(peer, ...rest);
  };
  await store.clock.advance(withinMs);
  expect(nodeOf("n3").size).toBe(KEYS);
});

/** Starts n3, and counts the pages of full copies that it requests from each peer. */
async function countCopiedPages(responseMs) {
  const pages = { n1: 0, n2: 0 };
  for (const [peer, ms] of Object.entries(responseMs)) store.responseMs.set(peer, ms);
  await store.start("n3");
  const { transport } = store.running.get("n3");
  const request = transport.request.bind(transport);
  transport.request = (peer, protocol, message, options) => {
    if (decode(message).kind === "copy") pages[peer]++;
    return request(peer, protocol, message, options);
  };
  return pages;
}

it("copies only one page from a second peer that is no faster", async () => {
  const pages = await countCopiedPages({ n1: 2_000, n2: 2_000 });
  await store.clock.advance(40_000);
  expect(nodeOf("n3")).toMatchObject({ size: KEYS, isRecovering: false });
  expect(pages).toEqual({ n1: 10, n2: 1 });
});

it("abandons a slow full copy once a faster peer has sent everything", async () => {
  const pages = await countCopiedPages({ n1: 2_000 });
  await store.clock.advance(6_000);
  expect(nodeOf("n3").size).toBe(KEYS);
  await store.clock.advance(30_000);
  expect(nodeOf("n3").isRecovering).toBe(false);
  expect(pages).toEqual({ n1: 2, n2: 10 });
});

it("stops without waiting for its full copies, and requests no further page", async () => {
  const pages = await countCopiedPages({ n1: 2_000, n2: 2_000 });
  await store.clock.advance(11_000);
  const before = { ...pages, nowMs: store.clock.now() };
  await store.run(nodeOf("n3").stop());
  expect(store.clock.now() - before.nowMs).toBeLessThan(100);
  await store.clock.advance(30_000);
  expect(before).toMatchObject(pages);
});

it("finishes only one of two full copies that complete together", async () => {
  store = new VirtualStore();
  for (const name of NODES) await store.start(name);
  await store.run(store.clientAt("n1").put("key", "soup"));
  await store.clock.advance(5_000);
  await store.stop("n3");
  store.disks.delete("n3");
  const original = Reflect.get(Replica.prototype, "finishCopy");
  // A large store takes many steps.
  const finishCopy = vi.spyOn(Replica.prototype, "finishCopy").mockImplementation(function* (copy) {
    for (let step = 0; step < 50; step++) yield ["key"];
    yield* original.call(this, copy);
  });
  onTestFinished(() => finishCopy.mockRestore());
  store.responseMs.set("n1", 500);
  await store.start("n3");
  const { transport } = store.running.get("n3");
  const request = transport.request.bind(transport);
  const gate = pause(store.clock, 8_000);
  transport.request = async (peer, protocol, message, options) => {
    const response = await request(peer, protocol, message, options);
    if (decode(message).kind === "copy") await gate;
    return response;
  };
  await store.clock.advance(12_000);
  expect(nodeOf("n3")).toMatchObject({ size: 1, isRecovering: false });
  expect(finishCopy).toHaveBeenCalledTimes(1);
});

/** Writes a key of several parts, and starts n3, whose requests pass through `intercept`. */
async function catchUpWithLargeKey(intercept) {
  store = new VirtualStore();
  for (const name of ["n1", "n2"]) await store.start(name);
  const value = Buffer.alloc(2_500_000, "leek soup");
  await store.run(store.clientAt("n1").put("key", value));
  for (const peer of ["n1", "n2"]) store.network.partition("n3", peer);
  await store.start("n3");
  const { transport } = store.running.get("n3");
  const request = transport.request.bind(transport);
  transport.request = (peer, protocol, message, options) =>
    intercept(decode(message), (sent) => request(peer, protocol, encode(sent), options), options);
  store.network.heal();
  await store.clock.advance(700_000);
  const { values } = await store.run(store.clientAt("n3", { nodes: ["n3"], copies: 1 }).get("key"));
  expect(values.map((each) => value.equals(each))).toEqual([true]);
}

it("assembles a large value from its parts", async () => {
  const offsets: number[] = [];
  await catchUpWithLargeKey((request, send) => {
    if (request.kind === "value") offsets.push(request.offset);
    return send(request);
  });
  expect(offsets).toEqual([0, 2 ** 17, 2 ** 17 + 2 ** 20, 2 ** 17 + 2 ** 21]);
});

it("fetches a large key that is always replaced before its second part", async () => {
  await catchUpWithLargeKey((request, send) =>
    send(request.offset > 0 ? { ...request, dot: ["replaced", 1] } : request),
  );
  expect(nodeOf("n3").isRecovering).toBe(false);
});

it("fetches a value that arrives whole over a link that can carry only one in time", async () => {
  let transfers = 0;
  await catchUpWithLargeKey(async (request, send, { maxTimeoutMs }) => {
    if (request.kind !== "value") return send(request);
    transfers++;
    let leftMs = 200_000;
    for (let ms = 0; ms < maxTimeoutMs && leftMs > 0; ms += 1_000) {
      await pause(store.clock, 1_000);
      leftMs -= 1_000 / transfers;
    }
    transfers--;
    if (leftMs > 0) throw new TransportError("timeout", "the link is too slow");
    return send({ ...request, offset: undefined });
  });
  expect(nodeOf("n3").size).toBe(1);
});
