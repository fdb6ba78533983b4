import { FileSystemError } from "@quorate/runtime";
import { describe, expect, it, vi } from "vitest";
import { blockId } from "../src/core/entries.ts";
import { createFileSystem } from "../src/index.ts";
import { decodeRequest } from "../src/node-protocol.ts";
import { Store } from "../src/store.ts";
import { bytesOf, inMemory, until } from "./fixtures.ts";

const BLOCKS = 20;
const CONTENT = bytesOf(BLOCKS * 5_000);

/** Three nodes with a replica of every block. No periodic task runs again during a test. */
async function filled() {
  const cluster = await inMemory(3, { deadAfterMs: 6_000_000 });
  await cluster.fs.writeFile("/f", CONTENT, { blockBytes: 5_000 });
  expect(await cluster.fs.health()).toMatchObject({ blocks: BLOCKS, underReplicated: 0 });
  return cluster;
}

async function removeFiles({ disk }, names) {
  for (const name of names) await disk.remove(`/b/${name}`);
}

/** Holds back the creation of replicas until the returned function is called. */
function stallRepairs({ disk }) {
  let resume;
  const resumed = new Promise((resolve) => (resume = resolve));
  const open = disk.open.bind(disk);
  disk.open = async (path, options) => {
    if (options?.create && /\/[\da-f]+-\d+\./.test(path)) await resumed;
    return open(path, options);
  };
  return resume;
}

/** Creates a client whose requests to storage nodes pass through `intercept`. */
function clientWith({ kv, transport }, intercept) {
  const request = (node, protocol, message, options) =>
    intercept(node, decodeRequest(message)[0].kind, () =>
      transport.request(node, protocol, message, options),
    );
  return createFileSystem({}, { kv, transport: { nodeId: transport.nodeId, request } });
}

describe("health() counts only the replicas that are on disk", () => {
  it.each([
    ["a replaced disk", BLOCKS, (node) => node.disk.list("/b")],
    ["a disk that lost some files", 7, async (node) => (await node.files()).slice(0, 7)],
  ])("from the moment that a node starts with %s", async (_, lost, namesOf) => {
    const { fs, nodes } = await filled();
    await nodes.n0.node.stop();
    expect(await fs.health()).toMatchObject({ underReplicated: BLOCKS });
    await removeFiles(nodes.n0, await namesOf(nodes.n0));
    const resume = stallRepairs(nodes.n0);
    const node = await nodes.n0.start();
    const health = await fs.health().finally(resume);
    expect(health).toMatchObject({ missing: 0, underReplicated: lost });
    expect(health.nodes[0].bytes).toBe((BLOCKS - lost) * 5_000);
    await until(async () => expect(await fs.health()).toMatchObject({ underReplicated: 0 }));
    expect((await nodes.n0.files()).length).toBeGreaterThanOrEqual(BLOCKS);
    await until(() => expect(node.explain()).toEqual([]));
  });

  it("when files vanish under a running node, which reports and re-creates them", async () => {
    const { fs, nodes } = await filled();
    const resume = stallRepairs(nodes.n2);
    await removeFiles(nodes.n2, (await nodes.n2.files()).slice(0, 3));
    try {
      expect(await fs.health()).toMatchObject({ underReplicated: 3 });
      await until(() => expect(nodes.n2.node.explain().join()).toMatch(/n2 lacks \d replica/));
    } finally {
      resume();
    }
    await until(async () => expect(await fs.health()).toMatchObject({ underReplicated: 0 }));
  });

  it("when the directories of all nodes are deleted", async () => {
    const { fs, nodes } = await filled();
    for (const node of Object.values(nodes)) {
      await removeFiles(node, await node.disk.list("/b"));
      vi.spyOn(node.disk, "list").mockRejectedValue(new FileSystemError("not-found", "/b", "gone"));
    }
    expect(await fs.health()).toMatchObject({
      missing: BLOCKS,
      nodes: Object.keys(nodes).map((name) => ({ name, isDead: false, bytes: 0 })),
    });
  });

  it("when a node responds to the probe and then fails", async () => {
    const { world } = await filled();
    const fs = clientWith(world, (node, kind, send) =>
      node === "n0" && kind !== "status" ? Promise.reject(new Error("down")) : send(),
    );
    const { underReplicated, nodes } = await fs.health();
    expect([underReplicated, nodes[0].isDead]).toEqual([BLOCKS, true]);
  });
});

it("health() does not count a block that is freed during the call as missing", async () => {
  const { fs, world, hasFiles } = await inMemory(1, { copies: 1, graceMs: 200 });
  await until(() => fs.writeFile("/f", bytesOf(5_000)));
  const free = vi.fn<() => Promise<void>>(() => fs.remove("/f").then(() => hasFiles(0)));
  const client = clientWith(world, async (_, kind, send) => {
    if (kind !== "status") await free();
    return send();
  });
  expect(await client.health()).toMatchObject({ blocks: 0, missing: 0 });
  expect(free).toHaveBeenCalledOnce();
});

it("health() refuses a node of an unsupported release by name, and does not count its replicas", async () => {
  const { world } = await filled();
  const fs = clientWith(world, async (node, kind, send) => {
    if (node !== "n0") return send();
    if (kind !== "status") throw new Error("the request is malformed or of an unknown kind");
    return Buffer.from('{"isFull":false,"orphans":0}');
  });
  const { underReplicated, nodes } = await fs.health();
  expect(underReplicated).toBeGreaterThan(0);
  expect(nodes[0].problem).toContain('node "n0" runs Quorate 0.2.0 or earlier');
  expect(nodes.map(({ isUnchecked }) => isUnchecked)).toEqual([true, undefined, undefined]);
});

it("health() checks more than one batch of blocks while files are written", async () => {
  const { fs, world } = await inMemory(1, { deadAfterMs: 6_000_000, copies: 1 });
  const store = new Store({}, world);
  await fs.writeFile("/f", bytesOf(5_000));
  const { value: intact } = await store.blocks.all().next();
  // These records have no files, and sort before all others.
  const lost = Array.from({ length: 1_100 }, (_, at) =>
    store.blocks.put(blockId("0".repeat(24), at), intact.value),
  );
  while (lost.length > 0) await store.commit([], lost.splice(0, 100));
  let batches = 0;
  const checker = clientWith(world, async (_node, kind, send) => {
    const response = await send();
    if (kind === "absent" && ++batches === 1) await fs.writeFile("/later", bytesOf(5_000));
    return response;
  });
  expect(await checker.health()).toMatchObject({ blocks: 1_102, missing: 1_100 });
});
