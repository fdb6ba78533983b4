import { EncryptedFileSystem, secretKey } from "@quorate/encryption";
import { FileSystemError, systemClock } from "@quorate/runtime";
import { describe, expect, it, vi } from "vitest";
import { FRAME_BYTES } from "../src/chunks.ts";
import { ranked } from "../src/core/placement.ts";
import { encodeRequest, protocolOf } from "../src/node-protocol.ts";
import { createStorageNode } from "../src/index.ts";
import { BlockFiles } from "../src/node/block-files.ts";
import { bytesOf, inMemory, until } from "./fixtures.ts";

const CONTENT = bytesOf(200_000);
const expectIntact = async (fs) => expect((await fs.readFile("/f")).equals(CONTENT)).toBe(true);
const untilHealthy = (fs) =>
  until(async () =>
    expect(await fs.health()).toMatchObject({ missing: 0, underReplicated: 0, corrupt: 0 }),
  );

const keys = secretKey("test", Buffer.alloc(32, 1));
const encrypted = (fileSystem) => new EncryptedFileSystem({ keys, fileSystem });

/** Overwrites bytes near the start of a chunk in the node's first replica. Returns its name. */
async function corrupt({ disk, files }, chunk, offsets = [100]) {
  const [name] = await files();
  const file = await disk.open(`/b/${name}`);
  for (const offset of offsets) await file.write(Buffer.from("rot"), chunk * FRAME_BYTES + offset);
  await file.close();
  return name;
}

it("spreads blocks evenly, and the replicas of each block over the zones", () => {
  const members = [0, 1, 2, 3, 4, 5].map((at) => ({ name: `n${at}`, zone: `z${at % 3}` }));
  const chosen = Array.from({ length: 3_000 }, (_, at) => ranked(`a-${at}`, members).slice(0, 3));
  expect(chosen.every((three) => new Set(three.map(({ zone }) => zone)).size === 3)).toBe(true);
  for (const member of members)
    expect(chosen.filter((three) => three.includes(member)).length / 3_000).toBeCloseTo(0.5, 1);
});

it("reads and repairs a block whose replicas are all corrupt in different chunks", async () => {
  const { fs, nodes } = await inMemory();
  await fs.writeFile("/f", CONTENT);
  const [first] = (await fs.blocks("/f"))[0].nodes;
  const others = Object.keys(nodes).filter((name) => name !== first);
  const [corrupted] = await Promise.all(
    [first, ...others].map((name, at) => corrupt(nodes[name], at)),
  );
  await expectIntact(fs);
  await until(async () => expect(await nodes[first].files()).not.toContain(corrupted));
  for (const name of others) await nodes[name].node.stop();
  await expectIntact(fs);
});

it("never returns a chunk that is corrupt in every replica, and still serves the rest", async () => {
  const { fs, nodes } = await inMemory();
  await fs.writeFile("/f", CONTENT);
  for (const node of Object.values(nodes)) await corrupt(node, 1);
  await expect(fs.readFile("/f")).rejects.toMatchObject({ code: "damaged" });
  await until(async () => expect(await fs.health()).toMatchObject({ missing: 1, corrupt: 1 }));
  expect((await fs.readFile("/f", { from: 140_000 })).equals(CONTENT.subarray(140_000))).toBe(true);
});

it("repairs corruption in a replica that no client reads", async () => {
  const { fs, nodes } = await inMemory(3, { graceMs: 500, scrubEveryMs: 1 });
  await until(() => fs.writeFile("/f", CONTENT));
  const corrupted = await corrupt(nodes.n0, 3);
  await until(async () => expect(await nodes.n0.files()).not.toContain(corrupted));
  await untilHealthy(fs);
});

it.each([
  ["key slots", [100, 2_148]],
  ["magic strings", [0, 2_048]],
  ["data", [100_000]],
])("repairs an encrypted replica with corrupt %s", async (_, offsets) => {
  const { fs, nodes } = await inMemory(3, { graceMs: 100, scrubEveryMs: 1 }, encrypted);
  await until(() => fs.writeFile("/f", CONTENT));
  const corrupted = await corrupt(nodes.n0, 0, offsets);
  await until(async () => expect(await nodes.n0.files()).not.toContain(corrupted));
  await untilHealthy(fs);
  await expectIntact(fs);
});

it("reports and retains the only replica while its encryption key is missing", async () => {
  const { fs, nodes } = await inMemory(1, { copies: 1, deadAfterMs: 60 }, encrypted);
  await fs.writeFile("/f", CONTENT);
  await nodes.n0.node.stop();
  const otherKeys = secretKey("other", Buffer.alloc(32, 2));
  const fileSystem = new EncryptedFileSystem({ keys: otherKeys, fileSystem: nodes.n0.disk });
  const node = await nodes.n0.start({ fileSystem });
  await expect(fs.readFile("/f")).rejects.toMatchObject({ code: "unavailable" });
  await until(async () => expect(await fs.health()).toMatchObject({ corrupt: 1 }));
  await node.stop();
  await nodes.n0.start();
  await untilHealthy(fs);
  await expectIntact(fs);
});

describe("a node without its key does not start", () => {
  const MESSAGE = "is encrypted; pass an Encrypted";

  /** Returns a stopped node with 100 unencrypted replicas. */
  async function plainNode() {
    const { fs, nodes } = await inMemory(1, { copies: 1, blockBytes: 65_536 });
    await fs.writeFile("/plain", bytesOf(100 * 65_536));
    await nodes.n0.node.stop();
    const { disk } = nodes.n0;
    const migrating = new EncryptedFileSystem({ keys, fileSystem: disk, allowPlain: true });
    return { ...nodes.n0, fs, migrating };
  }

  it("in a directory that was always encrypted", async () => {
    const { disk, node, start } = (await inMemory(1, { copies: 1 }, encrypted)).nodes.n0;
    await node.stop();
    await expect(start({ fileSystem: disk })).rejects.toThrow(MESSAGE);
  });

  it.each([true, false])("after one start with a key (allowPlain: %s)", async (allowPlain) => {
    const { disk, start, migrating } = await plainNode();
    await (await start({ fileSystem: allowPlain ? migrating : encrypted(disk) })).stop();
    await expect(start()).rejects.toThrow(MESSAGE);
    await start({ fileSystem: migrating });
  });

  it("after a start with a key on a full disk, once it has stored a replica", async () => {
    const { fs, disk, start, migrating } = await plainNode();
    vi.spyOn(disk, "rename").mockRejectedValueOnce(new FileSystemError("no-space", "/b", "full"));
    const node = await start({ fileSystem: migrating });
    await until(() => fs.writeFile("/f", CONTENT));
    await node.stop();
    await expect(start()).rejects.toThrow(MESSAGE);
  });

  it.each([1, 50, 99])("if an earlier version encrypted only replica %i", async (at) => {
    const { disk, start, files, migrating } = await plainNode();
    const name = (await disk.list("/b")).find((each) => each.startsWith("blocks-of-"));
    const marker = await disk.open(`/b/${name}`);
    await marker.truncate(0);
    await marker.close();
    await migrating.encrypt(`/b/${(await files())[at]}`);
    await expect(start()).rejects.toThrow(MESSAGE);
  });
});

it("a node that finds an encrypted replica does not call it corrupt, and stops writing", async () => {
  const { fs, nodes } = await inMemory(1, { copies: 1 }, encrypted);
  await fs.writeFile("/f", CONTENT);
  const names = await nodes.n0.files();
  const files = new BlockFiles("/b", names, nodes.n0.disk, systemClock);
  const [block, token] = names[0].split(".");
  expect(await files.verify({ block, token }, CONTENT.length)).toBe("unreadable");
  const write = files.write({ block, token: "ff" }, { chunk: 0, bytes: Buffer.alloc(0) }, true);
  await expect(write).rejects.toThrow("is encrypted");
});

it("a misspelled or misplaced fileSystem is an error", async () => {
  const { kv, transport, fileSystem } = (await inMemory(0)).world;
  const options = { directory: "/b" };
  expect(() => createStorageNode(options, { kv, transport, filesystem: fileSystem })).toThrow(
    "unknown option",
  );
  expect(() => createStorageNode({ ...options, fileSystem }, { kv, transport })).toThrow(
    "pass it in the second argument",
  );
});

it("reports a directory that is emptied under a running node, and its lost replicas", async () => {
  const { fs, nodes } = await inMemory(2, { copies: 2 });
  await fs.writeFile("/f", CONTENT);
  const { disk, node } = nodes.n0;
  for (const name of await disk.list("/b")) await disk.remove(`/b/${name}`);
  await until(async () => expect(await fs.health()).toMatchObject({ underReplicated: 1 }));
  expect(node.explain().join()).toContain("n0 cannot store replicas: /b was deleted");
  expect((await fs.health()).nodes[0].problem).toContain("/b was deleted");
});

it("keeps an acknowledged file through a power loss on every node", async () => {
  const { fs, nodes } = await inMemory();
  await fs.writeFile("/f", CONTENT);
  for (const { disk } of Object.values(nodes)) disk.crash();
  for (const { node } of Object.values(nodes)) await node.stop();
  for (const { start } of Object.values(nodes)) await start();
  await expectIntact(fs);
});

it.each([
  { kind: "format" },
  { kind: "read", block: "a-0", token: "a", chunk: -1, chunks: 1 },
  { kind: "verify", block: "a-0", token: "a" },
  { kind: "look", blocks: "a-0" },
])("responds with an error to the invalid request %j", async (request) => {
  const { world } = await inMemory(1);
  const response = world.transport.request("n0", protocolOf("fs/"), encodeRequest(request));
  await expect(response).rejects.toThrow("malformed or of an unknown kind");
});

it("never drops an intact replica in favor of a corrupt one", async () => {
  const { fs, nodes, hasFiles } = await inMemory();
  await fs.writeFile("/f", CONTENT);
  for (const name of (await fs.blocks("/f"))[0].nodes.slice(0, 2)) await corrupt(nodes[name], 0);
  await fs.setCopies("/f", 1);
  await hasFiles(1);
  await expectIntact(fs);
});

it("re-creates a dead node's replicas, and drops the surplus when the node returns", async () => {
  const { fs, nodes, hasFiles } = await inMemory(4);
  await fs.writeFile("/f", CONTENT, { blockBytes: 10_000 });
  await nodes.n0.node.stop();
  await untilHealthy(fs);
  await until(() => expect(nodes.n1.node.explain()).toContain("n0 does not respond"));
  await nodes.n0.start();
  await hasFiles(60);
  await expectIntact(fs);
});

it("finishes a block on another node when one of its two nodes dies during the write", async () => {
  const { fs, nodes } = await inMemory();
  const writer = (await fs.create("/f", { copies: 2 })).getWriter();
  await writer.write(bytesOf(3e6));
  const dead = (await nodes.n0.files()).length > 0 ? "n0" : "n1";
  await nodes[dead].node.stop();
  await writer.close();
  expect(await fs.health()).toMatchObject({ blocks: 1, missing: 0, underReplicated: 0 });
  expect((await fs.readFile("/f")).equals(bytesOf(3e6))).toBe(true);
});

it("drains a node while a block is being written to it, and admits it again", async () => {
  const { fs, nodes } = await inMemory(2, { copies: 1 });
  const writer = (await fs.create("/late")).getWriter();
  await writer.write(bytesOf(3e6));
  const name = (await nodes.n0.files()).length > 0 ? "n0" : "n1";
  await fs.writeFile("/f", CONTENT, { blockBytes: 10_000 });
  await fs.drain(name);
  await writer.close();
  await nodes[name].node.stop();
  expect(await fs.health()).toMatchObject({ blocks: 21, missing: 0, nodes: [{ isDead: false }] });
  await expectIntact(fs);
  await fs.admit(name);
  await nodes[name].start();
  expect((await fs.health()).nodes).toHaveLength(2);
});

it("stores a replica that is synced before its last packet, during another write", async () => {
  const { fs } = await inMemory(1, { copies: 1 });
  const large = Buffer.alloc(9.5 * 2 ** 20, CONTENT);
  await Promise.all([fs.writeFile("/large", large), fs.writeFile("/small", CONTENT)]);
  expect(await fs.health()).toMatchObject({ blocks: 2, missing: 0 });
  expect((await fs.readFile("/large")).equals(large)).toBe(true);
});
