import { expect, it } from "vitest";
import { createFileSystem, createStorageNode, startFileSystemNode } from "../src/index.ts";
import { serveWebHdfs } from "../src/webhdfs/serve-webhdfs.ts";
import { inMemory } from "./fixtures.ts";

const TYPO = { typo: true };

it("an encoding in place of options is rejected", async () => {
  const { fs } = await inMemory();
  await fs.writeFile("/f", "x");
  await expect(fs.readFile("/f", "utf8")).rejects.toThrow('takes an options object, not "utf8"');
  await expect(fs.writeFile("/f", "x", "utf8")).rejects.toThrow("takes an options object");
});

it("an encoding or a flag of node:fs is rejected before the file is replaced", async () => {
  const { fs } = await inMemory();
  await fs.writeFile("/f", "kept");
  for (const options of ["base64", { encoding: "base64" }, { flag: "a" }]) {
    await expect(fs.writeFile("/f", "eA==", options)).rejects.toMatchObject({
      code: "invalid-option",
    });
  }
  expect(String(await fs.readFile("/f"))).toBe("kept");
});

it("a block's location is accepted as a range", async () => {
  const { fs } = await inMemory();
  await fs.writeFile("/f", "abc");
  const [block] = await fs.blocks("/f");
  expect(block).toHaveProperty("hosts");
  expect(String(await fs.readFile("/f", block))).toBe("abc");
});

it.each([
  ["createFileSystem", ({ world }) => createFileSystem(TYPO, world)],
  ["createFileSystem's dependencies", ({ world }) => createFileSystem({}, { ...world, ...TYPO })],
  ["createStorageNode", ({ world }) => createStorageNode(TYPO, world)],
  ["startFileSystemNode", () => startFileSystemNode(TYPO)],
  ["serveWebHdfs", ({ fs }) => serveWebHdfs(fs, TYPO)],
  ["fs.writeFile", ({ fs }) => fs.writeFile("/g", "x", TYPO)],
  ["fs.create", ({ fs }) => fs.create("/g", TYPO)],
  ["fs.read", ({ fs }) => fs.read("/f", TYPO).next()],
  ["fs.readFile", ({ fs }) => fs.readFile("/f", TYPO)],
  ["OpenFile.read", ({ fs }) => fs.open("/f").then((file) => file.read(TYPO).next())],
  ["fs.list", ({ fs }) => fs.list("/", TYPO).next()],
  ["fs.count", ({ fs }) => fs.count("/", TYPO)],
  ["fs.makeDirectory", ({ fs }) => fs.makeDirectory("/d", TYPO)],
  ["fs.rename", ({ fs }) => fs.rename("/f", "/g", TYPO)],
  ["fs.remove", ({ fs }) => fs.remove("/f", TYPO)],
  ["fs.setAttributes", ({ fs }) => fs.setAttributes("/f", TYPO)],
  ["fs.drain", ({ fs }) => fs.drain("n0", TYPO)],
])("%s throws for an unknown option, and lists the valid ones", async (_, call) => {
  const cluster = await inMemory(0);
  await cluster.fs.writeFile("/f", "");
  await expect((async () => call(cluster))()).rejects.toMatchObject({
    code: "invalid-option",
    message: expect.stringMatching(
      /unknown option "[\w.]*typo"; (valid options: |it has no options)/,
    ),
  });
});
