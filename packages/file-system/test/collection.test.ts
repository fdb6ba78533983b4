import { put, remove, withPrefix } from "@quorate/kv";
import { VirtualClock } from "@quorate/runtime/testing";
import { describe, expect, it } from "vitest";
import { NodeCalls } from "../src/node-calls.ts";
import { BlockFiles } from "../src/node/block-files.ts";
import { Collector } from "../src/node/collector.ts";
import { Reclaimer } from "../src/node/reclaimer.ts";
import { Store } from "../src/store.ts";
import { bytesOf, inMemory, until } from "./fixtures.ts";

const CONTENT = bytesOf(100_000);
const ALL_KEYS = withPrefix("fs/");
const FAST = { graceMs: 50, deadAfterMs: 120 };

const backUp = async ({ kv }) => (await kv.range(ALL_KEYS)).kvs;

async function restore({ kv }, backup) {
  const success = backup.map(({ key, value }) => put(key, value));
  await kv.transaction({ compares: [], success: [remove(ALL_KEYS)], failure: [] });
  await kv.transaction({ compares: [], success, failure: [] });
}

/** Stops all nodes, runs `change`, and starts them again. */
async function whileStopped(nodes, change) {
  for (const { node } of Object.values(nodes)) await node.stop();
  await change();
  for (const each of Object.values(nodes)) each.node = await each.start();
}

const untilOrphans = (fs, count) =>
  until(async () => {
    const { nodes } = await fs.health();
    expect(nodes.map(({ orphans }) => orphans)).toEqual([count, count, count]);
  });

describe("garbage collection", () => {
  it("frees everything in a removed directory, and the blocks of a failed write", async () => {
    const { fs, world, hasFiles } = await inMemory(3, { ...FAST, blockBytes: 30_000 });
    await until(() => fs.writeFile("/a/b/f", CONTENT));
    await expect(fs.writeFile("/g", [CONTENT, null])).rejects.toThrow(/each part|aborted/);
    await fs.remove("/a", { recursive: true });
    await hasFiles(0);
    // Only the identity and the three nodes remain.
    await until(async () => expect((await world.kv.range(ALL_KEYS)).count).toBe(4));
  });

  it("frees more entries and blocks than one transaction holds, and none written in between", async () => {
    const { fs, world } = await inMemory(1, { copies: 1 });
    await Promise.all(Array.from({ length: 130 }, (_, at) => fs.writeFile(`/a/${at}`, "")));
    await fs.writeFile("/a/large", bytesOf(130 * 1_024), { blockBytes: 1_024 });
    await fs.remove("/a", { recursive: true });
    const clock = new VirtualClock();
    const store = new Store({ graceMs: 1 }, { ...world, clock });
    const commit = store.commit.bind(store);
    let written = 0;
    store.commit = async (...transaction) => {
      await fs.writeFile(`/a/${written++}`, CONTENT);
      return commit(...transaction);
    };
    const collector = new Collector(store, new NodeCalls(store));
    for (const _ of ["mark", "free"]) {
      await collector.collect(new AbortController().signal);
      await clock.advance(1);
    }
    const counts = [store.trash, store.entries, store.blocks].map((table) => table.count());
    expect(await Promise.all(counts)).toEqual([0, written + 1, written]);
    for (let at = 0; at < written; at++)
      expect((await fs.readFile(`/a/${at}`)).equals(CONTENT)).toBe(true);
  });

  it("deletes the replicas on a node that was down while their file was collected", async () => {
    const { fs, nodes, hasFiles } = await inMemory(3, FAST);
    await until(() => fs.writeFile("/f", CONTENT));
    await hasFiles(3);
    await nodes.n2.node.stop();
    await fs.remove("/f");
    await hasFiles(1);
    await nodes.n2.start();
    await hasFiles(0);
  });

  it("does not treat a block that is being written as an orphan", async () => {
    const { fs, nodes, world, hasFiles } = await inMemory();
    const writer = (await fs.create("/f")).getWriter();
    await writer.write(bytesOf(1_100_000));
    await hasFiles(3);
    const store = new Store({}, world);
    const files = new BlockFiles("/b", await nodes.n0.files(), nodes.n0.disk, new VirtualClock());
    const reclaimer = new Reclaimer(store, files, store.nodes.exists("n0"));
    await reclaimer.inspect(files.blocks()[0]);
    expect(reclaimer.orphans.size).toBe(0);
    await writer.abort();
  });

  it("leaves a removed file readable for the whole grace period", async () => {
    const { fs, world } = await inMemory();
    const clock = new VirtualClock();
    const store = new Store({ graceMs: 1_000 }, { ...world, clock });
    const collector = new Collector(store, new NodeCalls(store));
    const collectAfter = async (ms) => {
      await clock.advance(ms);
      await collector.collect(new AbortController().signal);
    };
    await fs.writeFile("/f", CONTENT);
    const file = await fs.open("/f");
    await collectAfter(0);
    await collectAfter(999);
    await fs.remove("/f");
    await collectAfter(1);
    await collectAfter(999);
    expect((await file.read().next()).value.equals(CONTENT.subarray(0, 65_536))).toBe(true);
    await collectAfter(1);
    await expect(file.read().next()).rejects.toMatchObject({ code: "not-found" });
  });
});

describe("after older metadata is restored", () => {
  it("nodes re-register replicas that were all re-created since the backup", async () => {
    const { fs, nodes, world, hasFiles } = await inMemory();
    await fs.writeFile("/f", CONTENT);
    const backup = await backUp(world);
    for (const each of Object.values(nodes)) {
      await each.node.stop();
      for (const name of await each.disk.list("/b")) await each.disk.remove(`/b/${name}`);
      each.node = await each.start();
      await hasFiles(3);
      await until(async () =>
        expect(await fs.health()).toMatchObject({ underReplicated: 0, corrupt: 0 }),
      );
    }
    await whileStopped(nodes, () => restore(world, backup));
    await until(async () => expect((await fs.readFile("/f")).equals(CONTENT)).toBe(true));
    await until(async () =>
      expect(await fs.health()).toMatchObject({ underReplicated: 0, corrupt: 0 }),
    );
    await hasFiles(3);
  });

  it("nodes retain and report the blocks of later files, which newer metadata recovers", async () => {
    const { fs, nodes, world } = await inMemory();
    const older = await backUp(world);
    await fs.writeFile("/f", CONTENT);
    const newer = await backUp(world);
    await whileStopped(nodes, () => restore(world, older));
    await untilOrphans(fs, 1);
    expect(nodes.n0.node.explain().join()).toContain("purgeOrphans");
    await restore(world, newer);
    expect(await fs.purgeOrphans()).toBe(0);
    expect((await fs.readFile("/f")).equals(CONTENT)).toBe(true);
  });

  it("purgeOrphans deletes the blocks of later files and no others", async () => {
    const { fs, nodes, world, hasFiles } = await inMemory();
    await fs.writeFile("/f", CONTENT);
    const backup = await backUp(world);
    await fs.writeFile("/later", bytesOf(110 * 1_024), { blockBytes: 1_024 });
    await whileStopped(nodes, () => restore(world, backup));
    await untilOrphans(fs, 110);
    expect(await fs.purgeOrphans()).toBe(330);
    await hasFiles(3);
    expect((await fs.readFile("/f")).equals(CONTENT)).toBe(true);
  });
});

it("deletes nothing when the metadata is lost, and rejects another node's directory", async () => {
  const { fs, nodes, world, hasFiles } = await inMemory();
  await fs.writeFile("/f", CONTENT);
  await nodes.n0.node.stop();
  await expect(nodes.n0.start({ fileSystem: nodes.n1.disk })).rejects.toMatchObject({
    code: "wrong-folder",
  });
  await until(() => expect(nodes.n1.node.explain()).not.toEqual([]));
  await world.kv.delete(ALL_KEYS);
  await until(() => expect(nodes.n1.node.explain()).toEqual([]));
  await expect(nodes.n0.start()).rejects.toMatchObject({ code: "wrong-folder" });
  await hasFiles(3);
});
