import { FileSystemError } from "@quorate/runtime";
import { renderMetrics } from "@quorate/runtime/metrics";
import { MemoryFileSystem } from "@quorate/runtime/testing";
import { freePort } from "@quorate/servers";
import { createClientId, createTcpTransport } from "@quorate/transport/tcp";
import { expect, it, onTestFinished, vi } from "vitest";
import { createLeaderlessClient, startLeaderlessNode } from "../src/index.ts";

const until = (check) => vi.waitFor(check, { timeout: 60_000, interval: 20 });
const freeAddress = async () => `127.0.0.1:${await freePort()}`;
const textsOf = async (client, key) => (await client.get(key)).values.map(String).toSorted();

async function start(options, fileSystem = new MemoryFileSystem()) {
  const node = await startLeaderlessNode({ directory: "/store", ...options }, { fileSystem });
  onTestFinished(() => node.stop());
  return node;
}

async function startCluster(firstDisk?, directory = "/store") {
  const peers = [await freeAddress(), await freeAddress(), await freeAddress()];
  const nodes = await Promise.all(
    peers.map((listen, at) => start({ directory, listen, peers }, at ? undefined : firstDisk)),
  );
  await until(() => expect(nodes.flatMap((node) => node.explain())).toEqual([]));
  return { peers, nodes };
}

it("nodes start from addresses, and serve their own clients and remote ones", async () => {
  const { peers, nodes } = await startCluster();
  await nodes[0].client.put("cart", "soup", { copies: 3 });
  const transport = createTcpTransport({
    nodeId: createClientId(),
    clusterId: "quorate",
    peers: Object.fromEntries(peers.map((address) => [address, address])),
  });
  onTestFinished(() => transport.stop());
  await transport.start();
  const client = createLeaderlessClient({ nodes: peers, timeoutMs: 60_000 }, { transport });
  expect(await textsOf(client, "cart")).toEqual(["soup"]);
  expect(nodes[1].size).toBe(1);
  expect(nodes[1].metrics()).toEqual({
    isAlive: 1,
    isCaughtUp: 1,
    keys: 1,
    values: 1,
    bytes: 4,
    problems: 0,
  });
  await nodes[1].stop();
  expect(nodes[1].health()).toEqual({ isAlive: false, isCaughtUp: false });
});

it("a node renders its own metrics and those of its client for Prometheus", async () => {
  const node = await start({ listen: await freeAddress() });
  await node.client.put("cart", "soup");
  await node.stop();
  await node.client.put("cart", "tea");
  await expect(node.client.get("cart")).rejects.toThrow("responded in time");
  expect((await renderMetrics({ node })).replaceAll('{name="node"}', "").split("\n")).toEqual(
    expect.arrayContaining([
      "quorate_node_is_alive 0",
      "quorate_leaderless_keys 1",
      "quorate_leaderless_writes_total 2",
      "quorate_leaderless_failed_reads_total 1",
    ]),
  );
});

it("an empty node that reaches no peer is alive but not caught up", async () => {
  const node = await start({ listen: await freeAddress(), peers: [await freeAddress()] });
  expect(node.health()).toEqual({ isAlive: true, isCaughtUp: false });
  expect(node.explain()[0]).toContain("has not caught up");
});

it.each([
  ["warns", undefined, 1],
  ["calls onFailure instead of warning", () => {}, 0],
])("a node whose disk is full %s, and is not alive", async (_, onFailure, warnings) => {
  const warn = vi.spyOn(process, "emitWarning").mockImplementation(() => {});
  onTestFinished(() => warn.mockRestore());
  const disk = new MemoryFileSystem();
  const node = await start({ listen: await freeAddress(), onFailure }, disk);
  await node.client.put("cart", "soup");
  disk.onOperation = () => Promise.reject(new FileSystemError("no-space", "/store", "no space"));
  expect(await node.client.put("cart", "tea")).toMatchObject({ kind: "unknown" });
  expect(node.health().isAlive).toBe(false);
  expect(node.explain().join()).toContain("no space");
  expect(warn.mock.calls.map(([message]) => message)).toEqual(node.explain().slice(0, warnings));
});

it("a backup restores all siblings into an empty store, and into no other", async () => {
  const disk = new MemoryFileSystem();
  const [node] = (await startCluster(disk)).nodes;
  for (const value of ["soup", "tea"]) await node.client.put("cart", value);
  await node.client.put("large", "x".repeat(600_000));
  await node.backup("/backups/1");
  await expect(node.backup("/backups/1")).rejects.toMatchObject({ code: "already-exists" });
  await expect(node.restore("/backups/1")).rejects.toMatchObject({ code: "not-empty" });

  const [fresh, other] = (await startCluster(disk, "/fresh")).nodes;
  await expect(fresh.restore("/backups/2")).rejects.toMatchObject({ code: "not-found" });
  await fresh.restore("/backups/1");
  expect(await textsOf(other.client, "cart")).toEqual(["soup", "tea"]);
  expect(await textsOf(other.client, "large")).toEqual(["x".repeat(600_000)]);
});

it("a failed start releases the port", async () => {
  const listen = await freeAddress();
  const broken = new MemoryFileSystem();
  broken.onOperation = () => Promise.reject(new FileSystemError("io-error", "/store", "broken"));
  await expect(start({ listen }, broken)).rejects.toThrow("broken");
  expect((await start({ listen })).address).toBe(listen);
});

it.each([
  [{ peers: ["127.0.0.1:7001"] }, "listen"],
  [{ listen: "127.0.0.1:0" }, "a specific host and port"],
  [{ listen: "0.0.0.0:7001" }, "set advertise"],
  [{ listen: "127.0.0.1:7001", nodes: ["n1"] }, "unknown option"],
])("rejects the options %j", async (options, message) => {
  await expect(start(options)).rejects.toThrow(message);
});
