import { ALL_KEYS, utf8 } from "@quorate/kv";
import { seededRandom } from "@quorate/runtime";
import { createHash } from "node:crypto";
import { expect, it, vi } from "vitest";
import { DfsError } from "../src/index.ts";
import { FILES_KEY_PREFIX, filesBackup } from "../src/backup/files-backup.ts";
import { bytesOf, inMemory } from "./fixtures.ts";

async function startFileSystem(nodeCount = 3, options = {}) {
  const { fs, world } = await inMemory(nodeCount, options);
  const { kv, transport } = world;
  const backup = filesBackup(nodeCount === 1 ? { maxCopies: 1 } : {}, { kv, transport });
  // The write stands for other users of the store, and returns the current revision.
  const capture = async () => backup.capture((await kv.put("other", "")).result.revision);
  const exportPart = async (position, since?, betweenChunks = async () => {}) => {
    const { chunks, ...flags } = await backup.export(position, since);
    const collected = [];
    for await (const chunk of chunks) {
      collected.push(chunk);
      await betweenChunks();
    }
    return { ...flags, bytes: Buffer.concat(collected) };
  };
  const restore = (parts) =>
    backup.import(
      parts.map(
        ({ bytes }) =>
          async function* () {
            yield bytes;
          },
      ),
    );
  return { fs, kv, capture, exportPart, restore };
}

/** Everything that users can observe, by path. IDs differ in a copy. */
async function treeOf(fs, path = "/", tree = {}) {
  const { id: _, ...status } = await fs.status(path);
  tree[path] = status;
  if (status.kind === "file") {
    status.digest = createHash("md5")
      .update(await fs.readFile(path))
      .digest("hex");
    return tree;
  }
  for await (const { name } of fs.list(path)) {
    await treeOf(fs, `${path === "/" ? "" : path}/${name}`, tree);
  }
  return tree;
}

async function restoredTree(parts) {
  const target = await startFileSystem();
  await target.restore(parts);
  return treeOf(target.fs);
}

/** Returns a function that applies random operations, of which some are rejected. */
function randomWriter(fs, seed) {
  const random = seededRandom(seed);
  const below = (limit) => Math.floor(random.next() * limit);
  const pick = (items) => items[below(items.length)];
  const directory = () => pick(["/a", "/é", "/a/b", "/é/b", "/a/b/c"]);
  const file = () => `${pick(["", directory()])}/${pick(["f", "g"])}`;
  const content = () => bytesOf(pick([0, 1, 5_000, 5_000, 20_000]) * (1 + below(2)) + below(2));
  const layout = () => ({ copies: 1 + below(3), blockBytes: pick([16_384, 2 ** 20]) });
  const write = () => fs.writeFile(file(), content(), { ...layout(), owner: pick(["x", "y"]) });
  const append = () => fs.append(file(), content());
  const operations = [
    write,
    write,
    write,
    append,
    append,
    () => fs.truncate(file(), below(6_000)),
    () => fs.concat(file(), [file()]),
    () => fs.rename(file(), file(), { replace: true }),
    () => fs.rename(directory(), directory(), { replace: true, recursive: true }),
    () => fs.remove(pick([file, directory])(), { recursive: true }),
    () => fs.makeDirectory(directory(), { mode: below(0o777) }),
    () => fs.setAttributes(pick(["/", file(), directory()]), { modifiedAtMs: below(1e9) }),
    () => fs.setCopies(file(), 1 + below(3)),
  ];
  return async (count) => {
    const results = [];
    for (let done = 0; done < count; done++) results.push(await pick(operations)().catch(codeOf));
    return results;
  };
}

function codeOf(error) {
  expect(error).toBeInstanceOf(DfsError);
  return error.code;
}

it.for([1, 2, 3])(
  "a restored file system responds as the original does (seed %i)",
  async (seed) => {
    const [original, restored] = [await startFileSystem(), await startFileSystem()];
    await randomWriter(original.fs, seed)(60);
    await restored.restore([await original.exportPart(await original.capture())]);
    const startMs = Date.now();
    const hideNewTimes = (key, value) => (key.endsWith("AtMs") && value >= startMs ? "new" : value);
    const resume = async ({ fs }) => {
      const mutate = randomWriter(fs, -seed);
      const results = [];
      for (let round = 0; round < 6; round++) results.push(await mutate(10), await treeOf(fs));
      return JSON.parse(JSON.stringify(results, hideNewTimes));
    };
    expect(await resume(restored)).toEqual(await resume(original));
  },
);

it.for([1, 2, 3, 4])(
  "restores the tree as of each position, although writes continue (seed %i)",
  async (seed) => {
    const { fs, kv, capture, exportPart } = await startFileSystem();
    const mutate = randomWriter(fs, seed);
    const parts = [];
    let since;
    for (let round = 0; round < 4; round++) {
      await mutate(30);
      const position = await capture();
      const expected = await treeOf(fs);
      if ((seed + round) % 4 === 0) await kv.compact(position.revision);
      await mutate(3);
      const part = await exportPart(position, since, () => mutate(3));
      expect(part.isFull).toBe(round === 0);
      parts.push(part);
      expect(await restoredTree(parts), `part ${round}`).toEqual(expected);
      since = position;
    }
  },
);

it("exports nothing for other writes, and no contents again for a rename or append", async () => {
  const { fs, kv, capture, exportPart } = await startFileSystem();
  await fs.writeFile("/a/large", bytesOf(1_200_000));
  await fs.writeFile("/moved", bytesOf(50_000));
  await fs.writeFile("/b/unchanged", bytesOf(50_000));
  const parts = [await exportPart(await capture())];
  const first = await capture();
  const second = await capture();
  expect(await exportPart(second, first)).toMatchObject({ isFull: false, isEmpty: true });

  await fs.rename("/moved", "/a/moved");
  await fs.append("/a/large", "more");
  await fs.writeFile("/new", bytesOf(4_100));
  await fs.rename("/new", "/a/new");
  await fs.rename("/a", "/c");
  const third = await capture();
  await fs.remove("/c/moved");
  parts.push(await exportPart(third, second));
  expect(parts[1]).toMatchObject({ isFull: false, isEmpty: false });
  expect(parts[1].bytes.length).toBeLessThan(7_000);

  expect(await restoredTree(parts)).toHaveProperty(["/c/moved"]);

  await fs.rename("/c", "/d");
  await fs.remove("/b/unchanged");
  const fourth = await capture();
  await kv.compact(fourth.revision);
  parts.push(await exportPart(fourth, third));
  expect(parts[2].bytes.length).toBeLessThan(3_000);
  expect(await restoredTree(parts)).toEqual(await treeOf(fs));
});

it("omits garbage-collected contents only if the file had no path at the position", async () => {
  const { fs, kv, capture, exportPart } = await startFileSystem();
  const first = await capture();
  const full = await exportPart(first);
  await fs.writeFile("/a/b/photo", bytesOf(5_000));
  const beforeRemoval = await capture();
  await fs.remove("/a", { recursive: true });
  const afterRemoval = await capture();
  await kv.delete({ key: "fs/blocks/", rangeEnd: "fs/blocks0" });
  for (const since of [undefined, first]) {
    await expect(exportPart(beforeRemoval, since)).rejects.toThrow('cannot back up "/a/b/photo"');
  }
  for (const parts of [
    [await exportPart(afterRemoval)],
    [full, await exportPart(afterRemoval, first)],
  ]) {
    expect(Object.keys(await restoredTree(parts))).toEqual(["/"]);
  }
});

it("never continues the history of another store, and rejects a compacted position", async () => {
  const one = await startFileSystem(1);
  const other = await startFileSystem(1);
  const foreign = await other.capture();
  await one.capture();
  const position = await one.capture();
  expect((await one.exportPart(position, foreign)).isFull).toBe(true);
  await expect(one.exportPart(foreign)).rejects.toThrow("was replaced");
  await one.kv.compact((await one.capture()).revision);
  await expect(one.exportPart(position)).rejects.toThrow("compacted revision");
});

it("completes if the store gets its first ID during the backup, but not after a recovery", async () => {
  const { fs, kv, capture, exportPart } = await startFileSystem();
  await fs.writeFile("/a", bytesOf(5_000));
  const storeId = vi.spyOn(kv, "history", "get").mockReturnValue("/0");
  const position = await capture();
  storeId.mockReturnValue("assigned/0");
  expect(await restoredTree([await exportPart(position)])).toEqual(await treeOf(fs));
  // Without an ID, the position of an earlier backup could be that of any store.
  expect((await exportPart(await capture(), position)).isFull).toBe(true);
  for (const recovered of ["/1", "assigned/10"]) {
    storeId.mockReturnValue(recovered);
    await expect(exportPart(position)).rejects.toThrow("was replaced");
  }
});

it("writes nothing from an incomplete chain, or into a target that has files", async () => {
  const { fs, capture, exportPart, restore } = await startFileSystem();
  const parts = [];
  let since;
  for (const change of [
    () => fs.makeDirectory("/d"),
    () => fs.writeFile("/a", bytesOf(5_000)),
    () => fs.rename("/a", "/b"),
  ]) {
    await change();
    const position = await capture();
    parts.push(await exportPart(position, since));
    since = position;
  }
  await expect(restore(parts)).rejects.toMatchObject({ code: "not-empty" });

  const [full, write, rename] = parts;
  const target = await startFileSystem(1);
  for (const [chain, message] of [
    [[], "at least 1"],
    [[write], "a full part must precede"],
    [[full, rename, write], "does not continue"],
    [[full, rename], 'the file "b" is missing'],
    [[full, { bytes: write.bytes.subarray(0, -1) }], "truncated"],
  ]) {
    await expect(target.restore(chain)).rejects.toThrow(message);
  }
  expect(await target.restore(parts)).toEqual({ directories: 1, files: 1, bytes: 5_000 });
  expect(await target.fs.status("/b")).toMatchObject({ copies: 1 });
});

it("restores a tree that renames have made deeper than the longest path", async () => {
  const { fs, capture, exportPart } = await startFileSystem(1);
  const deep = "/d".repeat(40);
  await fs.writeFile(`/top${deep}/file`, "soup");
  await fs.makeDirectory(deep);
  await fs.rename("/top", `${deep}/top`);
  const target = await startFileSystem(1);
  await target.restore([await exportPart(await capture())]);
  await target.fs.rename(`${deep}/top`, "/top");
  expect(String(await target.fs.readFile(`/top${deep}/file`))).toBe("soup");
});

it("restores a file of more pieces than one concat accepts", async () => {
  const { fs, capture, exportPart } = await startFileSystem();
  await fs.writeFile("/log", bytesOf(5_000), { blockBytes: 1_024 });
  for (let index = 0; index < 65; index++) await fs.append("/log", bytesOf(1_000 + index));
  await fs.truncate("/log", 70_000);
  expect(await restoredTree([await exportPart(await capture())])).toEqual(await treeOf(fs));
});

it("stores all of its keys under FILES_KEY_PREFIX", async () => {
  const { fs, kv } = await startFileSystem();
  await fs.writeFile("/a", bytesOf(5_000));
  await fs.remove("/a");
  const keys = (await kv.range(ALL_KEYS)).kvs.map(({ key }) => utf8(key));
  expect(keys.filter((key) => !key.startsWith(FILES_KEY_PREFIX))).toEqual([]);
});
