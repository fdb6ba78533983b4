import { withPrefix } from "@quorate/kv";
import { expect, it } from "vitest";
import { FRAME_BYTES } from "../src/chunks.ts";
import { ranked } from "../src/core/placement.ts";
import { bytesOf, inMemory, until } from "./fixtures.ts";

const CONTENT = bytesOf(200_000);
const isWhole = async (fs) => expect((await fs.readFile("/f")).equals(CONTENT)).toBe(true);
const isWell = (fs) =>
  until(async () => expect(await fs.health()).toMatchObject({ missing: 0, tooFew: 0, corrupt: 0 }));

async function spoil({ disk, files }, chunk) {
  const [name] = await files();
  const file = await disk.open(`/b/${name}`);
  await file.write(Buffer.from("rot"), chunk * FRAME_BYTES + 100);
  await file.close();
  return name;
}

it("spreads blocks evenly, and their first copies over the zones", () => {
  const members = [0, 1, 2, 3, 4, 5].map((at) => ({ name: `n${at}`, zone: `z${at % 3}` }));
  const chosen = Array.from({ length: 3_000 }, (_, at) => ranked(`a-${at}`, members).slice(0, 3));
  expect(chosen.every((three) => new Set(three.map(({ zone }) => zone)).size === 3)).toBe(true);
  for (const member of members)
    expect(chosen.filter((three) => three.includes(member)).length / 3_000).toBeCloseTo(0.5, 1);
});

it("reads and mends a block of which every copy is damaged, each elsewhere", async () => {
  const { fs, nodes } = await inMemory();
  await fs.writeFile("/f", CONTENT);
  const [first] = (await fs.blocks("/f"))[0].nodes;
  const others = Object.keys(nodes).filter((name) => name !== first);
  const [spoiled] = await Promise.all([first, ...others].map((name, at) => spoil(nodes[name], at)));
  await isWhole(fs);
  await until(async () => expect(await nodes[first].files()).not.toContain(spoiled));
  for (const name of others) await nodes[name].node.stop();
  await isWhole(fs);
});

it("gives no byte of a chunk that is damaged everywhere, and keeps the rest", async () => {
  const { fs, nodes } = await inMemory();
  await fs.writeFile("/f", CONTENT);
  for (const node of Object.values(nodes)) await spoil(node, 1);
  await expect(fs.readFile("/f")).rejects.toMatchObject({ code: "damaged" });
  await until(async () => expect(await fs.health()).toMatchObject({ missing: 1, corrupt: 1 }));
  expect((await fs.readFile("/f", { from: 140_000 })).equals(CONTENT.subarray(140_000))).toBe(true);
});

it("finds damage that nobody reads", async () => {
  const { fs, nodes } = await inMemory(3, { graceMs: 500, scrubEveryMs: 1 });
  await until(() => fs.writeFile("/f", CONTENT));
  const spoiled = await spoil(nodes.n0, 3);
  await until(async () => expect(await nodes.n0.files()).not.toContain(spoiled));
  await isWell(fs);
});

it("gives up no sound copy in favour of a damaged one", async () => {
  const { fs, nodes, hasFiles } = await inMemory();
  await fs.writeFile("/f", CONTENT);
  for (const name of (await fs.blocks("/f"))[0].nodes.slice(0, 2)) await spoil(nodes[name], 0);
  await fs.setCopies("/f", 1);
  await hasFiles(1);
  await isWhole(fs);
});

it("makes the copies of a dead node anew, and has no more than it needs when that is back", async () => {
  const { fs, nodes, hasFiles } = await inMemory(4);
  await fs.writeFile("/f", CONTENT, { blockBytes: 10_000 });
  await nodes.n0.node.stop();
  await isWell(fs);
  await until(() => expect(nodes.n1.node.explain()).toContain("n0 does not answer"));
  await nodes.n0.start();
  await hasFiles(60);
  await isWhole(fs);
});

it("finishes a block on another node when one of its two dies in the middle", async () => {
  const { fs, nodes } = await inMemory();
  const writer = (await fs.create("/f", { copies: 2 })).getWriter();
  await writer.write(bytesOf(3e6));
  const dead = (await nodes.n0.files()).length > 0 ? "n0" : "n1";
  await nodes[dead].node.stop();
  await writer.close();
  expect(await fs.health()).toMatchObject({ blocks: 1, missing: 0, tooFew: 0 });
  expect((await fs.readFile("/f")).equals(bytesOf(3e6))).toBe(true);
});

it("drains a node also of a block that was on its way there, and admits it again", async () => {
  const { fs, nodes } = await inMemory(2, { copies: 1 });
  const writer = (await fs.create("/late")).getWriter();
  await writer.write(bytesOf(3e6));
  const name = (await nodes.n0.files()).length > 0 ? "n0" : "n1";
  await fs.writeFile("/f", CONTENT, { blockBytes: 10_000 });
  await fs.drain(name);
  await writer.close();
  await nodes[name].node.stop();
  expect(await fs.health()).toMatchObject({ blocks: 21, missing: 0, nodes: [{ isDead: false }] });
  await isWhole(fs);
  await fs.admit(name);
  await nodes[name].start();
  expect((await fs.health()).nodes).toHaveLength(2);
});

it("frees all of a removed folder, and of a write that was given up", async () => {
  const { fs, world, hasFiles } = await inMemory(3, { graceMs: 300, blockBytes: 50_000 });
  await until(() => fs.writeFile("/a/b/f", CONTENT));
  await expect(fs.writeFile("/g", [CONTENT, null])).rejects.toThrow(/text or bytes|given up/);
  await fs.remove("/a", { recursive: true });
  await hasFiles(0);
  // Its identity and its nodes.
  await until(async () => expect((await world.kv.range(withPrefix("fs/"))).count).toBe(4));
});

it("removes no block by a store that has lost the names, and takes no other node's folder", async () => {
  const { fs, nodes, world, hasFiles } = await inMemory();
  await fs.writeFile("/f", CONTENT);
  await nodes.n0.node.stop();
  await expect(nodes.n0.start({ fileSystem: nodes.n1.disk })).rejects.toMatchObject({
    code: "wrong-folder",
  });
  await until(() => expect(nodes.n1.node.explain()).not.toEqual([]));
  await world.kv.delete(withPrefix("fs/"));
  await until(() => expect(nodes.n1.node.explain()).toEqual([]));
  await expect(nodes.n0.start()).rejects.toMatchObject({ code: "wrong-folder" });
  await hasFiles(3);
});
