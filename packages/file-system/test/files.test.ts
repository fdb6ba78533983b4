import { withPrefix } from "@quorate/kv";
import fc from "fast-check";
import { createReadStream } from "node:fs";
import { describe, expect, it } from "vitest";
import { lengthOf, worthMerging } from "../src/core/entries.ts";
import { createFileSystem } from "../src/index.ts";
import { bytesOf, inMemory, namesIn } from "./fixtures.ts";

describe("a file", () => {
  it("has in every range what a buffer has after the same appends, cuts and joins", async () => {
    const { fs } = await inMemory();
    const length = fc.oneof(
      fc.nat(150_000),
      fc.constantFrom(0, 4_096, 4_097, 65_536, 70_000, 131_072),
    );
    const steps = fc.array(fc.tuple(fc.constantFrom("append", "truncate", "concat"), length), {
      maxLength: 4,
    });
    const property = fc.asyncProperty(
      fc.constantFrom(65_536, 70_000, 1e6),
      length,
      steps,
      length,
      length,
      async (blockBytes, first, all, from, count) => {
        let expected = bytesOf(first);
        await fs.writeFile("/f", [expected.subarray(0, 7), expected.subarray(7)], { blockBytes });
        for (const [step, size] of all) {
          expected =
            step === "truncate"
              ? expected.subarray(0, size)
              : Buffer.concat([expected, bytesOf(size)]);
          if (step === "truncate") await fs.truncate("/f", expected.length);
          else if (step === "append") await fs.append("/f", bytesOf(size));
          else await fs.writeFile("/g", bytesOf(size)).then(() => fs.concat("/f", ["/g"]));
        }
        expect((await fs.readFile("/f")).equals(expected)).toBe(true);
        expect(
          (await fs.readFile("/f", { from, length: count })).equals(
            expected.subarray(from, from + count),
          ),
        ).toBe(true);
      },
    );
    await fc.assert(property, { numRuns: 30 });
  });

  it("appears when its stream is closed, and not when that is aborted or its source fails", async () => {
    const { fs } = await inMemory();
    const [kept, aborted] = [
      (await fs.create("/kept")).getWriter(),
      (await fs.create("/aborted")).getWriter(),
    ];
    for (const writer of [kept, aborted]) await writer.write(bytesOf(3e6));
    expect(await namesIn(fs, "/")).toEqual([]);
    await Promise.all([kept.close(), aborted.abort()]);
    await expect(fs.writeFile("/kept", createReadStream("no such file"))).rejects.toThrow("ENOENT");
    expect(await namesIn(fs, "/")).toEqual(["kept"]);
    expect((await fs.readFile("/kept")).equals(bytesOf(3e6))).toBe(true);
  });

  it("is taken from its source no faster than the nodes take it", async () => {
    const { world } = await inMemory();
    let taken = 0;
    const request = (...args) =>
      world.transport.request(...args).finally(() => (taken += args[2].length / 3));
    function* source() {
      for (let given = 0; given < 12e6; given += 1e5) {
        expect(given - taken).toBeLessThan(2.2e6);
        yield bytesOf(1e5);
      }
    }
    await createFileSystem({}, { ...world, transport: { request } }).writeFile("/f", source());
  });

  it("stays for who has opened it, when it is replaced", async () => {
    const { fs } = await inMemory();
    await fs.writeFile("/f", "old".repeat(5_000));
    const file = await fs.open("/f");
    await fs.writeFile("/f", "new");
    expect(String((await file.read({ length: 3 }).next()).value)).toBe("old");
  });

  it("is made by one of several who must not overwrite", async () => {
    const { fs } = await inMemory();
    const ended = await Promise.allSettled(
      [0, 1, 2].map((at) => fs.writeFile("/a/lock", `${at}`, { overwrite: false })),
    );
    const winner = Number(await fs.readFile("/a/lock"));
    expect(ended.map(({ reason }) => reason?.code)).toEqual(
      [0, 1, 2].map((at) => (at === winner ? undefined : "already-exists")),
    );
  });

  it("has each of many appends at once whole, where it was told, in few pieces", async () => {
    const { fs } = await inMemory();
    await fs.writeFile("/log", "");
    const landed = new Map();
    const append = async (name) => {
      for (let at = 0; at < 25; at++) {
        const line = `${name}${at};`.repeat(100);
        landed.set((await fs.append("/log", line)).offset, line);
      }
    };
    await Promise.all(["a", "b", "c", "d"].map(append));
    const text = String(await fs.readFile("/log"));
    for (const [offset, line] of landed)
      expect(text.slice(offset, offset + line.length)).toBe(line);
    expect(landed.size).toBe(100);
    expect((await fs.blocks("/log")).length).toBeLessThan(50);
  });

  it("of 100,000 small appends has had each byte written a few times only", () => {
    const pieces = [];
    let [written, most] = [0, 0];
    for (let at = 0; at < 1e5; at++) {
      most = Math.max(most, pieces.push({ length: 1 }));
      const merged = worthMerging({ pieces, blockBytes: 1e6 });
      if (merged.length > 0) pieces.splice(-merged.length, Infinity, { length: lengthOf(merged) });
      written += lengthOf(merged);
    }
    expect([written < 20e5, most < 40]).toEqual([true, true]);
  });
});

describe("the tree", () => {
  it.each([
    ["not-found", (fs) => fs.readFile("/none")],
    ["not-found", (fs) => fs.append("/none", "")],
    ["not-found", (fs) => fs.rename("/d/f", "/none/f")],
    ["not-found", (fs) => fs.drain("none")],
    ["is-a-folder", (fs) => fs.writeFile("/d", "")],
    ["not-a-folder", (fs) => fs.writeFile("/d/f/g", "")],
    ["not-empty", (fs) => fs.remove("/d")],
    ["not-empty", (fs) => fs.rename("/e", "/d", { replace: true })],
    ["already-exists", (fs) => fs.rename("/d/f", "/e", { replace: true })],
    ["invalid-path", (fs) => fs.rename("/d", "/d/x")],
    ["invalid-path", (fs) => fs.remove("/", { recursive: true })],
    ["invalid-path", (fs) => fs.writeFile("/d/../f", "")],
    ["invalid-path", (fs) => fs.writeFile("d", "")],
    ["invalid-option", (fs) => fs.concat("/d/f", ["/d//f"])],
    ["invalid-option", (fs) => fs.truncate("/d/f", 2)],
    ["invalid-option", (fs) => fs.writeFile("/g", [1])],
    ["unavailable", (fs) => fs.writeFile("/g", bytesOf(5_000))],
  ])("names what it refuses, and stays as it is: %s (%#)", async (code, call) => {
    const { fs, world } = await inMemory(1);
    await Promise.all([fs.writeFile("/d/f", "1"), fs.makeFolder("/e")]);
    const entries = async () => (await world.kv.range(withPrefix("fs/entries/"))).kvs;
    const before = await entries();
    await expect(call(fs)).rejects.toMatchObject({ code });
    expect(await entries()).toEqual(before);
  });

  it("shows every client a folder that has taken another's place", async () => {
    const { fs, world } = await inMemory(0);
    for (const name of ["old", "new"]) await fs.writeFile(`/${name}/deep/part`, name);
    await fs.status("/old/deep/part");
    await createFileSystem({}, world).rename("/new", "/old", { replace: true, recursive: true });
    expect([String(await fs.readFile("/old/deep/part")), await namesIn(fs, "/")]).toEqual([
      "new",
      ["old"],
    ]);
  });

  it("lets only one of two folders move into the other", async () => {
    const { fs } = await inMemory(0);
    await Promise.all([fs.makeFolder("/a"), fs.makeFolder("/b")]);
    await Promise.allSettled([fs.rename("/a", "/b/a"), fs.rename("/b", "/a/b")]);
    expect(await namesIn(fs, "/")).toHaveLength(1);
  });
});
