import { withPrefix } from "@quorate/kv";
import * as fc from "fast-check";
import { createReadStream } from "node:fs";
import { describe, expect, it } from "vitest";
import { lengthOf, piecesToMerge } from "../src/core/entries.ts";
import { createFileSystem } from "../src/index.ts";
import { bytesOf, inMemory, namesIn } from "./fixtures.ts";

describe("a file", () => {
  it("matches a buffer in every range after the same appends, truncations and concatenations", async () => {
    const { fs } = await inMemory();
    const length = fc.oneof(
      fc.nat(150_000),
      fc.constantFrom(0, 4_096, 4_097, 65_536, 70_000, 131_072),
    );
    const steps = fc.array(fc.tuple(fc.constantFrom("append", "truncate", "concat"), length), {
      maxLength: 4,
    });
    const property = fc.property(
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

  it("appears when its stream is closed, and not when the stream is aborted or its source fails", async () => {
    const { fs } = await inMemory();
    const kept = (await fs.create("/kept")).getWriter();
    const aborted = (await fs.create("/aborted")).getWriter();
    for (const writer of [kept, aborted]) await writer.write(bytesOf(3e6));
    expect(await namesIn(fs, "/")).toEqual([]);
    await Promise.all([kept.close(), aborted.abort()]);
    await expect(fs.writeFile("/kept", createReadStream("no such file"))).rejects.toThrow("ENOENT");
    expect(await namesIn(fs, "/")).toEqual(["kept"]);
    expect((await fs.readFile("/kept")).equals(bytesOf(3e6))).toBe(true);
  });

  it("is read from its source no faster than the nodes accept it", async () => {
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

  it("stays readable through an open snapshot after it is replaced", async () => {
    const { fs } = await inMemory();
    await fs.writeFile("/f", "old".repeat(5_000));
    const file = await fs.open("/f");
    await fs.writeFile("/f", "new");
    expect(String((await file.read({ length: 3 }).next()).value)).toBe("old");
  });

  it("is created by exactly one of several concurrent writers with overwrite: false", async () => {
    const { fs } = await inMemory();
    const results = await Promise.allSettled(
      [0, 1, 2].map((at) => fs.writeFile("/a/lock", `${at}`, { overwrite: false })),
    );
    const winner = Number(await fs.readFile("/a/lock"));
    expect(results.map(({ reason }) => reason?.code)).toEqual(
      [0, 1, 2].map((at) => (at === winner ? undefined : "already-exists")),
    );
  });

  it("stores each concurrent append whole at its reported offset, in few pieces", async () => {
    const { fs } = await inMemory();
    await fs.writeFile("/log", "");
    const appended = new Map();
    const append = async (name) => {
      for (let at = 0; at < 25; at++) {
        const line = `${name}${at};`.repeat(100);
        appended.set((await fs.append("/log", line)).offset, line);
      }
    };
    await Promise.all(["a", "b", "c", "d"].map(append));
    const text = String(await fs.readFile("/log"));
    for (const [offset, line] of appended)
      expect(text.slice(offset, offset + line.length)).toBe(line);
    expect(appended.size).toBe(100);
    expect((await fs.blocks("/log")).length).toBeLessThan(50);
  });

  it("rewrites each byte only a few times during 100,000 small appends", () => {
    const pieces = [];
    let written = 0;
    let most = 0;
    for (let at = 0; at < 1e5; at++) {
      most = Math.max(most, pieces.push({ length: 1 }));
      const merged = piecesToMerge({ pieces, blockBytes: 1e6 });
      if (merged.length > 0) pieces.splice(-merged.length, Infinity, { length: lengthOf(merged) });
      written += lengthOf(merged);
    }
    expect(written).toBeLessThan(20e5);
    expect(most).toBeLessThan(40);
  });

  it("rewrites large appends only once it has hundreds of pieces", () => {
    const pieces = [];
    for (let count = 1; count <= 10_000; count++) {
      pieces.push({ length: 2 ** 22 });
      const merged = piecesToMerge({ pieces, blockBytes: 2 ** 26 });
      if (merged.length === 0) continue;
      expect(count).toBeGreaterThan(512);
      pieces.splice(-merged.length, Infinity, { length: lengthOf(merged) });
    }
    expect(pieces.length).toBeLessThan(1_200);
  });

  it("uses the client's layout for options that are undefined", async () => {
    const { fs } = await inMemory(1, { copies: 1 });
    await fs.writeFile("/f", bytesOf(5_000), { copies: undefined });
    expect(await fs.status("/f")).toMatchObject({ copies: 1 });
  });
});

describe("the directory tree", () => {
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
    ["invalid-option", (fs) => fs.writeFile("/g", 1)],
    ["invalid-option", (fs) => fs.writeFile("/d/f", "2", { overWrite: false })],
    ["invalid-option", (fs) => fs.writeFile("/g", "", { replicas: 5 })],
    ["invalid-option", (fs) => fs.remove("/d", { recursive: "false" })],
    ["invalid-option", (fs) => fs.rename("/e", "/d", true)],
    ["invalid-option", (fs) => fs.readFile("/d/f", { start: 1 })],
    ["invalid-option", (fs) => fs.setCopies("/d/f")],
    ["invalid-option", (fs) => fs.concat("/d/f", "/g")],
    ["unavailable", (fs) => fs.writeFile("/g", bytesOf(5_000))],
  ])("rejects an invalid operation with %s and changes nothing (%#)", async (code, call) => {
    const { fs, world } = await inMemory(1);
    await Promise.all([fs.writeFile("/d/f", "1"), fs.makeDirectory("/e")]);
    const entries = async () => (await world.kv.range(withPrefix("fs/entries/"))).kvs;
    const before = await entries();
    await expect(call(fs)).rejects.toMatchObject({ code });
    expect(await entries()).toEqual(before);
  });

  it("shows a replaced directory to a client that has cached the old one", async () => {
    const { fs, world } = await inMemory(0);
    for (const name of ["old", "new"]) await fs.writeFile(`/${name}/deep/part`, name);
    await fs.status("/old/deep/part");
    await createFileSystem({}, world).rename("/new", "/old", { replace: true, recursive: true });
    expect([String(await fs.readFile("/old/deep/part")), await namesIn(fs, "/")]).toEqual([
      "new",
      ["old"],
    ]);
  });

  it("reports an invalid metadata record by its key", async () => {
    const { fs, world } = await inMemory(0);
    await world.kv.put("fs/entries/0/f", "{}");
    await expect(fs.status("/f")).rejects.toMatchObject({
      code: "damaged",
      message: expect.stringContaining("fs/entries/0/f"),
    });
  });

  it("lets only one of two directories move into the other", async () => {
    const { fs } = await inMemory(0);
    await Promise.all([fs.makeDirectory("/a"), fs.makeDirectory("/b")]);
    await Promise.allSettled([fs.rename("/a", "/b/a"), fs.rename("/b", "/a/b")]);
    expect(await namesIn(fs, "/")).toHaveLength(1);
  });
});

it("a write without makeDirectories needs its parent, and health counts missing replicas", async () => {
  const { fs } = await inMemory();
  const write = () => fs.writeFile("/a/f", "x", { makeDirectories: false });
  await expect(write()).rejects.toMatchObject({ code: "not-found" });
  await fs.makeDirectory("/a");
  await write();
  await fs.writeFile("/large", bytesOf(70_000));
  await fs.setCopies("/large", 4);
  expect(await fs.health()).toMatchObject({ underReplicated: 1 });
});
