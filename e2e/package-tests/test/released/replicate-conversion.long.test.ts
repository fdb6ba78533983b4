import { readFile } from "node:fs/promises";
import { join } from "node:path";
import { deserialize } from "node:v8";
import { replicate } from "@quorate/raft";
import { setLogger } from "@quorate/runtime";
import { unsupportedRelease } from "@quorate/runtime/internal";
import { createMemoryNetwork } from "@quorate/transport";
import { describe, expect, it, onTestFinished } from "vitest";
import { first, PEERS, second } from "./0.2.0/crashed-replicate/program.mjs";
import { releases, storedData } from "./releases.ts";

const SOON = { timeout: 60_000 };
const PATIENT = { timeoutMs: 60_000 };
const EDITED = { actions: { ...first.actions, pay: (state) => void (state.photo[1] += 2) } };

async function open(recording, name) {
  const directory = join(await storedData(recording), name);
  const expected = deserialize(await readFile(join(directory, "expected.bin")));
  const warnings = [];
  setLogger({ warn: ({ code }) => warnings.push(code), error: ({ code }) => warnings.push(code) });
  onTestFinished(() => setLogger(undefined));
  const network = createMemoryNetwork();
  const start = async (at, code = {}) => {
    const listen = PEERS[at];
    const place = { directory: join(directory, listen[0]), listen, peers: PEERS, ...PATIENT };
    const node = await replicate(
      { ...first, ...code, ...place },
      { createTransport: (address) => network.transport(address) },
    );
    onTestFinished(() => node.stop());
    return node;
  };
  const expectWhole = async (node, shopOf = (state) => state) => {
    const isShared = (shop) => shop.orders.every((order) => shop.byId.get(order.id) === order);
    expect(await node.read(shopOf)).toEqual(expected.state);
    expect(await node.read((state) => isShared(shopOf(state)))).toBe(true);
    expect(await node.timers.list()).toEqual(expected.timers);
  };
  const startAll = (code) => Promise.all(PEERS.map((_, at) => start(at, code)));
  return { network, warnings, start, startAll, expectWhole };
}

describe.each(releases("crashed-replicate"))("nodes of $release that crashed", (recording) => {
  it("have every call and timer, also when they start again without the actions", async () => {
    const { startAll, expectWhole, warnings } = await open(recording, "calls");
    for (const code of [{}, { actions: { remove: () => {} } }]) {
      const nodes = await startAll(code);
      for (const node of nodes) await expectWhole(node);
      await Promise.all(nodes.map((node) => node.stop()));
    }
    expect(warnings).toEqual([]);
  });

  it("serve without one member, which later catches up although its actions differ", async () => {
    const { start, expectWhole } = await open(recording, "calls");
    for (const node of [await start(0), await start(1)]) await expectWhole(node);
    await expectWhole(await start(2, EDITED));
  });

  it("complete the migration that the crash interrupted", async () => {
    const { start, expectWhole } = await open(recording, "migration");
    const upgraded = [await start(0, second), await start(1, second)];
    await start(2);
    for (const node of upgraded) await expectWhole(node, (state) => state.shop);
  });

  it("can still be rolled back to the version before that migration", async () => {
    const { startAll, expectWhole } = await open(recording, "migration");
    for (const node of await startAll()) await expectWhole(node);
  });
});

describe("a log of calls", () => {
  const recording = releases("crashed-replicate").find(({ release }) => release === "0.2.0");

  it.each([
    ["an edited action", EDITED, '"pay"'],
    ["a missing action", { actions: { ...first.actions, pay: undefined } }, '"pay"'],
    ["a new version", second, '"place"'],
  ])("is refused with %s, until one node has the right ones", async (_, code, action) => {
    const { start, startAll, expectWhole } = await open(recording, "calls");
    const actions = Object.fromEntries(Object.entries(code.actions).filter(([, given]) => given));
    const nodes = await startAll({ ...code, actions });
    const refusal = { code: "out-of-sync", message: expect.stringContaining(action) };
    for (const node of nodes) await expect(node.ready()).rejects.toMatchObject(refusal);
    expect(nodes.map((node) => node.health().isCaughtUp)).toEqual([false, false, false]);
    for (const node of nodes) expect(node.explain()[0]).toContain(action);
    await nodes[2].stop();
    await start(2);
    await expect.poll(() => nodes[0].status().isReady, SOON).toBe(true);
    await expectWhole(nodes[0], (state) => state.shop ?? state);
  });

  it("is accepted as edited actions replay it, once repair() is called", async () => {
    const nodes = await (await open(recording, "calls")).startAll(EDITED);
    await nodes[1].repair();
    await expect.poll(() => nodes[0].status().isReady, SOON).toBe(true);
    expect(await nodes[0].read((state) => state.photo[1])).toBe(2);
  });

  it("is not replaced by repair() while another node can reproduce it", async () => {
    const { start, expectWhole } = await open(recording, "calls");
    await start(0);
    const edited = await start(1, EDITED);
    await edited.repair();
    await expectWhole(edited);
  });

  it("stays as it is while a member runs 0.2.0, which is refused by name", async () => {
    const { network, start, expectWhole } = await open(recording, "calls");
    await using old = network.transport(PEERS[2]);
    const profile = { version: 1, actions: [], timeMs: Date.now(), migrationMs: 0 };
    old.onRequest("quorate.replicate/version", () => Buffer.from(JSON.stringify(profile)));
    await old.start();
    const nodes = [await start(0), await start(1)];
    for (const node of nodes) {
      await expect.poll(() => node.explain()[0], SOON).toBe(unsupportedRelease("c:1"));
      await expect(node.ready({ timeoutMs: 500 })).rejects.toMatchObject({ code: "unavailable" });
      expect(node.health()).toEqual({ isAlive: true, isCaughtUp: false });
    }
    await old.stop();
    await expect.poll(() => nodes[0].status().isReady, SOON).toBe(true);
    await expectWhole(nodes[0]);
  });
});
