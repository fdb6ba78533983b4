import { setLogger } from "@quorate/runtime";
import { renderMetrics } from "@quorate/runtime/metrics";
import { MemoryFileSystem, VirtualClock } from "@quorate/runtime/testing";
import { createMemoryNetwork } from "@quorate/transport";
import { beforeEach, expect, it, onTestFinished, vi } from "vitest";
import { startFileSystemNode } from "../src/index.ts";
import { bytesOf } from "./fixtures.ts";

const PEERS = ["a:1", "b:1", "c:1"];
const CONTENT = bytesOf(50_000);

let clock, network;
beforeEach(() => {
  clock = new VirtualClock();
  network = createMemoryNetwork({}, { clock });
});

const run = (promise) => clock.until(promise);

async function start(listen, options = {}, disk = new MemoryFileSystem()) {
  const starting = startFileSystemNode(
    { directory: "/data", listen, blockBytes: 10_000, ...options },
    { clock, fileSystem: disk, createTransport: (address) => network.transport(address) },
  );
  const node = await run(starting);
  onTestFinished(() => run(node.stop()));
  return Object.assign(node, { disk });
}

async function untilCaughtUp(...nodes) {
  for (let step = 0; !nodes.every((node) => node.health().isCaughtUp); step++) {
    expect(step, nodes.flatMap((node) => node.explain()).join("\n")).toBeLessThan(3_000);
    await clock.advance(10);
  }
}

async function startCluster() {
  const nodes = [];
  for (const listen of PEERS) nodes.push(await start(listen, { peers: PEERS }));
  await untilCaughtUp(...nodes);
  return nodes;
}

/** Copies a stopped node's disk, except for one directory. */
async function without(lost, disk, copy = new MemoryFileSystem(), path = "/data") {
  if (path === lost) return copy;
  const names = await disk.list(path).catch(() => undefined);
  if (names) {
    await copy.makeDirectory(path);
    for (const name of names) await without(lost, disk, copy, `${path}/${name}`);
    return copy;
  }
  const from = await disk.open(path);
  const to = await copy.open(path, { create: "new" });
  const bytes = new Uint8Array(await from.size());
  await from.read(bytes, 0);
  await to.write(bytes, 0);
  await Promise.all([from.close(), to.close()]);
  return copy;
}

const replicasOf = async ({ disk }) =>
  (await disk.list("/data/blocks")).filter((name) => /^[\da-f]+-\d+\./.test(name));

it("a node starts without a quorum, is alive but not caught up, and stops", async () => {
  const node = await start("a:1", { peers: PEERS });
  await clock.advance(6_000);
  expect(node.health()).toEqual({ isAlive: true, isCaughtUp: false });
  expect(node.explain().join()).toContain("a:1 cannot join");
  await run(node.stop());
  expect(node.metrics()).toMatchObject({ isAlive: 0, lackingReplicas: 0 });
});

it.each(["/data", "/data/blocks", "/data/metadata"])(
  "a node that lost %s is caught up only once it has all its replicas",
  async (directory) => {
    const [a, b] = await startCluster();
    await run(a.files.writeFile("/f", CONTENT));
    await run(a.stop());
    const again = await start("a:1", { peers: PEERS }, await without(directory, a.disk));
    await untilCaughtUp(again);
    expect(await replicasOf(again)).toHaveLength(5);
    expect(await run(b.files.health())).toMatchObject({ blocks: 5, underReplicated: 0 });
  },
);

it("a node that cannot re-create its replicas is not caught up, and says why", async () => {
  const [a] = await startCluster();
  await run(a.files.writeFile("/f", CONTENT));
  for (const name of await a.disk.list("/data/blocks")) await a.disk.remove(`/data/blocks/${name}`);
  await clock.advance(25_000);
  expect(a.metrics()).toMatchObject({ isCaughtUp: 0, isFull: 1, lackingReplicas: 5 });
  expect(a.explain().join()).toContain("a:1 lacks 5 replica(s)");
});

it("a node whose disk fails warns once, and shows it in its metrics for Prometheus", async () => {
  const warn = vi.fn<(fields: { task: string }) => void>();
  setLogger({ warn, error: warn });
  onTestFinished(() => setLogger(undefined));
  const [a] = await startCluster();
  await run(a.files.writeFile("/f", CONTENT));
  expect(warn).not.toHaveBeenCalled();
  for (const name of await a.disk.list("/data/blocks")) await a.disk.remove(`/data/blocks/${name}`);
  await clock.advance(25_000);
  expect(
    warn.mock.calls.map(([fields]) => fields).filter(({ task }) => task === "store replicas"),
  ).toMatchObject([{ code: "QUORATE_STORAGE_NODE", node: "a:1" }]);
  const text = await renderMetrics({ a });
  expect(text).toContain('quorate_files_is_full{name="a"} 1\n');
  expect(text).toMatch(/^quorate_files_node_requests_total\{name="a"\} [1-9]/m);
});

it("a learner stores blocks, and stops entirely when it is drained and leaves", async () => {
  const [a] = await startCluster();
  const d = await start("d:1", { join: "a:1", voting: false });
  await untilCaughtUp(d);
  await run(a.files.writeFile("/f", CONTENT, { copies: 4 }));
  expect(await replicasOf(d)).toHaveLength(5);
  await run(a.files.drain(d.address));
  await run(d.leave());
  expect((await run(a.files.health())).nodes.map(({ name }) => name)).toEqual(PEERS);
  await clock.advance(60_000);
  expect(d.explain().join()).not.toContain("cannot probe");
});

it("a node whose blocks belong to another file system warns and is not alive", async () => {
  const warn = vi.spyOn(process, "emitWarning").mockImplementation(() => {});
  onTestFinished(() => warn.mockRestore());
  const first = await start("a:1");
  await run(first.ready());
  await run(first.stop());
  const node = await start("a:1", {}, await without("/data/metadata", first.disk));
  await expect(run(node.ready())).rejects.toMatchObject({ code: "wrong-folder" });
  expect(node.health().isAlive).toBe(false);
  expect(warn.mock.calls[0][0]).toContain("a:1 cannot store blocks");
});

it("a backup restores the files into an empty file system, and into no other", async () => {
  const [a, b] = await startCluster();
  await run(a.files.writeFile("/photos/large", CONTENT));
  await run(a.files.writeFile("/small", "soup"));
  await run(b.backup("/backups/1"));
  await expect(run(b.backup("/backups/1"))).rejects.toMatchObject({ code: "already-exists" });
  await expect(run(b.restore("/backups/1"))).rejects.toMatchObject({ code: "not-empty" });

  const fresh = await start("z:1", { directory: "/fresh", copies: 1 }, b.disk);
  await run(fresh.ready());
  await expect(run(fresh.restore("/backups/2"))).rejects.toMatchObject({ code: "not-found" });
  await run(fresh.restore("/backups/1"));
  expect((await run(fresh.files.readFile("/photos/large"))).equals(CONTENT)).toBe(true);
  expect(String(await run(fresh.files.readFile("/small")))).toBe("soup");
});

it.each([
  [{ listen: undefined }, "listen"],
  [{ rack: "r1" }, "unknown option"],
  [{ copies: 0 }, "copies"],
  [{ listen: "0.0.0.0:1" }, "set advertise"],
])("rejects the options %j", async (options, message) => {
  await expect(start("a:1", options)).rejects.toThrow(message);
});
