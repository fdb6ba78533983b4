import { seededRandom } from "@quorate/runtime";
import { openWal } from "@quorate/wal";
import { beforeEach, describe, expect, it, vi } from "vitest";
import { NODES, VirtualStore } from "../sim/virtual-store.ts";
import { decode, encode } from "../src/codec.ts";
import { parseCopyResponse } from "../src/protocol.ts";
import { FullCopy } from "../src/core/full-copy.ts";
import { Replica } from "../src/core/replica.ts";
import { mergeSets, updateSet } from "../src/core/stored-set.ts";
import { createLeaderlessClient, LeaderlessSets, startLeaderlessNode } from "../src/index.ts";
import { leaderlessBackup } from "../src/leaderless-backup.ts";
import { protocolOf } from "../src/protocol.ts";

/** Two keys per page, and a compaction after a few writes. */
const SIZES = {
  pageBytes: 3_000,
  minCompactionBytes: 20_000,
  fragmentBytes: 10_000,
  segmentBytes: 2 ** 20,
};
const sourceOf = ({ actor, evictions }) => ({ incarnation: actor, evictions });
const MAX_MESSAGE_BYTES = 200_000;
const FULL = { kind: "rejected", reason: "full" };

let store: VirtualStore;

beforeEach(async () => {
  store = new VirtualStore({ sizes: SIZES, maxMessageBytes: MAX_MESSAGE_BYTES });
  for (const name of NODES) await store.start(name);
});

const nodeOf = (name) => store.running.get(name).node;
const put = (name, key, value, options?) =>
  store.run(store.clientAt(name).put(key, value, options));
const sync = () => store.clock.advance(3_500);

async function get(name, key, options?) {
  const { values, context } = await store.run(store.clientAt(name).get(key, options));
  return { texts: values.map(String).toSorted(), context };
}

/** Reads one node, without repairing it. */
async function heldBy(name, key) {
  const { values } = await store.run(store.clientAt(name, { nodes: [name], copies: 1 }).get(key));
  return values.map(String).toSorted();
}

async function remove(name, key) {
  return store.run(store.clientAt(name).delete(key, { context: (await get(name, key)).context }));
}

async function restart(name, options?) {
  await store.stop(name);
  await store.start(name, options);
}

async function replaceDisk(name) {
  await store.stop(name);
  store.disks.delete(name);
  await store.start(name);
}

function isolate(name) {
  for (const other of NODES) if (other !== name) store.network.partition(name, other);
}

/** Sends a raw request from n2 to n1. */
function request(message) {
  const bytes = message instanceof Uint8Array ? message : encode(message);
  return store.run(store.running.get("n2").transport.request("n1", protocolOf(), bytes));
}

/** Opens the log of a stopped node. */
const openLog = (name) =>
  store.run(openWal({ directory: "/store/log" }, { fileSystem: store.disks.get(name) }));

async function logRecords(name) {
  const wal = await openLog(name);
  const records = [];
  for await (const { record } of wal.read(wal.firstIndex)) records.push(record.slice());
  await store.run(wal.close());
  return records;
}

describe("reads and writes", () => {
  it("a write that fails over stores the bytes at the time of the call", async () => {
    await store.stop("n2");
    const buffer = Buffer.from("soup");
    const written = store.clientAt("n1", { nodes: ["n2", "n1", "n3"] }).put("cart", buffer);
    buffer.write("rice");
    await store.run(written);
    expect(await heldBy("n1", "cart")).toEqual(["soup"]);
  });

  it("a write at any node replaces the values that its writer has read", async () => {
    expect(await put("n1", "cart", "soup")).toMatchObject({ kind: "written" });
    const { texts, context } = await get("n2", "cart");
    expect(texts).toEqual(["soup"]);
    await put("n3", "cart", "tea", { context });
    expect((await get("n1", "cart")).texts).toEqual(["tea"]);
  });

  it("concurrent writes become siblings, which resolve merges", async () => {
    await Promise.all([put("n1", "cart", "soup"), put("n2", "cart", "tea")]);
    expect((await get("n3", "cart")).texts).toEqual(["soup", "tea"]);
    const resolve = (values) => Buffer.from(values.map(String).toSorted().join(" and "));
    const { values } = await store.run(store.clientAt("n3", { resolve }).get("cart"));
    expect(values.map(String)).toEqual(["soup and tea"]);
  });

  it("an isolated node accepts writes, and the others get them later", async () => {
    isolate("n3");
    expect(await put("n3", "cart", "soup", { copies: 1 })).toMatchObject({ kind: "written" });
    expect(await put("n3", "cart", "tea")).toEqual({ kind: "unknown", copies: 1 });
    store.network.heal();
    await sync();
    for (const name of NODES) expect(await heldBy(name, "cart")).toEqual(["soup", "tea"]);
  });

  it("a deleted key does not come back with a node that was down", async () => {
    await put("n1", "cart", "soup", { copies: 3 });
    await store.stop("n3");
    expect(await remove("n1", "cart")).toMatchObject({ kind: "written" });
    await store.start("n3");
    await sync();
    for (const name of NODES) expect(nodeOf(name).size).toBe(0);
  });

  it("the next write avoids a node that did not respond", async () => {
    (await store.connect("n0")).onRequest(protocolOf(), () => new Promise(() => {}));
    const client = store.clientAt("n3", { nodes: ["n0", ...NODES] });
    expect(await store.run(client.put("cart", "soup"))).toEqual({ kind: "unknown", copies: 0 });
    expect(await store.run(client.put("cart", "tea"))).toEqual({ kind: "written", copies: 3 });
  });

  it("a node that is listed twice counts once", async () => {
    const client = store.clientAt("n1", { nodes: ["n1", "n1"], copies: 2 });
    await expect(store.run(client.get("cart"))).rejects.toMatchObject({ code: "unavailable" });
  });
});

describe("a client that lists one of three nodes", () => {
  it("reports a write as written only if a majority of the three has it", async () => {
    const client = store.clientAt("n1", { nodes: ["n1"] });
    expect(await store.run(client.put("cart", "soup"))).toMatchObject({ kind: "written" });
    isolate("n1");
    expect(await store.run(client.put("cart", "tea"))).toEqual({ kind: "unknown", copies: 1 });
  });

  it("cannot read, list or back up as a majority", async () => {
    const client = store.clientAt("n1", { nodes: ["n1"] });
    for (const read of [
      () => client.get("cart"),
      () => client.keys().next(),
      () => leaderlessBackup(client).capture(),
    ]) {
      await expect(store.run(read())).rejects.toThrow("the store has 3 nodes");
    }
  });
});

describe("the directory of another store", () => {
  const onFailure = vi.fn<(error: Error) => void>();

  beforeEach(async () => {
    onFailure.mockClear();
    await store.start("staging", { nodes: ["staging"] });
    await store.run(store.clientAt("staging", { nodes: ["staging"] }).put("cart", "sample"));
    await store.stop("staging");
    await put("n1", "cart", "soup", { copies: 3 });
  });

  it.each(NODES)("stops %s, and changes the data of neither store", async (name) => {
    const own = store.disks.get(name);
    await store.stop(name);
    store.disks.set(name, store.disks.get("staging"));
    await store.start(name, { onFailure });
    await sync();
    expect(onFailure).toHaveBeenCalledExactlyOnceWith(
      expect.objectContaining({
        code: "wrong-directory",
        message: expect.stringMatching(/another cluster \(\w{13}\) than n\d, n\d \(\w{13}\)/),
      }),
    );
    await restart(name, { nodes: [name] });
    expect(await heldBy(name, "cart")).toEqual(["sample"]);
    await store.stop(name);
    store.disks.set(name, own);
    await store.start(name);
    await sync();
    for (const each of NODES) expect(await heldBy(each, "cart")).toEqual(["soup"]);
  });

  it("forms no majority with a node of this store", async () => {
    for (const name of ["n2", "n3"]) await store.stop(name);
    store.disks.set("n3", store.disks.get("staging"));
    await store.start("n3", { onFailure });
    await expect(get("n1", "cart")).rejects.toThrow("has the data of another cluster");
    expect(await put("n3", "cart", "tea")).toEqual({ kind: "unknown", copies: 1 });
    await sync();
    expect(await heldBy("n1", "cart")).toEqual(["soup"]);
    expect(onFailure).not.toHaveBeenCalled();
  });
});

describe("durability", () => {
  it.each([1, 3])("a write is on %i disks when it is acknowledged", async (copies) => {
    if (copies === 1) isolate("n1");
    for (const key of ["a", "b"]) {
      expect(await put("n1", key, "soup", { copies })).toEqual({ kind: "written", copies });
      await store.crash(NODES);
      for (const name of NODES.slice(0, copies)) {
        await store.start(name);
        expect(await heldBy(name, key)).toEqual(["soup"]);
        await store.stop(name);
      }
      for (const name of NODES) await store.start(name);
    }
  });

  it("a new cluster ID is on its creator's disk before any peer learns it", async () => {
    store = new VirtualStore();
    for (const name of ["n1", "n2"]) await store.start(name);
    await sync();
    const disk = Promise.withResolvers<void>();
    store.disks.get("n1").onOperation = () => disk.promise;
    await store.start("n3");
    const reportedId = async () => decode(await request({ kind: "status" })).clusterId;
    await sync();
    expect(await reportedId()).toBeUndefined();
    disk.resolve();
    await sync();
    expect(await reportedId()).toBeGreaterThan(0);
  });

  it("a failed disk is reported once, and the node stops responding", async () => {
    const onFailure = vi.fn<() => void>();
    await restart("n1", { onFailure });
    store.disks.get("n1").crash(seededRandom(0));
    await put("n2", "cart", "soup", { copies: 3 });
    expect(onFailure).toHaveBeenCalledOnce();
    await expect(heldBy("n1", "cart")).rejects.toMatchObject({ code: "unavailable" });
  });

  it("stop finishes a write that is in flight", async () => {
    await heldBy("n1", "cart");
    const writing = store.clientAt("n1").put("cart", "soup", { copies: 3 });
    while (nodeOf("n1").size === 0) await store.clock.advance(0.5);
    await store.run(nodeOf("n1").stop());
    expect(await store.run(writing)).toEqual({ kind: "written", copies: 3 });
  });

  it("compaction bounds the log, in records of a bounded size", async () => {
    for (const name of ["n2", "n3"]) await store.stop(name);
    await restart("n1", { nodes: ["n1"] });
    for (let at = 0; at < 60; at++) {
      const key = `key/${at % 10}`;
      const { context } = await get("n1", key, { copies: 1 });
      await put("n1", key, `${at}`.padEnd(2_000), { context });
    }
    await store.stop("n1");
    const records = await logRecords("n1");
    expect(Buffer.concat(records).length).toBeLessThan(70_000);
    expect(Math.max(...records.map(({ length }) => length))).toBeLessThan(SIZES.pageBytes);
    await store.start("n1");
    expect(await heldBy("n1", "key/3")).toEqual(["53".padEnd(2_000)]);
  });

  it("the size of a logged write does not grow with the number of restarts", async () => {
    const sizes = [];
    for (let at = 0; at < 6; at++) {
      await put("n1", `key/${at}`, "soup", { copies: 3 });
      await store.stop("n1");
      sizes.push((await logRecords("n1")).findLast((record) => decode(record).entries).length);
      await store.start("n1");
    }
    expect(new Set(sizes).size).toBe(1);
  });

  it("opens a log in which an earlier version stored keys and values of other types", async () => {
    await store.stop("n1");
    const wal = await openLog("n1");
    const changes = [7, Buffer.from("key"), "object"].map((key, at) => {
      const dot = ["old", at + 1];
      return { key, dots: [dot], versions: { siblings: [{ dot, value: { at } }], context: {} } };
    });
    await store.run(wal.append([encode({ changes })]));
    await store.run(wal.close());
    await store.start("n1");
    expect(await heldBy("n1", 7)).toEqual(['{"at":0}']);
    expect(await heldBy("n1", "key")).toEqual([]);
    expect(await heldBy("n1", "object")).toEqual(['{"at":2}']);
  });
});

describe("a node with an empty disk", () => {
  const KEYS = ["", ...Array.from({ length: 11 }, (_, at) => `order/${at}`)];

  async function fill() {
    for (const key of KEYS) await put("n1", key, "soup", { copies: 3 });
    await sync();
  }

  it("gets every key, also if its sources restart during the copy", async () => {
    await fill();
    isolate("n3");
    await replaceDisk("n3");
    store.network.heal();
    while (nodeOf("n3").size === 0) await store.clock.advance(1);
    expect(nodeOf("n3").size).toBeLessThan(KEYS.length);
    await store.crash(["n1", "n2"]);
    for (const name of ["n1", "n2"]) await store.start(name);
    await sync();
    for (const name of NODES) expect(nodeOf(name).size).toBe(KEYS.length);
    expect(await heldBy("n3", "")).toEqual(["soup"]);
  });

  it("ignores a delayed write of a deleted key while it finishes the copy", () => {
    const source = new Replica("source");
    const target = new Replica("target");
    const delayed = source.prepareWrite("cart", Buffer.from("soup"), {});
    source.apply([delayed]);
    source.apply([source.prepareWrite("cart", undefined, source.clock)]);
    target.apply([target.prepareWrite("other", Buffer.from("tea"), {})]);
    const copy = new FullCopy(source.clock, sourceOf(source));
    copy.add({ changes: [], isLast: true }, sourceOf(source));
    for (const _ of target.finishCopy(copy)) target.apply([delayed]);
    expect(target.get("cart").siblings).toEqual([]);
  });

  it.each([true, false])(
    "never keeps a value whose deletion the source covers during the copy (retained: %s)",
    (isBeingCopied) => {
      const source = new Replica("source");
      const target = new Replica("target");
      const written = target.prepareWrite("cart", Buffer.from("soup"), {});
      target.apply([written]);
      source.apply([source.prepareWrite("cart", undefined, target.clock)]);
      const copy = new FullCopy(source.clock, sourceOf(source));
      source.isBeingCopied = isBeingCopied;
      source.apply([written]);

      const page = { changes: [...source.scan()], isLast: true };
      expect(copy.add(page, sourceOf(source))).toBe(isBeingCopied);
      if (!isBeingCopied) return;
      target.apply(page.changes);
      for (const _ of target.finishCopy(copy));
      expect(target.get("cart").siblings).toEqual([]);
      source.isBeingCopied = false;
      for (const _ of source.prune());
      expect([...source.scan()]).toEqual([]);
    },
  );

  it("does not count for a majority read until it has caught up, across restarts", async () => {
    await sync();
    await store.stop("n2");
    expect(await put("n1", "cart", "soup")).toEqual({ kind: "written", copies: 2 });
    await store.stop("n1");
    await store.start("n2");
    await replaceDisk("n3");
    await sync();
    await restart("n3");
    await expect(get("n2", "cart")).rejects.toThrow("n3 started with an empty disk");
    expect((await get("n2", "cart", { copies: 1 })).texts).toEqual([]);
    await store.start("n1");
    await sync();
    await store.stop("n1");
    expect((await get("n2", "cart")).texts).toEqual(["soup"]);
  });

  it("counts in a new store once all nodes have started, and accepts writes before", async () => {
    store = new VirtualStore();
    for (const name of ["n1", "n2"]) await store.start(name);
    expect(await put("n1", "cart", "soup")).toMatchObject({ kind: "written" });
    await expect(get("n2", "cart")).rejects.toThrow("started with an empty disk");
    await store.start("n3");
    expect((await get("n2", "cart")).texts).toEqual(["soup"]);
    await sync();
    expect(NODES.map((name) => nodeOf(name).isRecovering)).toEqual([false, false, false]);
  });

  it("forms one store with nodes that listed only themselves before the first write", async () => {
    store = new VirtualStore();
    let isDiscovered = false;
    for (const name of NODES)
      await store.start(name, { nodes: () => (isDiscovered ? NODES : [name]) });
    await sync();
    isDiscovered = true;
    await sync();
    expect(await put("n1", "cart", "soup", { copies: 3 })).toMatchObject({ kind: "written" });
    expect((await get("n2", "cart")).texts).toEqual(["soup"]);
  });

  it("waits for the only node with data when a store grows from one node to three", async () => {
    store = new VirtualStore();
    await store.start("n1", { nodes: ["n1"] });
    await put("n1", "cart", "soup", { copies: 1 });
    await store.stop("n1");
    for (const name of ["n2", "n3"]) await store.start(name);
    await sync();
    await expect(get("n2", "cart")).rejects.toThrow("started with an empty disk");
    await store.start("n1");
    await sync();
    await store.stop("n1");
    expect((await get("n2", "cart")).texts).toEqual(["soup"]);
  });

  it("gets every key when it joins in place of another node", async () => {
    await fill();
    await store.stop("n3");
    const nodes = () => ["n1", "n2", "n4"];
    await store.start("n4", { nodes });
    await sync();
    expect(nodeOf("n4")).toMatchObject({ size: KEYS.length, isRecovering: false });
  });

  it.each([
    { kind: "copy", after: "" },
    { kind: "get", key: "cart" },
    { kind: "missing", seen: { upTo: {}, beyond: [] } },
  ])("of an unsupported release is refused by name for $kind", async (message) => {
    await expect(request(message)).rejects.toThrow("runs Quorate 0.2.0 or earlier");
  });

  it("of an unsupported release is refused by name as the source of a copy", () => {
    expect(() => parseCopyResponse({ changes: [] }, "n2")).toThrow('"n2" runs Quorate 0.2.0');
  });
});

describe("limits", () => {
  it.each([{ maxBytes: 10 }, { maxValues: 1 }])(
    "a node at %o rejects growth, but accepts replacements and deletions",
    async (limit) => {
      await restart("n1", limit);
      await put("n1", "a", "0123456789");
      expect(await put("n1", "b", "tea")).toEqual(FULL);
      const { context } = await get("n1", "a");
      expect(await put("n1", "a", "9876543210", { context })).toMatchObject({ kind: "written" });
      await remove("n1", "a");
      expect(await put("n1", "b", "tea")).toMatchObject({ kind: "written" });
    },
  );

  it("a key accepts 1,000 siblings, and then only writes that replace some", async () => {
    await store.stop("n3");
    const siblings = Array.from({ length: 999 }, (_, at) => ({
      dot: ["other", at + 1],
      value: new Uint8Array(),
    }));
    const versions = { siblings, context: { other: 999 } };
    await request({ kind: "take", changes: [{ key: "cart", dots: [], versions }] });
    expect(await put("n1", "cart", "last")).toMatchObject({ kind: "written" });
    expect(await put("n1", "cart", "too many")).toEqual(FULL);
    const context = '{"other":999}';
    expect(await put("n1", "cart", "merged", { context })).toMatchObject({ kind: "written" });
  });

  it("a key that outgrows a message can be synced, read and replaced", async () => {
    const large = (name) => name.padEnd(0.6 * MAX_MESSAGE_BYTES);
    for (const name of NODES) isolate(name);
    for (const name of NODES) await put(name, "report", large(name), { copies: 1 });
    expect(await put("n1", "report", large("more"))).toEqual(FULL);
    store.network.heal();
    await sync();
    await restart("n1");
    expect((await heldBy("n1", "report")).map((text) => text.trim())).toEqual(NODES);
    await put("n1", "report", "short", { context: (await get("n1", "report")).context });
    expect((await get("n2", "report")).texts).toEqual(["short"]);
  });

  it.each([0, 500])("a value %i bytes below the message limit is too large", async (margin) => {
    const outcome = await put("n1", "report", new Uint8Array(MAX_MESSAGE_BYTES - margin));
    expect(outcome).toEqual({ kind: "rejected", reason: "too-large" });
  });
});

describe("validation", () => {
  it("rejects invalid arguments and options by name", async () => {
    const client = store.clientAt("n1");
    const { transport } = store.running.get("n1");
    const calls = [
      ["key must be", () => client.put(Buffer.from("key"), "soup")],
      ["key must be", () => client.get(undefined)],
      ["value must be", () => client.put("a", { dish: "soup" })],
      ["value must be", () => client.put("a", undefined)],
      ["value must be", () => client.put("a", new ArrayBuffer(2))],
      ["context must be", () => client.put("a", "soup", { context: "[1]" })],
      ["copies must be", () => client.get("a", { copies: NaN })],
      ['unknown option "contxt"', () => client.put("a", "soup", { contxt: "{}" })],
      ["nodes must be", async () => createLeaderlessClient({ nodes: "n1" }, { transport })],
      [
        'unknown option "dir"',
        () => startLeaderlessNode({ dir: "/a", nodes: NODES }, { transport }),
      ],
    ];
    for (const [message, call] of calls) await expect(call()).rejects.toThrow(message);
  });

  it("rejects a delete without a context", async () => {
    for (const options of [undefined, {}, { copies: 2 }]) {
      await expect(store.clientAt("n1").delete("a", options)).rejects.toMatchObject({
        code: "invalid-option",
        message: expect.stringContaining("the context of a get"),
      });
    }
  });

  it("reports a write as unknown if there are fewer nodes than copies", async () => {
    expect(await put("n1", "a", "soup", { copies: 4 })).toEqual({ kind: "unknown", copies: 3 });
  });

  it.each([
    ["cannot decode", Uint8Array.of(0, 0, 0, 9, 1)],
    ["cannot decode", { kind: "get", key: { bytes: 9 } }],
    ["unknown request kind", { kind: "merge" }],
    ["key must be", { kind: "write", key: null }],
    ["value must be", { kind: "write", key: "a", value: "soup" }],
    ["context must be", { kind: "write", key: "a", context: { constructor: 1 } }],
    ["versions must be", { kind: "take", changes: [{ key: "a", dots: [] }] }],
    ["seen must be", { kind: "missing", maxBytes: 1_000_000 }],
  ])("responds to a malformed request with an error: %s", async (reason, message) => {
    await expect(request(message)).rejects.toThrow(reason);
    expect(nodeOf("n1").size).toBe(0);
  });

  it("deflates a response only on request", async () => {
    for (const key of ["a", "b"]) await put("n1", key, "soup");
    const plain = await request({ kind: "copy", after: "", maxBytes: 1_000_000 });
    const deflated = await request({ kind: "copy", after: "", maxBytes: 1_000_000, deflate: true });
    expect(decode(deflated)).toEqual(decode(plain));
    expect(deflated.length).toBeLessThan(plain.length);
  });
});

describe("sets", () => {
  const setsAt = (name) => new LeaderlessSets(store.clientAt(name));
  const elementsAt = async (name) => [...(await store.run(setsAt(name).get("cart"))).values()];
  const add = (name, ...elements) =>
    store.run(setsAt(name).update("cart", () => ({ add: elements })));
  const drop = (name, element) =>
    store.run(
      setsAt(name).update("cart", (elements) => ({
        remove: [...elements].filter(([, each]) => each === element).map(([id]) => id),
      })),
    );

  it("merge the additions and removals from both sides of a partition", async () => {
    await add("n1", "soup", "rice");
    await sync();
    isolate("n3");
    await add("n1", "tea");
    await drop("n1", "soup");
    await drop("n3", "rice");
    expect((await add("n3", "rice")).written).toEqual({ kind: "unknown", copies: 1 });
    expect(await elementsAt("n3")).toEqual(["soup", "rice"]);
    store.network.heal();
    await sync();
    for (const name of NODES) expect(await elementsAt(name)).toEqual(["tea", "rice"]);
  });

  it("retain the newest removals, however old or numerous their elements are", () => {
    const old = Array.from({ length: 150 }, (_, at) => [`a${at}`, at] as const);
    let set = { elements: old, removed: [] };
    for (let at = 0; at < 200; at++) set = updateSet(set, [], [`b${at}`], 0);
    expect(set.removed).toHaveLength(100);
    const emptied = updateSet(set, [], [...new Map(old).keys()], 0);
    expect(mergeSets([set, emptied]).elements).toEqual([]);
  });

  it("add an element once, however many attempts that takes", async () => {
    const client = store.clientAt("n1");
    let lost = 2;
    const sets = new LeaderlessSets({
      get: (...args) => client.get(...args),
      put: async (...args) => {
        const written = await client.put(...args);
        return lost-- > 0 ? { kind: "unknown", copies: 0 } : written;
      },
    });
    await store.run(sets.update("cart", () => ({ add: ["soup"] })));
    expect(await elementsAt("n2")).toEqual(["soup"]);
  });

  it("report unknown if the retry of an unconfirmed attempt is rejected", async () => {
    const outcomes = [{ kind: "unknown", copies: 0 }, FULL];
    const sets = new LeaderlessSets({
      get: async () => ({ values: [], context: "{}" }),
      put: async () => outcomes.shift(),
    });
    expect((await sets.update("cart", () => ({ add: ["soup"] }))).written.kind).toBe("unknown");
  });

  it("apply a client's concurrent updates in order, in a few writes", async () => {
    const client = store.clientAt("n1");
    const writes = vi.spyOn(client, "put");
    const updates = Array.from({ length: 300 }, (_, at) =>
      new LeaderlessSets(client).update("cart", ({ size }) => ({ add: [size - at] })),
    );
    const results = await store.run(Promise.all(updates));
    expect(writes).toHaveBeenCalledTimes(4);
    expect(results[7].elements.size).toBe(8);
    expect(await elementsAt("n2")).toEqual(Array(300).fill(0));
  });

  it("fail only the invalid or oversized updates of a batch", async () => {
    const sets = setsAt("n1");
    const changes = [
      { add: ["tea"] },
      { remove: ["tea"] },
      { add: [1n] },
      { add: ["x".repeat(MAX_MESSAGE_BYTES)] },
      { add: ["soup"] },
    ];
    const updates = changes.map((change) => sets.update("cart", () => change));
    expect(await store.run(Promise.allSettled(updates))).toMatchObject([
      { value: { written: { kind: "written" } } },
      { reason: { code: "invalid-option" } },
      { status: "rejected" },
      { value: { written: { reason: "too-large" } } },
      { value: { written: { kind: "written" } } },
    ]);
    expect(await elementsAt("n2")).toEqual(["tea", "soup"]);
  });

  it("limit the updates that wait for one key", async () => {
    const sets = new LeaderlessSets({ get: () => new Promise(() => {}), put: () => {} });
    for (let at = 0; at <= 10_000; at++) void sets.update("cart", () => ({}));
    await expect(sets.update("cart", () => ({}))).rejects.toThrow("already waiting");
  });

  it("name a key that holds something else", async () => {
    await put("n1", "cart", "soup");
    await expect(elementsAt("n1")).rejects.toThrow('"cart" holds a value that is not a set');
  });
});

describe("a backup", () => {
  async function exportPart(since?) {
    const backup = leaderlessBackup(store.clientAt("n3"));
    const position = await backup.capture();
    const { isEmpty, chunks } = await backup.export(position, since);
    const stored = [];
    for await (const chunk of chunks) stored.push(chunk);
    const open = async function* () {
      yield* stored;
    };
    return { position, isEmpty, open };
  }

  it("restores all keys and siblings of a majority, into an empty store only", async () => {
    for (const key of ["", "a", "b", "deleted"]) await put("n1", key, "soup", { copies: 3 });
    const first = await store.run(exportPart());
    await store.stop("n3");
    await remove("n1", "deleted");
    await put("n1", "a", "tea");
    await store.stop("n1");
    await store.start("n3", { nodes: ["n3"] });
    const second = await store.run(exportPart(first.position));
    const third = await store.run(exportPart(second.position));
    expect([second.isEmpty, third.isEmpty]).toEqual([false, true]);

    store = new VirtualStore();
    for (const name of NODES) await store.start(name);
    const target = leaderlessBackup(store.clientAt("n1"));
    const parts = [first.open, second.open, third.open];
    expect(await store.run(target.isEmpty())).toBe(true);
    expect(await store.run(target.import(parts))).toEqual({ keys: 3, values: 4 });
    expect(await heldBy("n2", "a")).toEqual(["soup", "tea"]);
    expect(await heldBy("n2", "")).toEqual(["soup"]);
    await expect(store.run(target.import(parts))).rejects.toMatchObject({ code: "not-empty" });
  });
});
