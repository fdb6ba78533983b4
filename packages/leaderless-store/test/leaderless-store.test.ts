import { pause, seededRandom } from "@quorate/runtime";
import { MemoryFileSystem, VirtualClock } from "@quorate/runtime/testing";
import { createMemoryNetwork } from "@quorate/transport";
import { setImmediate } from "node:timers/promises";
import { afterEach, beforeEach, describe, expect, it } from "vitest";
import { decode, encode } from "../src/codec.ts";
import { createLeaderlessClient, LeaderlessSets, startLeaderlessNode } from "../src/index.ts";
import { protocolOf } from "../src/protocol.ts";

const NODES = ["n1", "n2", "n3"];

describe("a store without a leader", () => {
  let clock;
  let network;
  let disks;
  let running;

  beforeEach(async () => {
    clock = new VirtualClock();
    network = createMemoryNetwork({}, { clock, random: seededRandom("network") });
    disks = new Map(NODES.map((name) => [name, new MemoryFileSystem()]));
    running = new Map();
    for (const name of NODES) await start(name);
  });

  afterEach(async () => {
    for (const name of running.keys()) await stop(name);
  });

  async function start(name, options = {}) {
    const transport = network.transport(name);
    await transport.start();
    const parts = { transport, clock, fileSystem: disks.get(name), random: seededRandom(name) };
    const own = { directory: "/store", nodes: NODES, ...options };
    const node = await settled(startLeaderlessNode(own, parts));
    const others = NODES.filter((each) => each !== name);
    const client = createLeaderlessClient({ nodes: [name, ...others] }, { transport, clock });
    running.set(name, { node, transport, client });
  }

  async function stop(name) {
    const { node, transport } = running.get(name);
    const stopped = node.stop();
    await settled(stopped);
    await transport.stop();
    running.delete(name);
  }

  /** Lets time pass, and the disks in memory have their turns, until it is settled. */
  async function settled(promise) {
    const settling = new AbortController();
    const end = () => settling.abort();
    promise.then(end, end);
    while (!settling.signal.aborted) {
      await clock.advance(1);
      await setImmediate();
    }
    return promise;
  }

  const at = (name) => running.get(name).client;
  const get = async (name, key, options) => {
    const { values, context } = await settled(at(name).get(key, options));
    return { texts: values.map((value) => Buffer.from(value).toString()).toSorted(), context };
  };
  const put = (name, key, value, options) => settled(at(name).put(key, value, options));

  it("has what was written at any node, and replaces what its writer has seen", async () => {
    expect(await put("n1", "cart", "soup")).toMatchObject({ kind: "written" });
    const { texts, context } = await get("n2", "cart");
    expect(texts).toEqual(["soup"]);
    await put("n3", "cart", "tea", { context });
    expect((await get("n1", "cart")).texts).toEqual(["tea"]);
  });

  it("keeps both of two values that were written without knowing of each other", async () => {
    await Promise.all([put("n1", "cart", "soup"), put("n2", "cart", "tea")]);
    const { texts, context } = await get("n3", "cart", { copies: 3 });
    expect(texts).toEqual(["soup", "tea"]);
    const { transport } = running.get("n3");
    const resolve = (values) => Buffer.from(values.map(String).toSorted().join(" and "));
    const one = createLeaderlessClient({ nodes: NODES, copies: 3, resolve }, { transport, clock });
    const [value, ...others] = (await settled(one.get("cart"))).values;
    expect([value.toString(), others]).toEqual(["soup and tea", []]);
    await put("n3", "cart", "soup, tea", { context });
    expect((await get("n1", "cart", { copies: 3 })).texts).toEqual(["soup, tea"]);
  });

  it("takes writes while a node reaches no other, and all have them once it does", async () => {
    const { transport } = running.get("n3");
    await stop("n1");
    await stop("n2");
    expect(await put("n3", "cart", "soup", { copies: 1 })).toMatchObject({ kind: "written" });
    expect(await put("n3", "cart", "tea", { copies: 2 })).toMatchObject({ kind: "unknown" });
    expect(transport.nodeId).toBe("n3");
    await start("n1");
    await start("n2");
    await settled(pause(clock, 10_000, []));
    for (const name of ["n1", "n2"]) {
      expect((await get(name, "cart", { copies: 1 })).texts).toEqual(["soup", "tea"]);
    }
  });

  it("what was deleted does not return with a node that was away, and leaves nothing behind", async () => {
    await put("n1", "cart", "soup", { copies: 3 });
    await stop("n3");
    const { context } = await get("n1", "cart");
    expect(await settled(at("n1").delete("cart", { context }))).toMatchObject({
      kind: "written",
    });
    await start("n3");
    await settled(pause(clock, 10_000, []));
    for (const name of NODES) {
      expect((await get(name, "cart", { copies: 1 })).texts).toEqual([]);
      expect(running.get(name).node.size).toBe(0);
    }
  });

  it("loses nothing with a disk: a node that has lost it gets all keys from the others", async () => {
    for (let key = 0; key < 50; key++) await put("n1", `order/${key}`, `${key}`, { copies: 3 });
    await settled(pause(clock, 10_000, [])); // all know that all have them
    await stop("n2");
    disks.set("n2", new MemoryFileSystem());
    await start("n2");
    await settled(pause(clock, 10_000, []));
    expect(running.get("n2").node.size).toBe(50);
    expect((await get("n2", "order/7", { copies: 1 })).texts).toEqual(["7"]);
  });

  it("has what it has acknowledged after a power failure of all nodes at once", async () => {
    for (let key = 0; key < 20; key++) await put("n1", `order/${key}`, `${key}`);
    for (const name of NODES) {
      disks.get(name).crash(seededRandom(name));
      await stop(name);
    }
    for (const name of NODES) await start(name);
    await settled(pause(clock, 10_000, []));
    for (let key = 0; key < 20; key++) {
      expect((await get("n3", `order/${key}`)).texts).toEqual([`${key}`]);
    }
  });

  it("goes on where nodes come and go: a new one gets all, and the rest miss nobody who left", async () => {
    let nodes = ["n1", "n2"];
    for (const name of ["n1", "n2", "n3"]) await stop(name);
    for (const name of nodes) await start(name, { nodes: () => nodes });
    await put("n1", "cart", "soup");
    await settled(pause(clock, 10_000, []));
    nodes = ["n1", "n3"];
    await stop("n2");
    await start("n3", { nodes: () => nodes });
    await settled(pause(clock, 10_000, []));
    expect((await get("n3", "cart", { copies: 1 })).texts).toEqual(["soup"]);
    const { transport } = running.get("n1");
    const client = createLeaderlessClient({ nodes: () => nodes }, { transport, clock });
    expect(await settled(client.put("cart", "tea"))).toEqual({ kind: "written", copies: 2 });
  });

  it("takes the next write elsewhere when a node has not answered one", async () => {
    const paused = network.transport("n0");
    paused.onRequest("quorate/leaderless/store", () => new Promise(() => {}));
    await paused.start();
    const { transport } = running.get("n3");
    const client = createLeaderlessClient({ nodes: ["n0", ...NODES] }, { transport, clock });
    expect(await settled(client.put("cart", "soup"))).toEqual({ kind: "unknown", copies: 0 });
    expect(await settled(client.put("cart", "tea"))).toEqual({ kind: "written", copies: 3 });
    await paused.stop();
  });

  describe("has sets", () => {
    const setsAt = (name) => new LeaderlessSets(at(name));
    const names = async (name) => [...(await settled(setsAt(name).get("cart"))).values()];
    const add = (name, ...elements) =>
      settled(setsAt(name).update("cart", () => ({ add: elements })));
    const remove = (name, element) =>
      settled(
        setsAt(name).update("cart", (elements) => ({
          remove: [...elements].filter(([, each]) => each === element).map(([id]) => id),
        })),
      );

    it("which are changed on both sides of a cut: nothing added is lost, nothing removed returns", async () => {
      await add("n1", "soup", "rice");
      for (const name of ["n1", "n2"]) network.partition(name, "n3");
      await add("n1", "tea");
      await remove("n1", "soup");
      await remove("n3", "rice");
      await add("n3", "rice");
      expect(await names("n3")).toEqual(["soup", "rice"]);
      network.heal();
      await settled(pause(clock, 10_000, []));
      for (const name of NODES) expect(await names(name)).toEqual(["tea", "rice"]);
    });

    it("which one node alone still reads and writes", async () => {
      await add("n1", "soup");
      await settled(pause(clock, 10_000, []));
      await stop("n1");
      await stop("n2");
      const { written, elements } = await add("n3", "tea");
      expect(written).toEqual({ kind: "unknown", copies: 1 });
      expect([...elements.values()]).toEqual(["soup", "tea"]);
      expect(await names("n3")).toEqual(["soup", "tea"]);
    });

    it("whose elements are added once, however many attempts that takes", async () => {
      const client = at("n1");
      let lost = 2;
      const sets = new LeaderlessSets({
        get: client.get.bind(client),
        put: async (...args) => {
          const written = await client.put(...args);
          return lost-- > 0 ? { kind: "unknown", copies: 0 } : written;
        },
      });
      await settled(sets.update("cart", () => ({ add: ["soup"] })));
      expect(await names("n2")).toEqual(["soup"]);
    });
  });

  it("deflates the keys for a node that asks for it, and for no other", async () => {
    for (let key = 0; key < 20; key++) await put("n1", `cart/${key}`, "soup");
    const { transport } = running.get("n2");
    const ask = (more) => {
      const request = encode({ kind: "copy", after: "", ...more });
      return settled(transport.request("n1", protocolOf(), request, { timeoutMs: 1_000 }));
    };
    const [plain, deflated] = [Buffer.from(await ask({})), await ask({ deflate: true })];
    const { changes } = JSON.parse(plain.toString("utf8", 4, 4 + plain.readUInt32BE(0)));
    expect(changes).toHaveLength(20);
    expect(decode(deflated)).toEqual(decode(plain));
    expect(deflated.length).toBeLessThan(plain.length / 2);
  });

  it("refuses a write that it has no room for", async () => {
    await stop("n1");
    await start("n1", { maxBytes: 10 });
    expect(await put("n1", "cart", "a long list of soups")).toEqual({
      kind: "rejected",
      reason: "full",
    });
  });
});
