import { describe, expect, it } from "vitest";
import { FileSystemError, makeDurableDirectory, seededRandom } from "../src/index.ts";
import { MemoryFileSystem } from "../src/testing/index.ts";

const bytes = (text: string): Uint8Array => Buffer.from(text);

async function contentOf(disk: MemoryFileSystem, path: string): Promise<string> {
  const file = await disk.open(path);
  const into = new Uint8Array(await file.size());
  await file.read(into, 0);
  return Buffer.from(into).toString();
}

/** A disk with the durable file /d/a that contains `text`. */
async function diskWith(text: string): Promise<MemoryFileSystem> {
  const disk = new MemoryFileSystem();
  await disk.makeDirectory("/d");
  const file = await disk.open("/d/a", { create: "new" });
  await file.write(bytes(text), 0);
  await file.sync();
  await disk.syncDirectory("/d");
  return disk;
}

describe("MemoryFileSystem.crash", () => {
  it("without randomness loses all unsynced writes, truncations and names", async () => {
    const disk = await diskWith("abc");
    const file = await disk.open("/d/a");
    await file.write(bytes("X"), 0);
    await file.truncate(2);
    await disk.open("/d/b", { create: "new" });
    await disk.rename("/d/a", "/d/c");
    disk.crash();
    expect(await disk.list("/d")).toEqual(["a"]);
    expect(await contentOf(disk, "/d/a")).toBe("abc");
  });

  it("preserves everything that sync, writeDurably and syncDirectory covered", async () => {
    for (let seed = 0; seed < 100; seed++) {
      const disk = await diskWith("abcdef");
      const file = await disk.open("/d/a");
      await file.truncate(4);
      await file.sync();
      await file.writeDurably(bytes("X"), 1);
      await disk.rename("/d/a", "/d/b");
      await disk.syncDirectory("/d");
      disk.crash(seededRandom(seed));
      expect(await disk.list("/d")).toEqual(["b"]);
      expect(await contentOf(disk, "/d/b")).toBe("aXcd");
    }
  });

  it("with randomness lets each change survive or vanish, and tears writes by sectors", async () => {
    const seen = new Set<string>();
    for (let seed = 0; seed < 300; seed++) {
      const disk = await diskWith("a".repeat(1_024));
      const file = await disk.open("/d/a");
      await file.write(bytes("b".repeat(1_024)), 0);
      await disk.open("/d/new", { create: "new" });
      disk.crash(seededRandom(seed));
      const content = await contentOf(disk, "/d/a");
      expect(new Set(content.slice(0, 512)).size).toBe(1);
      expect(new Set(content.slice(512)).size).toBe(1);
      seen.add(`${content[0]}${content[512]} ${(await disk.list("/d")).join()}`);
    }
    const contents = ["aa", "ab", "ba", "bb"];
    expect([...seen].toSorted()).toEqual(
      contents.flatMap((content) => [`${content} a`, `${content} a,new`]),
    );
  });

  it("a durable write is not undone by an earlier one that survives", async () => {
    for (let seed = 0; seed < 100; seed++) {
      const disk = await diskWith("");
      const file = await disk.open("/d/a");
      await file.write(bytes("old old"), 0);
      await file.writeDurably(bytes("NEW"), 2);
      disk.crash(seededRandom(seed));
      expect((await contentOf(disk, "/d/a")).slice(2, 5)).toBe("NEW");
    }
  });

  it.each([
    ["/d/", "/d/b"],
    ["./d", "d//b"],
    ["/", "/b"],
    [".", "b"],
  ])("syncDirectory(%j) makes %j durable", async (directory, path) => {
    const disk = await diskWith("");
    await disk.open(path, { create: "new" });
    await disk.syncDirectory(directory);
    disk.crash();
    expect(await disk.list(directory)).toContain("b");
  });

  it("syncDirectory covers a new file renamed in from another directory, and no other file", async () => {
    const disk = await diskWith("");
    await disk.makeDirectory("/tmp");
    await disk.open("/tmp/b", { create: "new" });
    await disk.open("/tmp/other", { create: "new" });
    await disk.rename("/tmp/b", "/d/b");
    await disk.syncDirectory("/d");
    disk.crash();
    expect(await disk.list("/d")).toEqual(["a", "b"]);
    expect(await disk.list("/tmp")).toEqual([]);
  });

  it("does not restore truncated bytes after a durable write and a sync", async () => {
    const disk = await diskWith("");
    const file = await disk.open("/d/a");
    await file.write(bytes("abcdef"), 0);
    await file.truncate(2);
    await file.writeDurably(bytes("X"), 0);
    await file.sync();
    disk.crash();
    expect(await contentOf(disk, "/d/a")).toBe("Xb");
  });

  it("can lose a durable write that is still in flight", async () => {
    const disk = await diskWith("abc");
    const file = await disk.open("/d/a");
    disk.onOperation = ({ operation }) => {
      if (operation === "sync") disk.crash();
    };
    await expect(file.writeDurably(bytes("XYZ"), 0)).rejects.toMatchObject({ code: "closed" });
    expect(await contentOf(disk, "/d/a")).toBe("abc");
  });

  it("kill closes open files and loses no data", async () => {
    const disk = await diskWith("abc");
    const file = await disk.open("/d/a");
    await file.write(bytes("X"), 0);
    disk.kill();
    await expect(file.size()).rejects.toMatchObject({ code: "closed" });
    expect(await contentOf(disk, "/d/a")).toBe("Xbc");
  });
});

describe("MemoryFileSystem", () => {
  it("an operation whose hook throws rejects with that error and has no effect", async () => {
    const disk = await diskWith("abc");
    const file = await disk.open("/d/a");
    const broken = new FileSystemError("io-error", "/d/a", "broken");
    disk.onOperation = () => {
      throw broken;
    };
    await expect(file.write(bytes("X"), 0)).rejects.toBe(broken);
    await expect(disk.remove("/d/a")).rejects.toBe(broken);
    disk.onOperation = () => {};
    expect(await contentOf(disk, "/d/a")).toBe("abc");
  });

  it("flipBit corrupts the content, and the corruption survives a crash", async () => {
    const disk = await diskWith("abc");
    disk.file("/d/a").flipBit(1, 0);
    expect(await contentOf(disk, "/d/a")).toBe("acc");
    disk.crash();
    expect(await contentOf(disk, "/d/a")).toBe("acc");
  });
});

describe("makeDurableDirectory", () => {
  it("syncs the parent of each directory that it creates", async () => {
    const disk = await diskWith("");
    const synced = [];
    disk.onOperation = ({ operation, path }) => {
      if (operation === "syncDirectory") synced.push(path);
    };
    await makeDurableDirectory(disk, "/d/x/y");
    expect(synced).toEqual(["/d", "/d/x"]);
  });
});
